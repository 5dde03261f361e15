# SPDX-License-Identifier: Apache-2.0
# One libFuzzer target a parser. The sources under test are compiled into the target, because only
# instrumented code guides the fuzzer.
if not get_option('fuzz')
  subdir_done()
endif
fuzz_flags = ['-fsanitize=fuzzer,address,undefined', '-fno-sanitize-recover=undefined']
# Most targets need the serialiser, so it is compiled once.
cdr_files = []
foreach name : ['access', 'access_build', 'access_walk', 'cdr', 'decode', 'encode', 'key', 'key_hash', 'plain',
                'program', 'program_decode', 'program_encode', 'transcode', 'type', 'type_check']
  cdr_files += files('../../wire/cdr' / name + '.c')
endforeach
fuzz_cdr_lib = static_library('instrumented_cdr', cdr_files, include_directories: root,
  implicit_include_directories: false, c_args: fuzz_flags, dependencies: [libmd])
fuzz_sources = {
  'cdr': ['tests/wire/cdr/zoo.c'],
  'filter': ['base/error.c', 'base/message.c', 'base/result.c', 'control/filter/filter.c', 'control/filter/compile.c', 'control/filter/describe.c', 'control/filter/index.c', 'control/filter/leaf.c', 'control/filter/lex.c',
             'control/filter/operand.c', 'control/filter/parse.c', 'control/filter/pattern.c', 'control/filter/merge.c',
             'control/filter/term.c', 'control/filter/value.c', 'dataplane/filter/index.c', 'dataplane/filter/pattern.c',
             'dataplane/filter/merged.c', 'dataplane/filter/predicate.c', 'dataplane/filter/predicate_quick.c'],
  'ip': ['dataplane/io/ip/arp.c', 'dataplane/io/ip/config.c', 'dataplane/io/ip/control.c', 'dataplane/io/ip/engine.c', 'dataplane/io/ip/group.c', 'dataplane/io/ip/icmp.c', 'dataplane/io/ip/igmp.c',
         'dataplane/io/ip/input.c', 'dataplane/io/ip/input6.c', 'dataplane/io/ip/mld.c', 'dataplane/io/ip/nd.c', 'dataplane/io/ip/neighbour.c', 'dataplane/io/ip/output.c', 'dataplane/io/ip/reassembly.c',
         'dataplane/io/ip/sibling.c', 'dataplane/io/ip/state.c', 'dataplane/io/ip/sum.c'],
  'message': ['wire/rtps/burst.c', 'wire/rtps/build.c', 'wire/rtps/parse.c'],
  'msg': ['ros/error.c', 'ros/identity.c', 'ros/interface.c', 'ros/literal.c', 'ros/msg.c', 'ros/schema.c', 'ros/types.c'],
  'types': ['base/fresh.c', 'control/types/assign.c', 'control/types/typebuild.c', 'control/types/types.c', 'control/types/typetext.c', 'control/types/idl_names.c', 'wire/plist/plist.c',
            'wire/xtypes/typeid.c', 'wire/xtypes/typelookup.c', 'wire/xtypes/typeobject.c'],
  'plist': ['wire/plist/plist.c', 'wire/discovery/clock.c', 'wire/discovery/record_decode.c', 'wire/discovery/record_encode.c',
            'wire/discovery/record_data.c', 'wire/discovery/record_endpoint.c', 'wire/xtypes/typeid.c'],
}
fuzz_sources += {'rendezvous': fuzz_sources['message'] + fuzz_sources['plist'] +
                               ['base/fresh.c', 'control/policy/locators.c']}
foreach name, sources : fuzz_sources
  fuzz_files = ['fuzz_' + name + '.c']
  foreach source : sources
    fuzz_files += files('../..' / source)
  endforeach
  executable('fuzz_' + name, fuzz_files, include_directories: root,
    implicit_include_directories: false,
    c_args: fuzz_flags, link_args: fuzz_flags, link_with: fuzz_cdr_lib, dependencies: [libmd])
endforeach

executable('fuzz_mcap', 'fuzz_mcap.c', mcap_sources, include_directories: root,
  implicit_include_directories: false,
  c_args: fuzz_flags, link_args: fuzz_flags, dependencies: mcap_libraries)

if have_security
  executable('fuzz_security', 'fuzz_security.c', security_sources, include_directories: root,
    implicit_include_directories: false, c_args: fuzz_flags, link_args: fuzz_flags,
    link_with: [security_rig, wire_lib], dependencies: security_deps)
endif

# Every construct of IDL, where the front end is there to generate the types (tests/idlc).
if is_variable('idl_outputs')
  shapes_sources = {
    'fields': ['tests/idlc/fields.c', 'tests/idlc/sample.c'],
    'json': ['toolkit/json/base64.c', 'toolkit/json/json.c', 'toolkit/json/out.c', 'tests/idlc/sample.c'],
    'shapes': [],
  }
  foreach name, sources : shapes_sources
    shapes_files = ['fuzz_' + name + '.c', idl_outputs['apus'], shapes_table]
    foreach source : sources
      shapes_files += files('../..' / source)
    endforeach
    executable('fuzz_' + name, shapes_files, include_directories: [root, include_directories('../idlc')],
      implicit_include_directories: false,
      c_args: [fuzz_flags, '-DAPUS_CODECS=0'], link_args: fuzz_flags, link_with: fuzz_cdr_lib,
      dependencies: [libmd, jansson, base64_dep])
  endforeach
  executable('fuzz_codec', 'fuzz_codec.c', codec_comparison, random_types,
    include_directories: [root, include_directories('../idlc/codec')], implicit_include_directories: false,
    c_args: [fuzz_flags, quick_codecs], link_args: fuzz_flags, link_with: fuzz_cdr_lib, dependencies: libmd)
endif
