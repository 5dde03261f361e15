# SPDX-License-Identifier: Apache-2.0
# How discovery converges, as a model for Spin; --long takes minutes. Skipped where Spin is missing.
# The same whatever compiles Apus: once is enough.
if get_option('b_sanitize') == 'none' and meson.get_compiler('c').get_id() == 'gcc'
  test('model-discovery', find_program('run.py'), suite: ['unit', 'slow', 'release'], timeout: 300, priority: 1)
endif
