# SPDX-License-Identifier: Apache-2.0
# The order system. `examples/run orders` builds it against an installed Apus.
if not have_idl
  subdir_done()
endif
orders_programs = []
foreach name : ['client', 'drop_copy', 'gateway', 'risk']
  orders_programs += executable(name, name + '.c', apus_idl.process('orders.idl'), dependencies: apus_dep)
endforeach
test('example-orders', find_program('failover'), args: [meson.current_build_dir(), apus], depends: orders_programs,
  suite: 'unit', timeout: 240)
