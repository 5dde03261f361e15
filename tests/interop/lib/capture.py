# SPDX-License-Identifier: Apache-2.0
"""Recording of a test's own traffic, and tshark's opinion of it."""

import collections
import functools
import pathlib
import subprocess
import tempfile
import time

from .process import Failure, Process

# wire/discovery/record.h APUS_WIRE_VENDOR, as tshark prints it.
APUS_VENDOR = "0x01ee"
# tshark's expert-info severities (epan/proto.h).
SEVERITY_ERROR = 0x00800000
GAP, ACKNACK, HEARTBEAT, DATA = 0x08, 0x06, 0x07, 0x15
DISSECTOR = pathlib.Path(__file__).resolve().parents[3] / "tools/wireshark/apus.lua"

Message = collections.namedtuple("Message", "frame vendor kinds")


class Capture:
    """dumpcap on one interface of one namespace. start() returns once it records."""

    def __init__(self, prefix, interface, path, wanted="udp"):
        self.path = path
        self._process = Process(
            prefix + ["dumpcap", "-q", "-i", interface, "-f", wanted, "-B", "16", "-w", path], "dumpcap")
        self._wait_started()

    def _wait_started(self):
        deadline = time.monotonic() + 60
        while "File:" not in self._process.errors:
            if time.monotonic() > deadline or self._process.child.poll() is not None:
                raise Failure("dumpcap did not start: " + self._process.errors[-300:])
            time.sleep(0.02)

    def stop(self):
        self._process.stop()


@functools.cache
def has_dissector():
    """False if tshark has no Lua, or runs no scripts for this user."""
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        print('print("Lua runs")', file=script, flush=True)
        return "Lua runs" in subprocess.run(["tshark", "-X", "lua_script:" + script.name, "-r", "/dev/null"],
                                            capture_output=True, text=True, timeout=180).stdout


def tshark_fields(path, display_filter, fields, options=()):
    """One list of strings a frame that passes the filter."""
    # Peers send from random ports, and tshark has other protocols registered for some of those.
    argv = ["tshark", "-n", "-o", "udp.try_heuristic_first:TRUE", *options, "-r", path, "-Y", display_filter,
            "-T", "fields", "-E", "separator=|", "-X", f"lua_script:{DISSECTOR}"]
    for field in fields:
        argv += ["-e", field]
    done = subprocess.run(argv, capture_output=True, text=True, timeout=180)
    if done.returncode != 0:
        raise Failure("tshark: " + done.stderr.strip()[-300:])
    return [line.split("|") for line in done.stdout.splitlines()]


def messages(path):
    """Every RTPS message of the capture with the kinds of its submessages."""
    rows = tshark_fields(path, "rtps", ["frame.number", "rtps.vendorId", "rtps.sm.id"])
    return [Message(int(row[0]), row[1].split(",")[0],
                    [int(kind, 16) for kind in row[2].split(",") if kind]) for row in rows]


def check_ours(path):
    """Fails if tshark finds a malformed frame or an expert error in what Apus sent.

    Returns the number of messages Apus sent: a capture without any proves nothing.
    """
    # One run of tshark for both questions: it takes a quarter of a second to start.
    rows = tshark_fields(path, "rtps", ["frame.number", "rtps.vendorId", "_ws.malformed", "_ws.expert.severity",
                                        "_ws.expert.message"])
    rows = [row for row in rows if row[1].split(",")[0] == APUS_VENDOR]
    ours = len(rows)
    bad = [[row[0], *row[4:]] for row in rows if row[2] or str(SEVERITY_ERROR) in row[3].split(",")]
    if bad:
        raise Failure(f"tshark objects to {len(bad)} of our frames in {path}, first frame "
                      f"{bad[0][0]}: {' '.join(bad[0][1:])[:200]}")
    return ours


def count_kind(path, kind, vendor=None):
    """Submessages of a kind, of one vendor or of all."""
    return sum(message.kinds.count(kind) for message in messages(path)
               if vendor in (None, message.vendor))


def filter_infos(path, vendor):
    """The signatures that a vendor's samples carry, and the words of results, each as a set of hex digits."""
    rows = tshark_fields(path, f"rtps.vendorId == {vendor} && rtps.filter_signature",
                         ["rtps.filter_signature", "rtps.filter_bitmap"])
    return ({digest for row in rows for digest in row[0].replace(":", "").split(",")},
            {int(word, 0) for row in rows for word in row[1].split(",")})


def user_samples(path):
    """Sequence numbers of the DATA that Apus's best-effort writers of keyed topics sent, in the order of the wire."""
    rows = tshark_fields(path, f"rtps.vendorId == {APUS_VENDOR} && rtps.sm.id == {DATA} && "
                         "rtps.sm.wrEntityId.entityKind == 0x02", ["rtps.sm.seqNumber"])
    return [int(number) for row in rows for number in row[0].split(",")]
