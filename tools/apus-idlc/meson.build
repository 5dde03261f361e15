# SPDX-License-Identifier: Apache-2.0
# Without Cyclone DDS, the program compiles the files of ROS 2 only.
# It leaves its few allocations to the end of the process, so it gets no sanitizer.
apus_idlc = executable('apus-idlc', 'main.c', 'msg.c', '../../toolkit/idl/locate.c', '../../toolkit/idl/names.c',
  ros_type_sources,
  link_with: idl_codec_lib, include_directories: root, dependencies: libmd, c_args: idl_path_args,
  link_depends: have_idl ? idlc_plugin : [], override_options: cold + ['b_sanitize=none'], install: not meson.is_subproject())
if not meson.is_cross_build() # there, the parent project finds the build machine's on the PATH
  meson.override_find_program('apus-idlc', apus_idlc)
endif
apus_msg = generator(apus_idlc, output: ['@BASENAME@.c', '@BASENAME@.h'], depfile: '@BASENAME@.d',
  arguments: ['@EXTRA_ARGS@', '--output', '@OUTPUT0@', '--depfile', '@DEPFILE@', '@INPUT@'])
apus_cpp = generator(apus_idlc, output: ['@BASENAME@.c', '@BASENAME@.h', '@BASENAME@.hpp'], depfile: '@BASENAME@.d',
  arguments: ['--cpp', '@EXTRA_ARGS@', '--output', '@OUTPUT0@', '--depfile', '@DEPFILE@', '@INPUT@'])
