# SPDX-License-Identifier: Apache-2.0
# Wrappers that check the errors of the public calls against their comments. The list of symbols is an argument so
# that Meson configures again when it changes.
contracts = find_program('generate.py')
test('errors-are-named', contracts, args: '--bodies', suite: 'rules')
contracts_dep = declare_dependency(dependencies: apus_internal_dep, link_with: ros_lib,
  link_args: run_command(contracts, '--option', files('../../../include/libapus.map'), check: true).stdout(),
  link_whole: static_library('contracts', custom_target(output: 'wrappers.c', depfile: 'wrappers.d',
    command: [contracts, '@OUTPUT@', '@DEPFILE@']), include_directories: root, c_args: ['-O0', '-fno-lto']))
