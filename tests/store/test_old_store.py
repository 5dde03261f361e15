#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A store of release 0.3 beside today's writers. See rig.py for the usage."""

import subprocess

from common import HERE, Skip, equal, main
from test_failover import DAY
from test_resume import numbers, reach, stream
from test_store import LOG, listen


def test_a_store_of_0_3_keeps_plain_writers_and_no_stream(rig):
    built = subprocess.run([HERE / "../../scripts/lib/release", "0.3"], stdout=subprocess.PIPE, text=True)
    if built.returncode == 77:
        raise Skip("this clone lacks release 0.3")
    built.check_returncode()
    # Meson's LD_LIBRARY_PATH would give the old program today's library.
    rig.spawn("env", "-u", "LD_LIBRARY_PATH", built.stdout.strip() + "/tools/apus", "store", "--db", "store.db",
              "--domain", rig.domain, "--set", "interfaces=lo").says("serving")
    stream(rig, 7, 1).wait()
    assert "0.4 or later for a stream" in stream(rig, 1, 3, *DAY, readers=0).wait().err
    stream(rig, 8, 1).wait()
    equal(numbers(reach(listen(rig, LOG), 8)), [7, 8])


if __name__ == "__main__":
    main(globals())
