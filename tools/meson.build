# SPDX-License-Identifier: Apache-2.0
# JSON forms of samples, over the public API alone; the tests link it too.
json_lib = static_library('apus_json', ['json/base64.c', 'json/emit.c', 'json/json.c', 'json/out.c'],
  include_directories: root, dependencies: [jansson])
# Words of the command line, likewise.
words_lib = static_library('apus_words', ['apus/qos_words.c', 'common/text.c'],
  include_directories: root)

idl_args = have_idl ? ['-DAPUS_HAVE_IDL'] : []
idl_deps = have_idl ? [declare_dependency(link_with: idl_types_lib, dependencies: idl_front)] : []
# The host checks name the scripts of scripts/host where they are installed.
script_args = ['-DAPUS_SCRIPT_DIR="@0@"'.format(get_option('prefix') / get_option('datadir') / 'apus/scripts')]
# The commands that have a folder of their own.
command_sources = files('capture/change_json.c', 'common/display.c', 'common/words.c')
# The subscription to all writers of a domain, which the recorder and the store share.
tap_sources = files('capture/catalog.c', 'capture/origins.c', 'common/ros.c', 'capture/sequencer.c', 'capture/publication.c',
  'capture/tap.c')
command_sources += tap_sources + store_sources + store_command_sources
command_deps = store_deps
subdir('bag')
subdir('keys')
subdir('nictest')
subdir('observe')
subdir('perf')
subdir('qos')
subdir('record')
subdir('replay')
subdir('ros')
apus = executable('apus', command_sources,
  'apus/apus.c', 'apus/cmd_config.c', 'apus/cmd_doctor.c', 'apus/cmd_filter.c', 'apus/cmd_ls.c', 'apus/cmd_pub.c', 'apus/cmd_shm.c', 'apus/cmd_sub.c', 'apus/cmd_worker.c', 'apus/endpoint.c', 'apus/host_check.c', 'apus/host_routes.c',
  'apus/lines.c', 'apus/listing.c', 'apus/meter.c', 'apus/printer.c', 'apus/unmatched.c',
  'common/bookmark.c', 'common/losses.c', 'common/options.c', 'common/session.c', 'common/terminal.c', 'common/watch_file.c',
  include_directories: root, dependencies: [command_deps, idl_deps, apus_dep, jansson, threads], c_args: [idl_args, script_args],
  link_with: [json_lib, words_lib], install: true,
  install_rpath: ':'.join([command_rpath, have_idl ? idl_rpath : '']).strip(':'))
subdir('shape_main')
