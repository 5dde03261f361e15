#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""tshark reads every field of Apus's submessages with the Lua dissector, and objects to damaged ones.

Usage: check_dissector.py WRITE_EXTENSIONS
"""

import pathlib
import re
import shutil
import struct
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/interop"))
from lib import capture  # noqa: E402

EXPECTED = {
    "submessage": "COPY,REPORT,PING,PROBE,PROGRESS,TALLY,BURST",
    "reader": ",".join(["0x00000107"] * 6), "writer": ",".join(["0x00000202"] * 5 + ["0x00000302"]),
    "copy.flow": "21", "copy.number": "22", "copy.network": "1", "copy.sparse": "1", "room": "33",
    "missing.seq": "41,44", "missing.fragment": "0,3", "missing.count": "2,4",
    "checkpoint.stamp": "51,61", "checkpoint.bytes": "52,62", "checkpoint.samples": "53,63",
    "report.arrival": "56",
    "report.kept": "54", "report.buffer": "55", "report.answer": "1", "ping.seq": "64", "ping.fragments": "65",
    "probe.token": "5000000000", "probe.echo": "1",
    "progress.seq": "81", "progress.group_seq": "82", "progress.request": "1",
    "tally.end": "75", "tally.passed": "74", "tally.applied_from": "73", "tally.first": "72", "tally.age": "71",
    "tally.signature": "07" + "00" * 15, "tally.final": "1",
    "burst.count": "5", "burst.protected": "", "gap.count": "2", "gap.reason": "2",
    "sample.seq": "10,11,14,100,7", "sample.original_seq": "510,511,514,600",
    "sample.payload": ",".join(f"000100000{i}000000" for i in range(5)),
}


def dissect(datagrams):
    names = [*EXPECTED, "sample.time"]
    with tempfile.NamedTemporaryFile() as file:
        file.write(struct.pack("<IHHiIII", 0xa1b2c3d4, 2, 4, 0, 0, 65535, 101))
        for data in datagrams:
            head = struct.pack(">HHIBBHII4H", 0x4500, 28 + len(data), 0, 64, 17, 0, 0x7f000001, 0x7f000001,
                               7411, 7413, 8 + len(data), 0)
            file.write(struct.pack("<4I", 0, 0, 28 + len(data), 28 + len(data)) + head + data)
        file.flush()
        rows = capture.tshark_fields(file.name, "udp", ["apus." + name for name in names] + ["_ws.expert.message"])
    return [dict(zip(names + ["complaint"], row)) for row in rows]


def main():
    if not shutil.which("tshark") or not capture.has_dissector():
        print("no tshark that runs Lua scripts for this user")
        return 77
    good = subprocess.run([sys.argv[1]], check=True, capture_output=True).stdout
    marker = good.rindex(b"\x80\xa1\0\0")

    def changed(at, value):
        return good[:at] + bytes([value]) + good[at + 1:]

    whole, run, foreign, sealed, too_long, *damaged = dissect(
        [good, good * 2, changed(7, 0x10), changed(marker, 0), changed(marker + 4, 200),
         *(good[:at] for at in range(len(good))), *(changed(at, 0xff) for at in range(len(good)))])
    for name, value in EXPECTED.items():
        assert whole[name] == value, (name, whole[name], whole["complaint"])
    assert re.findall(r"16:(\d+\.\d+)", whole["sample.time"]) == [
        "40.000000005", "40.000000006", "39.999999999", "41.000000007", "41.000000005"], whole["sample.time"]
    assert not whole["complaint"], whole["complaint"]
    declared = re.findall(r"APUS_WIRE_(\w+) = 0x[89a-f]\w,", (ROOT / "wire/rtps/message.h").read_text())
    assert sorted(declared) == sorted(whole["submessage"].split(",")), f"the dissector must know {declared}"
    assert run["burst.count"] == "5,5" and not foreign["submessage"]
    assert sealed["burst.protected"] and not sealed["sample.seq"] and not sealed["complaint"]
    assert "BURST: the submessage is too short" in too_long["complaint"]
    assert not [row["complaint"] for row in damaged if "Lua" in row["complaint"]]
    return 0


if __name__ == "__main__":
    sys.exit(main())
