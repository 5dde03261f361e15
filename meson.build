# SPDX-License-Identifier: Apache-2.0
project('apus', 'c', 'cpp',
  version: '0.1.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.1',
  default_options: ['c_std=gnu11', 'cpp_std=gnu++17', 'warning_level=2', 'buildtype=debugoptimized',
                    'b_ndebug=false'])

cc = meson.get_compiler('c')
cxx = meson.get_compiler('cpp')   # peers of the interop tests, and the benchmark shim
root = include_directories('.', 'include')
# Descriptors name their leading fields and leave the others zero.
hidden = ['-fvisibility=hidden', '-D_GNU_SOURCE', '-Wno-missing-field-initializers']
add_project_arguments(hidden, language: 'c')
# GCC clears and copies structs of 128 bytes and more by "rep stos", which takes some 30 cycles to begin: several
# times a sample. Vector stores save an eighth of what a sample costs.
# The tuning needs no newer processor; it has structs of up to 256 bytes cleared without a loop.
add_project_arguments(cc.get_supported_arguments('-mtune=skylake',
  '-mmemset-strategy=vector_loop:1024:noalign,libcall:-1:noalign',
  '-mmemcpy-strategy=vector_loop:512:noalign,libcall:-1:noalign'), language: 'c')

threads = dependency('threads')
liburing = dependency('liburing', required: get_option('io_uring'))
libmd = dependency('libmd')
xxhash = dependency('libxxhash')
jansson = dependency('jansson')

# Modules in dependency order; each may include only what stands above it (scripts/lint/check-layers).
subdir('base')
subdir('wire')
subdir('shm')
subdir('dataplane')
subdir('control')
subdir('include')   # libapus itself
subdir('scripts/packaging') # what an application needs to find libapus
subdir('tools/idlc') # the IDL back-end, which benchmarks and tests use too
subdir('tools/mcap')
subdir('tools')
subdir('bench')
subdir('tests')
if get_option('tests')
  subdir('examples') # run as tests
  subdir('tests/docs') # the examples of the manual
endif
