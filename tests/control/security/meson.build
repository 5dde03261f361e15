# SPDX-License-Identifier: Apache-2.0
if not have_security
  subdir_done()
endif
# These tests use the portable cipher. The interop cases use the one in the plug-in.
security_rig = static_library('security_rig', 'rig.c', security_cipher,
  '../../../tools/keys/authority.c', '../../../tools/keys/keystore.c', '../../../tools/common/terminal.c',
  include_directories: root, dependencies: security_deps)
foreach name : ['enclave', 'session']
  test('control/security/' + name, executable('test_' + name, 'test_' + name + '.c', include_directories: root,
      link_with: [security_rig, security_lib, wire_lib], dependencies: [cmocka, security_deps]),
    suite: 'unit', timeout: 180)
endforeach
