# SPDX-License-Identifier: Apache-2.0
base_lib = static_library('apus_base', ['fresh.c', 'process_lock.c', 'quick_clock.c', 'result.c'],
  include_directories: root, dependencies: threads, pic: true)
