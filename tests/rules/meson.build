# SPDX-License-Identifier: Apache-2.0
# Rules that hold for the whole tree. Each is a script that can be run by hand.
source_root = meson.project_source_root()
python = import('python').find_installation('python3')
sh = find_program('sh')

test('layers', find_program('../../scripts/lint/check-layers'), args: meson.project_build_root(),
  depends: [libapus, ip_lib, get_variable('libapus_dpdk', [])], suite: 'rules', timeout: 120)
test('format', find_program('../../scripts/lint/check-format'), suite: 'lint', timeout: 120)
test('headers', sh, args: [files('headers.sh'), source_root / 'include'], suite: ['rules', 'extended'],
  timeout: 120)
test('readme', sh, args: [files('readme.sh'), source_root], suite: 'rules')
test('exports', python,
  args: [files('exports.py'), libapus, source_root / 'include' / 'libapus.map', source_root / 'include'],
  suite: 'rules')
test('install', sh, args: [files('install.sh'), meson.project_build_root(), source_root],
  depends: [libapus, libapus_static], suite: 'rules', timeout: 180)
test('examples', sh, args: [files('examples.sh'), meson.project_build_root(), source_root],
  depends: [libapus, libapus_static], suite: 'rules', timeout: 240)
test('counters', python, args: [files('counters.py'), source_root], suite: 'rules')
test('lint-itself', python, args: [files('test_lint.py'), meson.project_build_root()], suite: 'lint', timeout: 180)
test('suites', python, args: [files('suites.py'), meson.project_build_root()], suite: 'rules')
