# SPDX-License-Identifier: Apache-2.0
# A project of its own: tests/packaging/test_consumers.py copies it out of the checkout.
project('app', 'cpp', default_options: ['cpp_std=c++17'])
add_languages('c', native: false)
apus = dependency('apus')
idl = generator(find_program('apus-idlc'), output: ['@BASENAME@.c', '@BASENAME@.h', '@BASENAME@.hpp'],
  depfile: '@BASENAME@.d', arguments: ['--cpp', '--output', '@OUTPUT0@', '--depfile', '@DEPFILE@', '@INPUT@'])
types = idl.process('idl/area.idl', 'idl/geometry/point.idl', 'idl/limits.idl',
  preserve_path_from: meson.current_source_dir() / 'idl')
executable('app', 'app.cpp', types, dependencies: apus)
