#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The interoperability tests: Apus with Cyclone DDS and Fast DDS. See --help and lib/runner.py."""

import sys

import cases_address  # noqa: F401  (importing registers the cases)
import cases_cluster  # noqa: F401
import cases_deployment  # noqa: F401
import cases_discovery  # noqa: F401
import cases_doctor  # noqa: F401
import cases_dpdk  # noqa: F401
import cases_fastdds_3  # noqa: F401
import cases_feeds  # noqa: F401
import cases_filter  # noqa: F401
import cases_host  # noqa: F401
import cases_hostile  # noqa: F401
import cases_interleaved  # noqa: F401
import cases_ipv6  # noqa: F401
import cases_joins  # noqa: F401
import cases_keys  # noqa: F401
import cases_keystore  # noqa: F401
import cases_large  # noqa: F401
import cases_links  # noqa: F401
import cases_migration  # noqa: F401
import cases_network  # noqa: F401
import cases_nictest  # noqa: F401
import cases_peers  # noqa: F401
import cases_shape_main  # noqa: F401
import cases_shm  # noqa: F401
import cases_shm_auto  # noqa: F401
import cases_priority  # noqa: F401
import cases_qos  # noqa: F401
import cases_record  # noqa: F401
import cases_release  # noqa: F401
import cases_robot  # noqa: F401
import cases_ros  # noqa: F401
import cases_security  # noqa: F401
import cases_server  # noqa: F401
import cases_service  # noqa: F401
import cases_store  # noqa: F401
import cases_stream  # noqa: F401
import cases_writer  # noqa: F401
import cases_trouble  # noqa: F401
import cases_types  # noqa: F401
import cases_worker  # noqa: F401
from lib.runner import main

sys.exit(main())
