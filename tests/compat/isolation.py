# SPDX-License-Identifier: Apache-2.0
"""Programs with default settings send multicast, so their tests need a network namespace."""
import os
import subprocess
import sys


def enter_or_skip():
    """Restarts this script in a namespace with a loopback interface only. Exits with 77 without the right."""
    if os.environ.get("APUS_TEST_IN_NAMESPACE"):
        subprocess.run(["ip", "link", "set", "lo", "up", "multicast", "on"], check=True)
        os.environ.pop("APUS_CONFIG", None)
        return
    if subprocess.run(["unshare", "--net", "true"], capture_output=True).returncode:
        print("skip: no right to make a network namespace")
        sys.exit(77)
    os.environ["APUS_TEST_IN_NAMESPACE"] = "1"
    os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv])
