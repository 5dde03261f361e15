# SPDX-License-Identifier: Apache-2.0
"""Goal: pip builds and installs a wheel that works outside the checkout, and needs no installed libapus."""
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from common import BUILD, ROOT

OWN, OTHER = sys.executable, os.environ.get("APUS_TEST_PYTHON")


@pytest.mark.parametrize("builder, python", [(OWN, OWN)] + [(OWN, OTHER), (OTHER, OWN)] * bool(OTHER))
def test_the_wheel_is_enough(builder, python, monkeypatch):
    site = Path("site").resolve()
    monkeypatch.setenv("PYTHONPATH", str(site))
    subprocess.run([builder, "-m", "pip", "wheel", "--no-index", "--no-deps", "--config-settings",
                    f"build-dir={BUILD if builder == OWN else Path('build').resolve()}", ROOT], check=True)
    subprocess.run([python, "-m", "pip", "install", "--no-index", "--no-deps", "--target", site,
                    *Path().glob("*.whl")], check=True)
    dynamic = subprocess.check_output(["readelf", "-d", site / "apus/_native.abi3.so"], text=True)
    assert set(re.findall(r"NEEDED.*\[lib(\w+)", dynamic)) <= {"c", "m"}
    assert "domain" in subprocess.check_output([site / "bin/apus", "config"], text=True)
    libraries = subprocess.check_output(["ldd", site / "apus/bin/apus"], text=True)
    assert {name for name, path in re.findall(r"lib(\S+)\.so\S* => (\S+)", libraries)
            if not path.startswith(str(site))} <= {"c", "m"}
    licences = next(site.glob("apus-*.dist-info/licenses"))
    assert {text.parent.name for text in licences.glob("*/SOURCE")} == {
        library.name for library in site.glob("apus/bin/lib*") if not library.name.startswith("libapus")}
    assert any(b"Permission is hereby granted" in text.read_bytes() for text in licences.glob("libjansson*/*"))
    chosen = "announces or secured or recording or long_array" if python == builder else "not (wheel or hints)"
    subprocess.run([python, "-m", "pytest", "-q", "-p", "no:cacheprovider", ROOT / "tests/python", "-k", chosen],
                   check=True)
