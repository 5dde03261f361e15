# SPDX-License-Identifier: Apache-2.0
# Endpoint options, user data, domain tags, sample identities, request and reply, and a full reader's room.
foreach name : ['cancels', 'dispose', 'identity', 'last_value', 'options', 'ordered', 'profiles', 'request', 'request_ends', 'room', 'user_data']
  test('api-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka, threads]), suite: 'unit', timeout: 120)
endforeach
