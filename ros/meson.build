# SPDX-License-Identifier: Apache-2.0
# The conventions of ROS 2, over the public API alone. apus-idlc and a fuzzer compile the types too.
ros_type_sources = files('error.c', 'identity.c', 'interface.c', 'literal.c', 'msg.c', 'schema.c', 'types.c')
ros_lib = static_library('apus_ros', ros_type_sources, 'client.c', 'names.c', 'node.c', 'topic.c', 'server.c', 'service.c',
  'settings.c', 'vendors.c',
  include_directories: root, implicit_include_directories: false, dependencies: [libmd, threads], pic: true)
