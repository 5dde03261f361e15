# SPDX-License-Identifier: Apache-2.0
# DDS Security is a library of its own, which libapus loads for a participant that has an enclave.
libcrypto = dependency('libcrypto', version: '>=3.0', required: get_option('security'))
nettle = dependency('nettle', required: get_option('security'))
expat = dependency('expat', required: get_option('security'))
have_security = libcrypto.found() and nettle.found() and expat.found()
if not have_security
  subdir_done()
endif
security_deps = [libcrypto, nettle, expat, threads]
ipsec_mb = cc.find_library('IPSec_MB', has_headers: 'intel-ipsec-mb.h', required: false)
security_cipher = files('cipher.c')
security_sources = files('enclave.c', 'exchange.c', 'handshake.c', 'identity.c', 'open.c', 'pem.c', 'plugin.c',
  'public_key.c', 'renewal.c', 'report.c', 'rules.c', 'seal.c', 'state.c', 'stateless.c', 'subject.c', 'token.c',
  '../../base/shared/xml.c')
security_lib = static_library('apus_security', security_sources, include_directories: root,
  dependencies: security_deps, pic: true)
libapus_security = shared_library('apus-security', security_cipher, link_whole: security_lib, link_with: wire_lib,
  c_args: ipsec_mb.found() ? '-DAPUS_HAVE_IPSEC_MB' : [], include_directories: root,
  dependencies: [security_deps, ipsec_mb], link_args: lto_link_args + stay_loaded, install: true)
