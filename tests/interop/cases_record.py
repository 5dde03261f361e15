# SPDX-License-Identifier: Apache-2.0
"""apus record, apus replay and apus store with Cyclone DDS and Fast DDS as source and as sink."""

import os

from lib import capture
from lib.runner import case, equal, expect
from lib.world import VENDOR, World

COUNT = 200
PEERS = ("cyclone", "fastdds")


def wire_payloads(path, vendor):
    """The serialised samples that a vendor's keyed user writers sent, in order, each once."""
    found = {}
    for sender, text in capture.tshark_fields(path, "rtps", ["rtps.vendorId", "udp.payload"]):
        data, at = bytes.fromhex(text.replace(":", "")), 20
        while sender.split(",")[0] == VENDOR[vendor] and at + 4 <= len(data):
            length = int.from_bytes(data[at + 2:at + 4], "little") or len(data)
            body = data[at + 4:at + 4 + length]
            if data[at] == 0x15 and data[at + 1] & 4 and body[11] == 0x02:
                rest = body[20:]
                while data[at + 1] & 2 and rest[:2] != b"\x01\x00":
                    rest = rest[4 + int.from_bytes(rest[2:4], "little"):]
                found[int.from_bytes(body[16:20], "little")] = rest[4:] if data[at + 1] & 2 else rest
            at += 4 + length
    return [found[seq] for seq in sorted(found)]


for source in PEERS:
    def round_trip(source=source):
        """What one peer wrote reaches both peers from a file: the same bytes, in order, and the dispose."""
        with World(two_hosts=True) as world:
            traffic = world.capture()
            path = os.path.join(world.directory, "a.mcap")
            recorder = world.apus("record", "-o", path, "--json", "--count", COUNT + 1, "--set", "socket.segment=off",
                                  host="b")
            world.pub(source, "Square", count=COUNT, colors=("RED", "BLUE"), matched=1, keep_all=True, settle=0.5,
                      dispose="RED", linger=0.5).finish()
            equal([(t["recorded"], t["missed"]) for t in recorder.wait()[0]["topics"]], [(COUNT + 1, 0)], "summary")
            schema = world.apus("info", path, "--json").wait()[0]["topics"][0]["schema"]
            equal(schema, "omgidl", "schema")
            sinks = [world.sub(sink, "Square", host="a", count=COUNT, not_alive=1, linger=0) for sink in PEERS]
            world.apus("replay", path, "--fast", "--wait-matched", 2, "--delay", 1, "--set", "socket.segment=off",
                       host="b").wait(code=None)
            for sink in sinks:
                samples = sink.finish()
                for color, first in (("RED", 1), ("BLUE", 2)):
                    equal([s.x for s in samples if s.valid and s.color == color], list(range(first, COUNT + 1, 2)),
                          f"{color} at {sink.impl}")
                expect(any(s.color == "RED" and s.state == "disposed" for s in samples), f"no dispose at {sink.impl}")
            world.stop_captures()
            sent = wire_payloads(traffic, source)
            equal(len(sent), COUNT, "samples in the capture")
            equal(wire_payloads(traffic, "apus"), sent, "bytes on the wire")
    case(f"record/from-{source}")(round_trip)


@case("record/resume-with-loss")
def resume_with_loss():
    """A reader on another host resumes twice beside a running writer, and gets each sample once."""
    with World(two_hosts=True, loss=5) as world:
        world.apus("store", "--db", os.path.join(world.directory, "store.db")).wait_error("serving")
        world.apus("pub", "Square", "--qos", "durability=persistent,history=keep_all", "--wait-matched", 1,
                   "--count", 900, "--rate", 300, "--increment", "x", '{"color":"RED","x":0,"y":2,"shapesize":30}',
                   "--linger", 150, host="b")
        sub = ("sub", "Square", "--type", "ShapeType", "--json", "--count", 300, "--timeout", 40, "--set", "shm=off",
               "--resume", os.path.join(world.directory, "position"))
        lines = [line for _ in range(3) for line in world.apus(*sub, host="b").wait()]
        equal([line["data"]["x"] for line in lines], list(range(900)), "samples")


@case("record/store-to-peers")
def store_to_peers():
    """Transient-local readers of both peers get from the store what a writer left there."""
    with World(two_hosts=True) as world:
        store = world.apus("store", "--db", os.path.join(world.directory, "store.db"))
        store.wait_error("serving")
        writer = world.apus("pub", "Square", "--qos", "durability=persistent", "--wait-matched", 1, "--count", 3,
                            "--increment", "x", '{"color":"RED","x":1,"y":2,"shapesize":30}')
        writer.wait()
        for sink in [world.sub(impl, "Square", transient_local=True, linger=0.3) for impl in PEERS]:
            equal([(s.color, s.x) for s in sink.finish() if s.valid], [("RED", 3)], f"samples at {sink.impl}")


@case("record/partitions-to-peers")
def partitions_to_peers():
    """Neither peer gets a value that a writer with more partitions has replaced or ended."""
    with World(two_hosts=True) as world:
        world.apus("store", "--db", os.path.join(world.directory, "store.db")).wait_error("serving")
        wider = ("--partition", "", "--partition", "B", "--dispose", '{"color":"GONE"}')
        for words, values in (((), {"GONE": 1, "RED": 2}), (wider, {"RED": 3, "BLUE": 4}), ((), {"BLUE": 5})):
            world.apus("pub", "Square", "--qos", "durability=persistent", "--wait-matched", 1, *words,
                       *(f'{{"color":"{key}","x":{x},"y":2,"shapesize":30}}' for key, x in values.items())).wait()
        for sink in [world.sub(impl, "Square", count=2, transient_local=True, linger=0.3) for impl in PEERS]:
            equal(sorted(s.x for s in sink.finish() if s.valid), [3, 5], f"samples at {sink.impl}")


@case("record/stream-to-peers")
def stream_to_peers():
    """Both peers follow a stream's owner and then its standby, beside two stores. Apus gets each number once."""
    with World(two_hosts=True) as world:
        world.capture()
        for host in "ab":
            world.apus("store", "--db", os.path.join(world.directory, host), host=host).wait_error("serving")
        sinks = [world.sub(impl, "Square", count=20, exclusive=True, linger=0) for impl in PEERS]
        merged = world.sub("apus", "Square", count=15, not_alive=1, exclusive=True)
        for strength, x in ((2, 1), (1, 6)):
            world.apus("pub", "Square", "--stream", "day", "--number", "x", "--stores", 2, "--wait-matched", 5, "--qos",
                       f"durability=persistent,history=keep_all,ownership=exclusive,strength={strength}", "--count", 10,
                       "--increment", "x", f'{{"color":"RED","x":{x},"y":2,"shapesize":30}}').wait()
        equal([s.x for s in merged.finish() if s.valid], list(range(1, 16)), "samples at Apus")
        for sink in sinks:
            equal([s.x for s in sink.finish() if s.valid], [*range(1, 11), *range(6, 16)], f"samples at {sink.impl}")
