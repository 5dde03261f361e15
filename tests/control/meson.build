# SPDX-License-Identifier: Apache-2.0
subdir('policy')
subdir('types')
subdir('filter')
subdir('graph')
subdir('discovery')
subdir('snapshot')
subdir('config')
subdir('participant')
