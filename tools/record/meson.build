# SPDX-License-Identifier: Apache-2.0
# apus record, apus replay and apus info.
command_sources += files(
  'archive.c',
  'backlog.c',
  'catalog.c',
  'cmd_info.c',
  'cmd_record.c',
  'cmd_replay.c',
  'player.c',
  'preroll.c',
  'recording.c',
  'ros.c',
  'selection.c',
  'sequencer.c',
  'steady.c',
  'stream.c',
  'tap.c',
  'track.c',
  'words.c',
)
command_deps += mcap_dep
