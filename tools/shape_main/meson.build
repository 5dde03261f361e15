# SPDX-License-Identifier: Apache-2.0
# The program the OMG's interoperability test drives.
shape_main = executable('shape_main',
  'events.c', 'main.c', 'options.c', 'publisher.c', 'subscriber.c', include_directories: root,
  link_with: toolkit_lib, dependencies: [apus_dep, threads], install: true,
  install_rpath: command_rpath)
