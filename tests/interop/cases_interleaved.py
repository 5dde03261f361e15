# SPDX-License-Identifier: Apache-2.0
"""Two reliable writers of one topic, at the same time and of the same instances, into one reader of each kind.

Method: both writers count x from 1 to COUNT at the same rate, two keys in turn. By the GUID that comes with each
sample, what the reader took is taken apart: the samples of each writer are complete, in order within each
instance, and once. The writers advance in steps that the test releases to both at once, so they overlap however
the host schedules them.
"""

import functools

from cases_qos import start
from lib.runner import case, equal, expect
from lib.world import World

COUNT = 600
RATE = 400
STEP = 10  # samples of each writer
VENDORS = ("apus", "cyclone", "fastdds")
KEYS = ("RED", "GREEN")
QOS = ("--reliable", "--keep-all")


def check(name, samples):
    writers = {sample["writer"] for sample in samples}
    equal(len(writers), 2, f"{name}: writers")
    expect(None not in writers, f"{name}: a sample without writer")
    equal(len(samples), 2 * COUNT, f"{name}: samples")
    for writer in sorted(writers):
        for first, color in enumerate(KEYS, 1):
            mine = [s for s in samples if (s["writer"], s["color"]) == (writer, color)]
            equal([s["x"] for s in mine], list(range(first, COUNT + 1, len(KEYS))), f"{name}: {writer}, {color}: x")
            equal({(s["y"] - 2 * s["x"], s["shapesize"], s["state"]) for s in mine}, {(0, 30, "alive")},
                  f"{name}: {writer}, {color}: contents")
    turns = sum(a["writer"] != b["writer"] for a, b in zip(samples, samples[1:]))
    expect(turns >= COUNT // STEP, f"{name}: only {turns} turns: the writers did not run at the same time")


def wait_for_step(sub, last):
    """Waits until the reader has the last sample of each key in this step from both writers."""
    seen = set()

    def completes(event):
        if event.get("event") == "sample" and last - len(KEYS) < event.get("x", 0) <= last:
            seen.add((event["writer"], event["x"]))
        return len(seen) == 2 * len(KEYS)

    sub.wait_event(completes, f"sample {last} of both writers")


def interleaved(second):
    with World() as world:
        subs = [start(world, reader, "sub", "Shared", *QOS, "--count", 2 * COUNT, "--linger", 0.5, "--timeout", 120)
                for reader in VENDORS]
        pubs = [start(world, writer, "pub", "Shared", *QOS, "--colors", ",".join(KEYS), "--count", COUNT, "--rate",
                      RATE, "--wait-matched", len(subs), "--step", STEP, "--timeout", 120, "--linger", 1,
                      *(("--heartbeat", 100) if writer != "apus" else ()), stdin=True)
                for writer in ("apus", second)]
        for sub in subs:
            sub.wait_event(lambda event: event.get("event") == "matched" and event["current"] == 2, "two writers")
        for last in range(STEP, COUNT + 1, STEP):
            for pub in pubs:
                pub.write_line("")
            for sub in subs:
                wait_for_step(sub, last)
        for sub in subs:
            events = sub.wait(50, code=None)
            check(sub.name, [event for event in events if event.get("event") == "sample" and "x" in event])
        for pub in pubs:
            done = pub.wait(30)[-1]
            expect(done["acknowledged"], f"{pub.name}: {done}")


for vendor in VENDORS:
    case(f"interleaved/apus+{vendor}")(functools.partial(interleaved, vendor))
