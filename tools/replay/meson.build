# SPDX-License-Identifier: Apache-2.0
# apus replay and apus info.
command_sources += files(
  'clock.c',
  'cmd_info.c',
  'cmd_replay.c',
  'keyboard.c',
  'pace.c',
  'player.c',
  'preroll.c',
  'selection.c',
  'succession.c',
  'throttle.c',
)
