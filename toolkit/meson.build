# SPDX-License-Identifier: Apache-2.0
# The toolkit: what the commands, the store and the Python package share. It uses the public API only.
subdir('mcap')
base64_dep = dependency('nettle')
idl_args = have_idl ? ['-DAPUS_HAVE_IDL'] : []
idl_deps = have_idl ? [declare_dependency(link_with: idl_types_lib, dependencies: idl_front)] : []
# Reading recordings and bags, which the Python package compiles too.
recording_sources = files(
  'bag/db3.c', 'bag/document.c', 'bag/folder.c', 'bag/profiles.c', 'bag/storage.c', 'bag/unpack.c',
  'recording/copies.c', 'recording/parts.c', 'recording/recording.c', 'recording/track.c',
  'capture/catalog.c', 'capture/publication.c', 'common/display.c', 'common/qos_words.c', 'common/ros.c', 'common/text.c',
  'json/base64.c')
recording_deps = [dependency('sqlite3'), dependency('yaml-0.1'), mcap_dep, base64_dep]
toolkit_lib = static_library('apus_toolkit', recording_sources,
  'capture/change_json.c', 'capture/last_values.c', 'capture/origins.c', 'capture/sequencer.c',
  'capture/tap.c',
  'common/bookmark.c', 'common/endpoint.c', 'common/histogram.c', 'common/losses.c',
  'common/options.c', 'common/session.c', 'common/terminal.c', 'common/topics.c',
  'common/watch_file.c', 'common/words.c',
  'json/emit.c', 'json/json.c', 'json/out.c',
  include_directories: root, implicit_include_directories: false, c_args: idl_args,
  dependencies: [jansson, recording_deps])
