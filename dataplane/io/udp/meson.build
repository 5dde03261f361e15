# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'groups.c',
  'lanes.c',
  'open.c',
  'plain.c',
  'plain_bind.c',
  'ports.c',
  'ready.c',
  'send.c',
  'short_queue.c',
  'socket.c',
  'sqpoll.c',
  'timestamps.c',
  'udp.c',
  'uring.c',
  'uring_open.c',
)
