# SPDX-License-Identifier: Apache-2.0
subdir('rmw')
if not have_idl
  subdir_done()
endif
ros_programs = [
  executable('codec', 'codec.c', include_directories: root, link_with: toolkit_lib, dependencies: [apus_dep, jansson]),
  executable('robot', 'robot.c', dependencies: apus_dep,
    sources: apus_msg.process('share/demo/msg/Everything.msg', 'share/example_interfaces/srv/AddTwoInts.srv',
      'share/sensor_msgs/msg/Image.msg', 'share/sensor_msgs/msg/PointCloud2.msg')),
  executable('control_loop', '../../examples/ros/control_loop.c',
    get_option('b_sanitize') == 'none' ? 'no_allocation.c' : [],
    apus_msg.process('share/sensor_msgs/msg/JointState.msg'), dependencies: [apus_dep, threads]),
]
if is_variable('peer_cyclone')
  wire_types = custom_target('wire-types', input: 'wire_types.idl', output: ['wire_types.c', 'wire_types.h'],
    command: [idlc, '-o', '@OUTDIR@', '@INPUT@'])
  ros_programs += executable('node_cyclone', 'node_cyclone.c', wire_types[1], dependencies: cyclone,
    link_with: static_library('wire-types', wire_types, dependencies: cyclone, c_args: '-w'))
endif
if is_variable('peer_fastdds')
  ros_programs += executable('node_fastdds', 'node_fastdds.cc', dependencies: [fastdds, threads],
    override_options: 'optimization=0')
endif
foreach name : ['types', 'nodes']
  test('ros_' + name, find_program('test_' + name + '.py'), args: [apus], depends: ros_programs,
    suite: ['unit', 'slow'], timeout: 300)
endforeach
