# SPDX-License-Identifier: Apache-2.0
# From the writers into the file.
store_sources += files('conflict.c', 'contest.c', 'intake.c', 'keeper.c', 'order.c')
