# SPDX-License-Identifier: Apache-2.0
# The peers: what Debian packages of Cyclone DDS and Fast DDS, driven by one command line.
cyclone = dependency('CycloneDDS', required: get_option('peers'))
idlc = find_program(idl_programs, required: get_option('peers'))

peer_lib = static_library('peer', 'peer.c')
executable('peer-apus', 'peer_apus.c', link_with: peer_lib, dependencies: apus_dep)
executable('service-apus', 'service_apus.c', dependencies: apus_dep)

if cyclone.found() and idlc.found()
  shape_idl = custom_target('shape-idl', input: 'shape.idl', output: ['shape.c', 'shape.h'],
    command: [idlc, '-o', '@OUTDIR@', '@INPUT@'])
  # Generated code: its warnings are not ours.
  shape_lib = static_library('shape', shape_idl, dependencies: cyclone, c_args: '-w')
  peer_cyclone = executable('peer-cyclone', 'peer_cyclone.c', shape_idl[1],
    link_with: [peer_lib, shape_lib], dependencies: cyclone)
  executable('service-cyclone', 'service_cyclone.c', shape_idl[1], link_with: shape_lib, dependencies: cyclone)
endif

if fastdds.found()
  peer_fastdds = executable('peer-fastdds', 'peer_fastdds.cc', 'shape_fastdds.cc',
    link_with: peer_lib, dependencies: [fastdds, threads])
  executable('service-fastdds', 'service_fastdds.cc', objects: peer_fastdds.extract_objects('shape_fastdds.cc'),
    dependencies: [fastdds, threads])
endif

# The blob programs: samples of any size.
blob_lib = static_library('blob', 'blob.c')
executable('blob-apus', 'blob_apus.c', link_with: blob_lib, dependencies: apus_dep)

if cyclone.found() and idlc.found()
  blob_idl = custom_target('blob-idl', input: 'blob_type.idl', output: ['blob_type.c', 'blob_type.h'],
    command: [idlc, '-o', '@OUTDIR@', '@INPUT@'])
  executable('blob-cyclone', 'blob_cyclone.c', blob_idl[1], dependencies: cyclone,
    link_with: [blob_lib, static_library('blob-type', blob_idl, dependencies: cyclone, c_args: '-w')])
endif

if fastdds.found()
  executable('blob-fastdds', 'blob_fastdds.cc', link_with: blob_lib,
    dependencies: [fastdds, threads])
endif

# Peers with their vendors' own defaults, for cases_migration.py and cases_store.py.
if cyclone.found() and idlc.found()
  track_idl = custom_target('track-idl', input: 'track.idl', output: ['track.c', 'track.h'],
    command: [idlc, '-t', '-x', 'appendable', '-o', '@OUTDIR@', '@INPUT@'])
  track_type = static_library('track-type', track_idl, dependencies: cyclone, c_args: '-w')
  foreach name : ['track', 'stored']
    executable(name + '-cyclone', name + '_cyclone.c', track_idl[1], dependencies: cyclone, link_with: track_type)
  endforeach
endif
if fastdds.found()
  executable('note-fastdds', 'note_fastdds.cc', dependencies: [fastdds, threads])
endif
