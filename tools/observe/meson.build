# SPDX-License-Identifier: Apache-2.0
# apus stats and apus top. Without libmicrohttpd only --listen is missing.
# The manual's table of counters says which of them are gauges.
command_sources += custom_target('gauges', input: '../../docs/reference/counters.md', output: 'gauges.h', capture: true,
  command: [find_program('sed'), '-n', '/^|[^|]*|.*[*][Gg]auge/{s/^|//; s/|.*/,/; y/`/"/; p}', '@INPUT@'])
command_sources += files('cmd_stats.c', 'cmd_top.c', 'cores.c', 'drops.c', 'kernel.c', 'metrics.c', 'survey.c')
microhttpd = dependency('libmicrohttpd', required: false)
if microhttpd.found()
  command_deps += declare_dependency(dependencies: microhttpd, compile_args: '-DAPUS_HAVE_HTTP')
endif
