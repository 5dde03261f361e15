# SPDX-License-Identifier: Apache-2.0
# The toolkit: what the commands, the store and the Python package share. It uses the public API only.
subdir('mcap')
base64_dep = dependency('nettle')
idl_args = have_idl ? ['-DAPUS_HAVE_IDL'] : []
idl_deps = have_idl ? [declare_dependency(link_with: idl_types_lib, dependencies: idl_front)] : []
toolkit_lib = static_library('apus_toolkit',
  'capture/catalog.c', 'capture/change_json.c', 'capture/origins.c', 'capture/publication.c', 'capture/sequencer.c',
  'capture/tap.c',
  'common/bookmark.c', 'common/display.c', 'common/endpoint.c', 'common/histogram.c', 'common/losses.c',
  'common/options.c', 'common/qos_words.c', 'common/ros.c', 'common/session.c', 'common/terminal.c', 'common/text.c',
  'common/watch_file.c', 'common/words.c',
  'json/base64.c', 'json/emit.c', 'json/json.c', 'json/out.c',
  include_directories: root, implicit_include_directories: false, c_args: idl_args, dependencies: [jansson, base64_dep])
