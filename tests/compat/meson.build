# SPDX-License-Identifier: Apache-2.0
# What users of the releases rely on. The folders v0.N/ hold copies from them, and never change.
# The programs are built by the tests themselves, without a sanitizer's run-time library.
if get_option('b_sanitize') != 'none' or meson.is_cross_build()
  subdir_done()
endif
public_headers = meson.project_source_root() / 'include'
releases = ['0.1', '0.2', '0.3', '0.4', '0.5', '0.6']
foreach release : releases
  common = {'env': {'COMPAT_RELEASE': release}, 'timeout': 240}
  suite = ['compat'] + (release == releases[-1] ? [] : ['extended'])
  test('compat-abi-' + release, find_program('test_abi.py'), args: [libapus, public_headers],
    suite: suite, kwargs: common)
  test('compat-programs-' + release, find_program('test_programs.py'),
    args: [libapus, public_headers, apus, have_idl ? idlc_plugin : []], suite: suite, kwargs: common)
  test('compat-settings-' + release, find_program('test_settings.py'), args: apus, suite: suite, kwargs: common)
  if have_idl
    test('compat-commands-' + release, find_program('test_commands.py'),
      args: [apus, shape_main, dpdk_dep.found() ? libapus_dpdk : []], suite: suite, kwargs: common)
    test('compat-binaries-' + release, find_program('test_binaries.py'), args: [libapus, public_headers],
      suite: ['releases'] + (release == releases[-1] ? [] : ['release']), kwargs: common)
  endif
  if have_python and release.version_compare('>=0.4')
    test('compat-python-' + release, find_program(get_option('python_program')), args: files('test_python.py'),
      env: {'COMPAT_RELEASE': release, 'PYTHONPATH': meson.project_build_root() / 'python'},
      depends: python_package, suite: 'compat', timeout: 240)
  endif
endforeach
if have_python
  test('compat-python-programs', find_program('../../scripts/lib/alone'), suite: 'compat', timeout: 240,
    args: [get_option('python_program'), '-m', 'pytest', '-q', '-p', 'no:cacheprovider',
           files('test_python_programs.py')],
    env: {'PYTHONPATH': meson.project_build_root() / 'python', 'PYTHONDONTWRITEBYTECODE': '1'}, depends: python_package)
endif
test('compat-loading', find_program('test_loading.py'), suite: 'compat', timeout: 120,
  args: [libapus, get_variable('libapus_dpdk', []), have_idl ? idlc_plugin : []])
