# SPDX-License-Identifier: Apache-2.0
# apus record, and what it shares with apus replay and apus store.
tap_sources = files('catalog.c', 'origins.c', 'ros.c', 'sequencer.c', 'stream.c', 'tap.c')
command_sources += tap_sources + files('archive.c', 'backlog.c', 'cmd_record.c', 'steady.c', 'words.c')
command_deps += mcap_dep
command_sources += files('change_json.c')
