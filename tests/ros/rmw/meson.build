# SPDX-License-Identifier: Apache-2.0
# The core of the rmw plug-in, with Debian's rosidl. Debian has no rmw, which the rest needs.
rosidl_interfaces = '/usr/share/test_interface_files'
rosidl_deps = [apus_dep, threads]
rosidl_args = ['-isystem', meson.current_build_dir()]
have_rosidl = (not meson.is_cross_build() and import('fs').is_dir(rosidl_interfaces)
  and find_program('rosidl', required: false).found())
foreach name : ['rosidl_typesupport_introspection_c', 'rosidl_typesupport_introspection_cpp',
    'rosidl_runtime_c', 'rcutils']
  rosidl_deps += cc.find_library(name, required: false)
  rosidl_args += '-isystem/usr/include' / name
  have_rosidl = have_rosidl and rosidl_deps[-1].found()
endforeach
if not have_rosidl
  subdir_done()
endif
rosidl_args += ['-isystem/usr/include/rosidl_runtime_cpp', '-isystem/usr/include/rosidl_typesupport_interface']
# The plug-in keeps to the standard of ROS 2. Debian's rosidl generates headers that lack <cstdint>.
rosidl_cpp_args = [rosidl_args, '-std=gnu++17', '-include', 'cstdint']

rosidl_messages = custom_target('rosidl-messages', output: ['messages.c', 'messages.cc', 'messages.hpp'],
  depend_files: ['msg/Cloud.msg', 'msg/Grid.msg', 'msg/Letter.idl', 'msg/Point.msg'],
  command: [find_program('generate'), rosidl_interfaces, '@OUTDIR@'])
rmw_core = []
foreach name : ['context', 'decode', 'encode', 'endpoint', 'graph', 'layout', 'service', 'topic',
    'types', 'wait']
  rmw_core += '../../../ros/rmw_apus/core' / name + '.cc'
endforeach
test('rmw_core', executable('test_rmw_core', 'test_codec.cc', 'test_nodes.cc', rmw_core, rosidl_messages[2],
    link_with: static_library('rosidl-messages', rosidl_messages, c_args: [rosidl_args, '-w'],
      cpp_args: [rosidl_cpp_args, '-w'], override_options: 'optimization=0', build_by_default: false),
    include_directories: '../../../ros/rmw_apus', cpp_args: rosidl_cpp_args,
    dependencies: [rosidl_deps, cmocka], override_options: 'optimization=0'),
  suite: ['unit', 'extended'], timeout: 120)
