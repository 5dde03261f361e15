# SPDX-License-Identifier: Apache-2.0
# The Python package. In a build tree, PYTHONPATH=BUILD/python finds it.
# The Python module of Meson 1.0 needs distutils, which Python 3.12 lacks. It serves only for the default python_dir.
python = find_program(get_option('python_program'), version: '>=3.11', required: get_option('python'))
have_python = python.found() and not meson.is_cross_build()
if have_python
  python_include = run_command(python, '-c', 'import sysconfig; print(sysconfig.get_path("include"))', check: true)
  python_headers = declare_dependency(compile_args: ['-isystem', python_include.stdout().strip()])
  have_python = cc.has_header('Python.h', dependencies: python_headers)
endif
if not have_python
  assert(not get_option('python').enabled(), 'the Python package needs Python 3.11 and its headers (python3-dev)')
  subdir_done()
endif
python_lib = static_library('apus_python', 'native/endpoint.c', 'native/from_python.c', 'native/handle.c',
  'native/event.c', 'native/event_queue.c', 'native/loan.c', 'native/process.c',
  'native/module.c', 'native/node.c', 'native/participant.c', 'native/recording.c', 'native/status.c',
  'native/take.c', 'native/to_python.c', 'native/write.c', recording_sources,
  c_args: '-fno-plt', include_directories: root, implicit_include_directories: false,
  dependencies: [python_headers, recording_deps])
python_link_args = ['-Wl,--version-script=' + meson.current_source_dir() / 'native/exports.map'] + lto_link_args
subdir('apus')

# The extension of a wheel carries libapus and its dependencies, so it needs only the C library. Objects are
# linked in place of the archives, which would bring the shared dependencies along.
wheel_objects = []
foreach module : modules + [python_lib, mcap_lib]
  wheel_objects += module.extract_all_objects(recursive: true)
endforeach
wheel_deps = [threads]
foreach name : ['md', 'xxhash', 'zstd', 'lz4', 'deflate', 'nettle', 'sqlite3', 'yaml'] + (liburing.found() ? ['uring'] : [])
  archive = cc.find_library(name, static: true, required: false)
  wheel_deps += archive.found() ? archive : cc.find_library(name, required: false)
endforeach
wheel_deps += cc.find_library('m')
wheel_parts = [shared_module('wheel_native', objects: wheel_objects, dependencies: wheel_deps, link_language: 'c',
  link_args: python_link_args + stay_loaded, build_by_default: false)]
wheel_parts += [get_variable('libapus_security', []), get_variable('idlc_plugin', [])]
# The wheel puts the command's libraries beside it. Unlike DT_RUNPATH, DT_RPATH also finds their dependencies.
# libapus has a search path of its own, so the command itself names what libapus needs.
wheel_parts += executable('wheel_apus', objects: apus.extract_all_objects(recursive: false),
  dependencies: [command_deps, idl_deps, apus_dep, jansson, libapus_deps], link_with: toolkit_lib,
  override_options: ['b_asneeded=false'], link_language: 'c',
  link_args: '-Wl,--no-as-needed,--disable-new-dtags', build_rpath: '$ORIGIN', build_by_default: false)
alias_target('wheel-parts', wheel_parts)
