# SPDX-License-Identifier: Apache-2.0
"""locked.py LIBAPUS NAME=VALUE…: a second participant comes while no more memory can be locked, as
when writers have pinned it all. Fails if the card cannot be opened again after both have gone."""

import ctypes
import resource
import sys

apus = ctypes.CDLL(sys.argv[1])
apus.apus_config_create.restype = ctypes.c_void_p
config = ctypes.c_void_p(apus.apus_config_create())
why = ctypes.create_string_buffer(256)
why_bytes = ctypes.c_size_t(len(why))
limit = resource.getrlimit(resource.RLIMIT_MEMLOCK)[1]


def create(locked_bytes):
    participant = ctypes.c_void_p()
    resource.setrlimit(resource.RLIMIT_MEMLOCK, (locked_bytes, limit))
    if apus.apus_participant_create(config, ctypes.byref(participant), why, why_bytes) != 0:
        sys.exit(why.value.decode())
    return participant


for setting in sys.argv[2:]:
    apus.apus_config_set(config, *setting.encode().split(b"=", 1), why, why_bytes)
for each in (create(limit), create(0)):
    apus.apus_participant_destroy(each)
apus.apus_participant_destroy(create(limit))
