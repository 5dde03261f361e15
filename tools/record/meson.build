# SPDX-License-Identifier: Apache-2.0
# apus record, and what it shares with apus replay and apus store.
command_sources += files(
  'archive.c',
  'backlog.c',
  'catalog.c',
  'cmd_record.c',
  'ros.c',
  'sequencer.c',
  'steady.c',
  'stream.c',
  'tap.c',
  'words.c',
)
command_deps += mcap_dep
