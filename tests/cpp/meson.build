# SPDX-License-Identifier: Apache-2.0
# <apus/apus.hpp>, with and without exceptions.
if not have_idl
  subdir_done()
endif
foreach name, flags : {'wrappers': [], 'wrappers_no_exceptions': ['-fno-exceptions', '-fno-rtti']}
  test('cpp-' + name, executable('test_' + name, 'test_wrappers.cc', apus_idl.process('types.idl'),
    apus_msg.process('../ros/share/std_msgs/msg/Float64.msg', '../ros/share/example_interfaces/srv/AddTwoInts.srv'),
    'check.cc', cpp_args: flags + ['-Wshadow', '-Wconversion'], include_directories: root,
    override_options: ['optimization=0'], dependencies: apus_dep), timeout: 120,
    suite: ['unit'] + (name == 'wrappers' ? [] : ['extended']))
endforeach
test('cpp-values', executable('test_values', 'test_values.cc', 'check.cc',
  apus_cpp.process('values.idl', extra_args: '-xfinal'),
  apus_cpp.process('demo/srv/Rename.srv', '../ros/share/demo/msg/Everything.msg'),
  cpp_args: ['-Wshadow', '-Wconversion'], include_directories: root,
  override_options: ['optimization=0'], dependencies: apus_dep), suite: 'unit', timeout: 120)
test('cpp-porting', executable('test_porting', 'test_porting.cc', apus_idl.process('types.idl'),
  apus_cpp.process('values.idl', extra_args: '-xfinal'), cpp_args: ['-Wshadow', '-Wconversion'], include_directories: root,
  override_options: ['optimization=0'], dependencies: apus_dep), suite: 'unit', timeout: 120)
test('cpp-accessors', executable('test_accessors', 'test_accessors.cc', 'check.cc',
  apus_cpp.process('values.idl', 'demo/srv/Rename.srv', '../ros/share/demo/msg/Everything.msg',
    extra_args: ['--accessors', '-xfinal']),
  cpp_args: ['-Wshadow', '-Wconversion'], include_directories: root,
  override_options: ['optimization=0'], dependencies: apus_dep), suite: 'unit', timeout: 120)
test('cpp-events', executable('test_events', 'test_events.cc', apus_idl.process('types.idl'),
  apus_cpp.process('values.idl', extra_args: '-xfinal'), cpp_args: ['-Wshadow', '-Wconversion'], include_directories: root,
  override_options: ['optimization=0'], dependencies: apus_dep), suite: 'unit', timeout: 120)
test('cpp-udp', executable('test_udp', 'test_udp.cc', cpp_args: ['-Wshadow', '-Wconversion'],
  override_options: ['optimization=0'], dependencies: apus_dep), suite: 'unit', timeout: 120)
