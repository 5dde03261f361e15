# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'blueprint.c',
  'dormant.c',
  'dormant_reader.c',
  'dormant_writer.c',
)
