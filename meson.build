# SPDX-License-Identifier: Apache-2.0
project('apus', 'c', 'cpp',
  version: '0.9.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.1',
  default_options: ['c_std=gnu2x', 'warning_level=2', 'buildtype=release', 'b_ndebug=false'])

cc = meson.get_compiler('c')
cxx = meson.get_compiler('cpp')   # peers of the interop tests, and the benchmark shim
foreach compiler : [cc, cxx]
  if compiler.version().version_compare(compiler.get_id() == 'gcc' ? '<16' : '<22')
    error('Apus needs GCC 16 or clang 22, and found @0@ @1@. Set CC and CXX, and use a new build directory.'.format(
      compiler.get_id(), compiler.version()))
  endif
endforeach
# Debian 12's Meson calls C23 gnu2x, and has no name for C++23.
add_project_arguments('--std=gnu++23', language: 'cpp')
# Keys are hashed and compared as bytes, and structs go into shared memory. Without this option,
# GCC's {0} clears only the first member of a union.
add_project_arguments(cc.get_supported_arguments('-fzero-init-padding-bits=unions'), language: 'c')
add_project_arguments(cxx.get_supported_arguments('-fzero-init-padding-bits=unions'), language: 'cpp')
root = include_directories('.', 'include')
# Descriptors name their leading fields and leave the others zero.
hidden = ['-fvisibility=hidden', '-D_GNU_SOURCE', '-Wno-missing-field-initializers']
add_project_arguments(hidden, language: 'c')
if get_option('invariants') or get_option('b_sanitize') != 'none'
  add_project_arguments('-DAPUS_INVARIANTS=1', language: 'c')
else
  # Intel processors from Skylake to Cascade Lake decode a jump anew each time if it touches a 32-byte boundary
  # (erratum SKX102). The assembler pads such jumps. The link-time optimiser needs the option in every object.
  padded_jumps = ['-mbranches-within-32B-boundaries', '-Wa,-mbranches-within-32B-boundaries']
  add_project_arguments(cc.first_supported_argument(padded_jumps), language: 'c')
  add_project_arguments(cxx.first_supported_argument(padded_jumps), language: 'cpp')
endif
# GCC clears and copies structs of 128 bytes and more by "rep stos", which takes some 30 cycles to begin: several
# times a sample. Vector stores save an eighth of what a sample costs.
# The tuning needs no newer processor; it has structs of up to 256 bytes cleared without a loop.
add_project_arguments(cc.get_supported_arguments('-mtune=skylake',
  '-mmemset-strategy=vector_loop:1024:noalign,libcall:-1:noalign',
  '-mmemcpy-strategy=vector_loop:512:noalign,libcall:-1:noalign'), language: 'c')

# A release build optimises the libraries across files. Meson's b_lto would also do that for each of
# the 200 test programs, which takes many minutes. So beside tests or benchmarks the objects hold machine
# code as well, and only the targets that add `lto_link_args` use the link-time optimiser.
is_lto = cc.get_id() == 'gcc' and (get_option('b_lto') or get_option('optimization') == '3')
lto_link_args = []
if is_lto and not get_option('b_lto')
  lto_link_args = ['-flto', '-flto=auto'] # only the plain form cancels -fno-lto
  is_fat = get_option('tests') or not get_option('bench').disabled()
  add_project_arguments('-flto', is_fat ? '-ffat-lto-objects' : [], language: 'c')
  add_project_link_arguments(is_fat ? '-fno-lto' : lto_link_args, language: ['c', 'cpp'])
endif

# Code that no sample passes, or that waits for a disk, gains nothing from -O3, which takes longer to compile.
cold = get_option('optimization') == '3' ? ['optimization=2'] : []

# Installed commands find the library from their own place, so the installed tree can be moved.
libdir_from_bindir = get_option('prefix') / get_option('libdir')
if not get_option('libdir').startswith('/') and not get_option('bindir').startswith('/')
  libdir_from_bindir = get_option('libdir')
  foreach part : get_option('bindir').split('/')
    libdir_from_bindir = '..' / libdir_from_bindir
  endforeach
endif
command_rpath = get_option('prefix') == '/usr' ? '' : '$ORIGIN' / libdir_from_bindir

# Some linkers default to DT_RPATH, which LD_LIBRARY_PATH cannot override.
add_project_link_arguments('-Wl,--enable-new-dtags', language: ['c', 'cpp'])

# Threads of Apus and of DPDK can outlive dlclose(), so the code of the libraries stays mapped.
stay_loaded = ['-Wl,-z,nodelete']

threads = dependency('threads')
liburing = dependency('liburing', required: get_option('io_uring'))
libmd = dependency('libmd')
xxhash = dependency('libxxhash')

# Modules in dependency order; each may include only what stands above it (scripts/lint/check-layers).
subdir('base')
subdir('wire')
subdir('shm')
subdir('dataplane')
subdir('control')
subdir('ros')
subdir('include')   # libapus itself
subdir('toolkit/idl')
subdir('tools/idlc') # the IDL back-end, which benchmarks and tests use too
subdir('tools/apus-idlc')
if meson.is_subproject()
  subdir_done() # the parent project needs the library and the IDL compiler only
endif
jansson = dependency('jansson')
subdir('toolkit')
subdir('store')
subdir('tools')
subdir('python')
subdir('scripts/packaging') # headers, pkg-config, CMake, manual pages
subdir('examples/market')

# Fast DDS, for the peers of tests and benchmarks. The library of version 2 is called fastrtps.
fastdds = cxx.find_library(cxx.has_header('fastdds/config.hpp') ? 'fastdds' : 'fastrtps',
  has_headers: 'fastdds/dds/domain/DomainParticipant.hpp', required: get_option('peers'))
if fastdds.found()
  fastdds = declare_dependency(dependencies: [fastdds, cxx.find_library('fastcdr')], include_directories: root)
endif
subdir('bench')
subdir('tests')
if get_option('tests')
  subdir('examples') # run as tests
  subdir('tests/docs') # the examples of the manual
endif
