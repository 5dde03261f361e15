# SPDX-License-Identifier: Apache-2.0
# The Python package. APUS_TEST_PYTHON names a further interpreter, with NumPy, pandas, pytest and Hypothesis, for the
# wheel. The tests of Arrow run only where pyarrow is installed.
if not have_python or not have_idl or get_option('b_sanitize') != 'none'
  subdir_done()
endif
foreach name, suite : {'types': 'unit', 'data': 'unit', 'features': 'unit', 'orders': 'unit',
                       'safety': 'unit', 'wheel': 'packaging',
                       'wide': 'unit', 'values': 'unit', 'properties': ['unit', 'extended'], 'waits': 'unit',
                       'processes': 'unit', 'conversions': 'unit', 'recordings': 'unit', 'events': 'unit',
                       'msg_versions': 'unit', 'hints': 'lint'}
  test('python-' + name, find_program('../../scripts/lib/alone'), suite: suite, timeout: 300,
    args: [python.full_path(), '-m', 'pytest', '-q', '-p', 'no:cacheprovider', files('test_' + name + '.py')],
    env: {'BUILD': meson.project_build_root(), 'PYTHONPATH': meson.project_build_root() / 'python',
          'PYTHONDONTWRITEBYTECODE': '1', 'PYTHONMALLOC': 'debug'}, depends: [python_package, apus, apus_idlc])
endforeach
if is_variable('python_reference')
  test('bench_python', find_program('../../scripts/bench'), suite: 'bench', timeout: 120,
    args: ['--only', 'python', '--rounds', '1', '--time', '0.01', '--build', meson.project_build_root(),
           '--out', meson.current_build_dir() / 'rates'], depends: [python_package, python_reference, apus_idlc])
endif
