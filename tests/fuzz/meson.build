# SPDX-License-Identifier: Apache-2.0
# One libFuzzer target a parser. The sources under test are compiled into the target, because only
# instrumented code guides the fuzzer.
if not get_option('fuzz')
  subdir_done()
endif
fuzz_flags = ['-fsanitize=fuzzer,address,undefined', '-fno-sanitize-recover=undefined']
# What serialising a type takes.
type_sources = ['wire/cdr.c', 'wire/cdr_decode.c', 'wire/cdr_encode.c', 'wire/cdr_plain.c', 'wire/program.c',
                'wire/program_decode.c', 'wire/program_encode.c', 'wire/type.c']
fuzz_sources = {
  'cdr': ['wire/key.c', 'tests/wire/zoo.c'] + type_sources,
  'filter': ['control/filter.c', 'control/filter_compile.c', 'control/filter_describe.c', 'control/filter_index.c', 'control/filter_leaf.c', 'control/filter_lex.c',
             'control/filter_operand.c', 'control/filter_parse.c', 'control/filter_pattern.c',
             'control/filter_value.c', 'dataplane/filter_index.c', 'dataplane/pattern.c',
             'dataplane/predicate.c', 'dataplane/predicate_quick.c', 'wire/access.c', 'wire/access_build.c', 'wire/access_walk.c'] + type_sources,
  'ip': ['ip/arp.c', 'ip/config.c', 'ip/control.c', 'ip/engine.c', 'ip/group.c', 'ip/icmp.c', 'ip/igmp.c',
         'ip/input.c', 'ip/input6.c', 'ip/mld.c', 'ip/nd.c', 'ip/neighbour.c', 'ip/output.c', 'ip/reassembly.c',
         'ip/sibling.c', 'ip/sum.c'],
  'message': ['wire/build.c', 'wire/parse.c'],
  'types': ['base/fresh.c', 'control/assign.c', 'control/typebuild.c', 'control/types.c', 'control/typetext.c', 'wire/plist.c',
            'wire/typeid.c', 'wire/typelookup.c', 'wire/typeobject.c'] + type_sources,
  'plist': ['wire/plist.c', 'wire/record_decode.c', 'wire/record_encode.c',
            'wire/record_endpoint.c', 'wire/typeid.c'],
}
foreach name, sources : fuzz_sources
  fuzz_files = ['fuzz_' + name + '.c']
  foreach source : sources
    fuzz_files += files('../..' / source)
  endforeach
  executable('fuzz_' + name, fuzz_files, include_directories: root,
    implicit_include_directories: false,
    c_args: fuzz_flags, link_args: fuzz_flags, dependencies: [libmd])
endforeach

# Every construct of IDL, where the front end is there to generate the types (tests/idlc).
if is_variable('idl_outputs')
  shapes_sources = {
    'fields': ['wire/access.c', 'wire/access_build.c', 'wire/access_walk.c', 'tests/idlc/fields.c',
               'tests/idlc/sample.c'],
    'json': ['tools/base64.c', 'tools/json.c', 'tools/json_out.c', 'tests/idlc/sample.c'],
    'shapes': ['wire/key.c'],
  }
  foreach name, sources : shapes_sources
    shapes_files = ['fuzz_' + name + '.c', idl_outputs['apus'], shapes_table]
    foreach source : type_sources + sources
      shapes_files += files('../..' / source)
    endforeach
    executable('fuzz_' + name, shapes_files, include_directories: [root, include_directories('../idlc')],
      implicit_include_directories: false,
      c_args: fuzz_flags, link_args: fuzz_flags, dependencies: [libmd, jansson])
  endforeach
endif
