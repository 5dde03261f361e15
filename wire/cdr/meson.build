# SPDX-License-Identifier: Apache-2.0
wire_sources += files(
  'access.c',
  'access_build.c',
  'access_walk.c',
  'cdr.c',
  'decode.c',
  'encode.c',
  'key.c',
  'key_hash.c',
  'key_path.c',
  'plain.c',
  'program.c',
  'program_decode.c',
  'program_encode.c',
  'transcode.c',
  'size.c',
  'type.c',
)
