# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'credit.c',
  'flights.c',
  'path.c',
)
