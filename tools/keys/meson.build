# SPDX-License-Identifier: Apache-2.0
command_sources += files('cmd_keys.c')
if have_security
  command_sources += files('authority.c', 'files.c', 'keystore.c', 'list.c', 'revocation.c', 'rotation.c')
  command_deps += declare_dependency(dependencies: [libcrypto, expat], compile_args: '-DAPUS_HAVE_SECURITY')
endif
