# SPDX-License-Identifier: Apache-2.0
if not have_security
  subdir_done()
endif
# These tests use the portable cipher. The interop cases use the one in the plug-in.
security_rig = static_library('security_rig', 'rig.c', security_cipher,
  '../../../tools/keys/files.c', '../../../tools/keys/list.c', '../../../tools/keys/revocation.c',
  '../../../tools/keys/rotation.c',
  '../../../tools/keys/authority.c', '../../../tools/keys/keystore.c', '../../../toolkit/common/terminal.c',
  include_directories: root, dependencies: security_deps)
foreach name : ['enclave', 'expiry', 'lengths', 'session']
  test('control-security-' + name, executable('test_' + name, 'test_' + name + '.c', include_directories: root,
      link_with: [security_rig, security_lib, wire_lib], dependencies: [cmocka, security_deps]),
    suite: 'unit', timeout: 180)
endforeach
# The plug-in is linked in, so that its allocations are counted and a participant can misuse it.
security_wraps = []
foreach name : ['dlopen', 'dlsym', 'malloc', 'calloc', 'realloc', 'aligned_alloc', 'posix_memalign', 'strdup']
  security_wraps += '-Wl,--wrap=' + name
endforeach
test('api-security', executable('test_participants', 'test_participants.c', '../../api/support/allocations.c',
    link_with: [security_rig, security_lib], dependencies: [apus_internal_dep, cmocka, security_deps],
    link_args: security_wraps), suite: 'unit', timeout: 180)
