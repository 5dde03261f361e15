# SPDX-License-Identifier: Apache-2.0
wire_sources += files(
  'form.c',
  'record_data.c',
  'record_decode.c',
  'clock.c',
  'record_encode.c',
  'record_endpoint.c',
)
