# SPDX-License-Identifier: Apache-2.0
subdir('cdr')
subdir('plist')
subdir('rtps')
subdir('discovery')
