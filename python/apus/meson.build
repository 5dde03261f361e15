# SPDX-License-Identifier: Apache-2.0
python_dir = get_option('python_dir')
if python_dir == ''
  python_installation = import('python').find_installation(python.full_path(), required: false)
  python_dir = python_installation.found() ? python_installation.get_install_dir(pure: false) : 'lib/python3/dist-packages'
endif
python_package = [shared_module('_native', name_prefix: '', name_suffix: 'abi3.so', link_whole: python_lib,
  dependencies: [apus_dep, recording_deps], link_args: python_link_args, install: true, install_dir: python_dir / 'apus',
  install_rpath: get_option('prefix') == '/usr' ? '' : get_option('prefix') / get_option('libdir'))]
foreach name : ['__init__.py', '_arrays.py', '_arrow.py', '_callbacks.py', '_cast.py', '_compare.py', '_cycles.py', '_declare.py',
                '_entity.py', '_errors.py', '_event_queue.py', '_load.py', '_loan.py', '_model.py', '_native.pyi',
                '_participant.py', '_pickling.py', '_process.py', '_reader.py', '_recording.py', '_scope.py', '_selection.py',
                '_service.py', '_tables.py', '_times.py', '_typeobject.py', '_values.py', '_waiting.py',
                '_words.py', '_writer.py', 'py.typed']
  python_package += custom_target(input: name, output: name, command: ['cp', '@INPUT@', '@OUTPUT@'],
    install: true, install_dir: python_dir / 'apus')
endforeach
alias_target('python-package', python_package)
