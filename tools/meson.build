# SPDX-License-Identifier: Apache-2.0
# The host checks name the scripts of scripts/host where they are installed.
script_args = ['-DAPUS_SCRIPT_DIR="@0@"'.format(get_option('prefix') / get_option('datadir') / 'apus/scripts')]
# The commands that have a folder of their own.
command_sources = store_sources + store_command_sources
command_deps = store_deps + recording_deps
subdir('keys')
subdir('nictest')
subdir('observe')
subdir('perf')
subdir('qos')
subdir('record')
subdir('replay')
subdir('ros')
apus = executable('apus', command_sources,
  'apus/apus.c', 'apus/cmd_config.c', 'apus/cmd_doctor.c', 'apus/cmd_filter.c', 'apus/cmd_ls.c', 'apus/cmd_pub.c', 'apus/cmd_shm.c', 'apus/cmd_sub.c', 'apus/cmd_worker.c', 'apus/host_check.c', 'apus/host_routes.c',
  'apus/lines.c', 'apus/listing.c', 'apus/meter.c', 'apus/offer.c', 'apus/overview.c', 'apus/printer.c', 'apus/readers.c', 'apus/unmatched.c',
  override_options: cold,
  include_directories: root, dependencies: [command_deps, idl_deps, apus_dep, jansson, threads], c_args: [idl_args, script_args],
  link_with: toolkit_lib, install: true,
  install_rpath: ':'.join([command_rpath, have_idl ? idl_rpath : '']).strip(':'))
subdir('shape_main')
