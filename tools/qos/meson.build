# SPDX-License-Identifier: Apache-2.0
command_sources += files('cmd_qos.c')
qos_expat = dependency('expat', required: false)
if qos_expat.found()
  command_sources += files('connext.c', 'import.c', 'patterns.c', 'policies.c', 'resolve.c', 'tree.c',
    '../../base/shared/xml.c')
  command_deps += declare_dependency(dependencies: qos_expat, compile_args: '-DAPUS_HAVE_EXPAT')
endif
