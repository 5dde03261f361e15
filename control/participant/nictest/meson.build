# SPDX-License-Identifier: Apache-2.0
control_sources += files('checks.c', 'exchange.c', 'link.c', 'nictest.c', 'queues.c')
