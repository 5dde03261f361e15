# SPDX-License-Identifier: Apache-2.0
# The manual against the code. These tests run with the rules, and alone as the suite `docs`.
docs_suites = ['rules', 'docs']
docs_environment = {'PYTHONDONTWRITEBYTECODE': '1', 'BUILD_PYTHON': get_option('python_program'), 'APUS_SANITIZE':
  get_option('b_sanitize') == 'none' ? '' : get_option('b_sanitize')}
settings_page = find_program('../../scripts/lib/settings_page.py')

run_target('update-docs', command: [settings_page, apus])
test('docs-settings', settings_page, args: ['--check', apus], suite: docs_suites)
test('docs-references', find_program('references.py'), env: docs_environment, suite: docs_suites)
test('docs-figures', find_program('figures.py'), env: docs_environment, suite: docs_suites)
if have_idl
  test('docs-examples', find_program('examples.py'), args: meson.project_build_root(),
    depends: [apus, libapus, idlc_plugin, apus_idlc], env: docs_environment,
    suite: docs_suites + 'extended', timeout: 300)
endif
