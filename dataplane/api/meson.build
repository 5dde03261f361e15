# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'common.c',
  'durable_reader.c',
  'durable_writer.c',
  'event_queue.c',
  'group.c',
  'loan.c',
  'publisher.c',
  'reader.c',
  'status.c',
  'udp.c',
  'value.c',
  'wait.c',
  'write_ring.c',
  'writer.c', 'writer_wait.c', 'notifier.c',
)
