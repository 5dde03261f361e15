# SPDX-License-Identifier: Apache-2.0
foreach name : ['link', 'packets', 'reserve', 'log', 'segment']
  test(name == 'log' ? 'shm-log' : name, executable('test_' + name, 'test_' + name + '.c', dependencies: [apus_internal_dep, cmocka]),
    env: as_user, suite: 'unit')
endforeach
