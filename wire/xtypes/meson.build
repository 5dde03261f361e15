# SPDX-License-Identifier: Apache-2.0
wire_sources += files(
  'typeid.c',
  'typelookup.c',
  'typeobject.c',
)
