# SPDX-License-Identifier: Apache-2.0
# Apus as its users get it. scripts/test --release also runs test_debian.py.
if get_option('b_sanitize') != 'none' or meson.is_cross_build()
  subdir_done()
endif
test('manual-pages', find_program('test_manual_pages.py'),
  args: [meson.project_build_root() / 'scripts/packaging', libapus, apus], depends: manual_pages,
  suite: 'packaging', timeout: 120)
if have_idl
  # The tests build the application outside the checkout. This build is for warnings and linters.
  app_types = apus_cpp.process(
    'app/idl/area.idl', 'app/idl/geometry/point.idl', 'app/idl/limits.idl',
    preserve_path_from: meson.current_source_dir() / 'app/idl')
  executable('consumer', 'app/app.cpp', app_types, dependencies: apus_dep)
  consumers = find_program('test_consumers.py')
  test('consumers-installed', consumers, args: [meson.project_build_root(), 'Installed'],
    depends: [libapus_static, manual_pages], suite: 'packaging', timeout: 300)
  test('consumers-from-source', consumers, args: [meson.project_build_root(), 'FromSource'],
    suite: ['packaging', 'slow', 'release'], timeout: 600, priority: 1)
endif
