# SPDX-License-Identifier: Apache-2.0
"""Runs a command under a seccomp filter that hides a file seal and UDP_SEGMENT, as Linux 4.14 lacks them."""

import ctypes
import errno
import os
import platform
import struct
import sys

LOAD, IF_EQUAL, RETURN = 0x20, 0x15, 0x06
ALLOW, FAIL = 0x7FFF0000, 0x00050000
FCNTL, GETSOCKOPT = (72, 55) if platform.machine() == "x86_64" else (25, 209)
F_ADD_SEALS = 1033
SOL_UDP, UDP_SEGMENT = 17, 103
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2

# Offsets in struct seccomp_data: the call's number at 0, its arguments from 16 on.
PROGRAM = [(LOAD, 0, 0, 0),
           (IF_EQUAL, 0, 4, FCNTL),
           (LOAD, 0, 0, 24), (IF_EQUAL, 0, 1, F_ADD_SEALS), (RETURN, 0, 0, FAIL | errno.EINVAL), (RETURN, 0, 0, ALLOW),
           (IF_EQUAL, 0, 5, GETSOCKOPT),
           (LOAD, 0, 0, 24), (IF_EQUAL, 0, 3, SOL_UDP),
           (LOAD, 0, 0, 32), (IF_EQUAL, 0, 1, UDP_SEGMENT), (RETURN, 0, 0, FAIL | errno.ENOPROTOOPT),
           (RETURN, 0, 0, ALLOW)]

code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *statement) for statement in PROGRAM))
header = ctypes.create_string_buffer(struct.pack("HP", len(PROGRAM), ctypes.addressof(code)))
libc = ctypes.CDLL(None)
if libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) or libc.prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, header, 0, 0):
    sys.exit("old_kernel: the kernel refuses a seccomp filter")
os.execv(sys.argv[1], sys.argv[1:])
