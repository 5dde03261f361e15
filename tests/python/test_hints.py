# SPDX-License-Identifier: Apache-2.0
"""Goal: `mypy --strict` accepts the manual's examples and generated modules, and finds a wrong field."""
import re
import runpy
import subprocess
from pathlib import Path

from common import ROOT


def test_the_examples_are_typed(monkeypatch):
    manual = runpy.run_path(str(ROOT / "tests/docs/manual.py"))
    for page in manual["pages"]():
        for block in manual["blocks"](page):
            if block.words[:1] == ["python"]:
                Path(block.words[1].removeprefix("file=")).write_text(block.text)
    for file in ("tests/compat/fleet.idl", "tests/ros/share/demo/msg/Everything.msg"):
        subprocess.run(["apus-idlc", "--python", ROOT / file], check=True)
    Path("wrong.py").write_text("import apus, fleet\napus.Participant().reader('T', fleet.Robot).take()[0].nmae\n")
    monkeypatch.delenv("PYTHONPATH")
    monkeypatch.setenv("MYPYPATH", str(ROOT / "python"))
    found = subprocess.run(["mypy", "--strict", "."], capture_output=True, text=True).stdout
    assert re.findall(r"^(\S+) error", found, re.M) == ["wrong.py:2:"] and len(list(Path().glob("*.py"))) > 6, found
