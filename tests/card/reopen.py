# SPDX-License-Identifier: Apache-2.0
"""reopen.py LIBAPUS NAME=VALUE…: tries three times to create a participant; prints why it failed."""

import ctypes
import sys

apus = ctypes.CDLL(sys.argv[1])
apus.apus_config_create.restype = ctypes.c_void_p
config = ctypes.c_void_p(apus.apus_config_create())
why = ctypes.create_string_buffer(256)
why_bytes = ctypes.c_size_t(len(why))
for setting in sys.argv[2:]:
    apus.apus_config_set(config, *setting.encode().split(b"=", 1), why, why_bytes)
for _ in range(3):
    apus.apus_participant_create(config, ctypes.byref(ctypes.c_void_p()), why, why_bytes)
    print(why.value.decode())
