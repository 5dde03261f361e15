# SPDX-License-Identifier: Apache-2.0
# What the store exchanges with other stores.
store_sources += files('ended.c', 'mirror.c', 'summary.c')
