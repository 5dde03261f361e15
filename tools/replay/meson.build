# SPDX-License-Identifier: Apache-2.0
# apus replay and apus info.
command_sources += files(
  'cmd_info.c',
  'cmd_replay.c',
  'player.c',
  'preroll.c',
  'recording.c',
  'selection.c',
  'track.c',
)
