# SPDX-License-Identifier: Apache-2.0
"""Apus with Fast DDS 3, which no package provides. recorded_peer.py plays what it sent in tests/captures/fastdds-3."""

import functools
import json
import os
import sys
from pathlib import Path

import cases_service
from lib.runner import case, equal, expect
from lib.world import Paths, World

KEY_HASH, RELATED, OWN_RELATED = "0070", "0083", "800f"
LEVELS = [{"side": "ASK", "price": [1.5, 2.5], "note": "n"}]
# The recorded run wrote these, then disposed the second and unregistered the third.
KEYS = {
    "Pair": [{"a": n, "b": -n} for n in (1, 2, 3)],
    "Triple": [{"a": 1, "b": 2, "c": n} for n in (1, 2, 3)],
    "Renumbered": [{"a": a, "b": b} for a, b in ((1, 2), (2, 1), (3, 3))],
    "Ticker": [{"symbol": symbol, "venue": 7} for symbol in ("ABCDEF", "AB", "ABCD")],
    "Book": [{"symbol": symbol} for symbol in "ABC"],
    "Sparse": [{"k": n} for n in (1, 2, 3)],
    "Legs": [{"phase": phase, "lot": 9, "sides": ["ASK", "BID"]} for phase in ("OPEN", "AUCTION", "CLOSED")],
    "Spread": [{"symbol": "ABC", "sides": ["ASK"], "account": n} for n in (1, 2, 3)],
    "Order": [{"id": {"high": 1, "low": n}} for n in (1, 2, 3)],
    "Session": [{"id": n} for n in (1, 2, 3)],
}


def path_of(name):
    return os.path.join(Paths.source, "tests", "captures", "fastdds-3", name)


def samples_of(name):
    def values(n):
        if name == "Book":
            return {"levels": LEVELS, "text": "x" * 3000 * (n == 0)}
        if name == "Sparse":
            return {**({"a": 7} if n else {}), "b": 2.5, "more": {"n": 8}, "c": -9, "v": n}
        if name == "Session":
            return {"sides": ["ASK", "BID"][:n], "phases": ["CLOSED", "AUCTION"][n:], "v": n}
        return {"v": n}
    return [{**key, **values(n)} for n, key in enumerate(KEYS[name])]


def play(world, name):
    return world.start([sys.executable, os.path.join(os.path.dirname(__file__), "recorded_peer.py"), path_of(name)],
                       "recorded peer")


def writer_qos(name):
    return "autodispose=off" + ",representation=xcdr2" * (name == "Session")


def matching(name):
    """The recorded peer obeys the @bit_bound of Phase."""
    return ("--set", "type_matching=lenient") * (name in ("Legs", "Session"))


def write(world, name):
    return world.apus("pub", name, "--idl", path_of("types.idl"), "--type", name, "--wait-matched", 1, *matching(name),
                      "--qos", writer_qos(name), "--dispose", json.dumps(KEYS[name][1]),
                      "--unregister", json.dumps(KEYS[name][2]), *map(json.dumps, samples_of(name)))


def read(world, name, *words):
    return world.apus("sub", "echo_" + name, "--json", "--count", 5, "--timeout", 20, "--qos", "reliability=reliable",
                      *matching(name), *words)


def check_read(lines, name):
    wanted = [("alive", sample) for sample in samples_of(name)]
    equal([(line["state"], line["data"]) for line in lines],
          wanted + [("disposed", KEYS[name][1]), ("no_writers", KEYS[name][2])], name)


def changes(peer, way, topic, last_seq):
    """The changes up to last_seq, in order. A repair can arrive behind a later change."""
    def wait(seq):
        wanted = {"way": way, "topic": topic, "seq": seq}
        return peer.wait_event(lambda event: wanted.items() <= event.items(), f"change {seq} of {topic} {way}")
    return [wait(seq) for seq in range(1, last_seq + 1)]


def inline(peer, way, topic, last_seq, pid):
    """A parameter of those changes."""
    return [event["qos"].get(pid) for event in changes(peer, way, topic, last_seq)]


def layouts(peer, way, topic):
    """The three samples, without what the vendors are free to write differently."""
    payloads = [event["payload"] for event in changes(peer, way, topic, 3)]
    if topic.endswith("Sparse"):  # the id of the last member
        return [payload[:-16] + payload[-12:] for payload in payloads]
    if topic.endswith("Session"):  # the key's must-understand flag
        return [payload[:22] + payload[23:] for payload in payloads]
    return payloads


def to_apus(name):
    """Samples, fragments, and changes that have only a key hash; the type comes from IDL, then from the peer."""
    for words in (("--idl", path_of("types.idl"), "--type", name), ()):
        with World() as world:
            play(world, "echo.pcapng")
            check_read(read(world, name, *words).wait(30), name)


def from_apus(name):
    """A default writer matches the default reader, and names instances by the hashes of Fast DDS."""
    with World() as world:
        peer = play(world, "echo.pcapng")
        write(world, name).wait(30)
        theirs, ours = inline(peer, "sent", "echo_" + name, 5, KEY_HASH), inline(peer, "received", name, 5, KEY_HASH)
        if name in ("Sparse", "Legs", "Session"):
            equal(layouts(peer, "received", name), layouts(peer, "sent", "echo_" + name), "payloads")
        if name != "Ticker":
            equal(ours[-2:], theirs[-2:], "key hashes")
            return
        # Its reader would compute hashes with stale bytes too, so each sample brings its own.
        equal(ours[-2:], ours[1:3], "key hashes")
        equal(ours[1], "00000003414200000000000700000000", "key hash")
        expect(theirs[-2] != ours[1], "the capture has no stale bytes")


for type_name in KEYS:
    case(f"fastdds-3/{type_name}-to-apus")(functools.partial(to_apus, type_name))
    case(f"fastdds-3/{type_name}-from-apus")(functools.partial(from_apus, type_name))


@case("fastdds-3/other-layout")
def other_layout():
    """A sample that does not fit the reader's type is dropped with a warning."""
    with World() as world:
        path = os.path.join(world.directory, "other.idl")
        with open(path_of("types.idl"), encoding="utf-8") as idl, open(path, "w", encoding="utf-8") as other:
            other.write(idl.read().replace("phases; long v;", "phases; long long v;"))
        play(world, "echo.pcapng")
        sub = read(world, "Session", "--idl", path, "--type", "Session")
        sub.wait_error("does not fit the type as Fast DDS-Gen lays it out")
        equal(sub.events, [], "samples")


def changed(world, old, new):
    """The options for a changed copy of the recorded types."""
    path = Path(world.directory, "other.idl")
    text = Path(path_of("types.idl")).read_text(encoding="utf-8")
    expect(old in text, "nothing to change")
    path.write_text(text.replace(old, new), encoding="utf-8")
    return "--idl", path


@case("fastdds-3/other-type")
def other_type():
    """The peer's complete TypeObjects keep a reader and a writer from matching, and the first member is named."""
    for name, old, new, cause in (
            ("Pair", "long long b; long v;", "long long b; float v;", "member v: the "),
            ("Triple", "octet c; long v;", "octet c; long w; long v;", "member 3 is named "),
            ("Book", "string note;", "string note; long more;", "member levels: only the "),
            ("Book", "BID, ASK", "ASK, BID", "member levels.side: enum literals")):
        with World() as world:
            peer, words = play(world, "echo.pcapng"), (*changed(world, old, new), "--type", name)
            for command in (("sub", "echo_" + name, "--json"), ("pub", name, "--wait-matched", 1)):
                process = world.apus(*command, *words, stdin=True)
                process.wait_error(f"incompatible type {name}: {cause}")
                equal(process.events, [], "samples")
                process.kill()
            expect(all(event["way"] == "sent" for event in peer.events), "the peer has got a sample")


@case("fastdds-3/readable-type")
def readable_type():
    """Types match if their samples are the same, and also if the peer never provides its type."""
    for name, old, new in (("Triple", "@appendable struct Triple", "@final struct Triple"),
                           ("Book", "@final struct Level", "@appendable struct Level"),
                           ("Renumbered", "@id(3) long v;", "@id(3) long v; @id(4) @optional long more;")):
        with World() as world:
            play(world, "echo.pcapng")
            lines = read(world, name, *changed(world, old, new), "--type", name).wait(30)
            for line in lines:
                line["data"].pop("more", None)
            check_read(lines, name)
    with World() as world:
        capture = Path(world.directory, "echo.pcapng")
        # With another member name, no object has the hash that was announced.
        capture.write_bytes(Path(path_of("echo.pcapng")).read_bytes().replace(b"\2\0\0\0v\0", b"\2\0\0\0u\0"))
        play(world, capture)
        words = changed(world, "@appendable struct Triple", "@final struct Triple")
        check_read(read(world, "Triple", *words, "--type", "Triple").wait(30), "Triple")


@case("fastdds-3/as-2.14-with-wchar")
def unknown_character_size():
    """Without its version, the recorded peer announces what 2.12 to 2.14 do. Only the setting gives a match."""
    version, refusal = bytes.fromhex("0080 0400 03060200"), "set fast_dds.wchar_bytes to 2 for Fast CDR 2"
    written = {"a": 1, "b": 1, "v": "x", "w": "y"}
    as_2_14 = Path(path_of("echo.pcapng")).read_bytes().replace(version, bytes(2) + version[2:])
    wide = "@final struct Pair { @key long a; @key long long b; wchar v; wchar w; };\n"
    for size in ("auto", "2"):
        with World() as world:
            capture, idl = Path(world.directory, "echo.pcapng"), Path(world.directory, "wide.idl")
            capture.write_bytes(as_2_14)
            idl.write_text(wide)
            play(world, capture)
            # The hashes of the recorded types would keep the pair apart, and version 2 has none.
            words = ("--idl", idl, "--set", "announce_types=never", "--set", "fast_dds.wchar_bytes=" + size)
            if size == "2":
                data = read(world, "Pair", *words).wait_event(lambda event: event["data"]["a"] == 2, "a sample")["data"]
                equal(data, {"a": 2, "b": -2, "v": "\1", "w": "\0"}, "the sample")
                continue
            for command in (("sub", "echo_Pair"), ("pub", "Pair", "--wait-matched", 1, json.dumps(written)),
                            ("record", "-o", Path(world.directory, "a.mcap"), "echo_Pair")):
                process = world.apus(*command, *words)
                process.wait_error(refusal)
                expect("does not match" in process.errors and not process.events, "a match")
                process.kill()
    with World() as world:  # the recorder has made its reader for a type without wide text
        Path(world.directory, "echo.pcapng").write_bytes(as_2_14)
        Path(world.directory, "wide.idl").write_text(wide)
        recorder = world.apus("record", "-o", Path(world.directory, "a.mcap"), "echo_Pair",
                              "--idl", Path(world.directory, "wide.idl"))
        recorder.wait_error("0 samples")  # it has the ports that the recorded peer sends to
        world.apus("pub", "echo_Pair", "--idl", path_of("types.idl"), "--type", "Pair", "--wait-matched", 1,
                   json.dumps(samples_of("Pair")[0])).wait(30)
        play(world, Path(world.directory, "echo.pcapng"))
        recorder.wait_error(refusal)


@case("fastdds-3/record")
def record():
    """The recorder gets the schema from the peer, and a replay finds the instances of its hashes."""
    with World() as world:
        peer, path = play(world, "echo.pcapng"), os.path.join(world.directory, "a.mcap")
        world.apus("record", "-o", path, "--count", 5, "echo_Triple").wait(30)
        peer.stop()
        sub = read(world, "Triple")
        world.apus("replay", path, "--fast", "--wait-matched", 1).wait(30)
        check_read(sub.wait(30), "Triple")


@case("fastdds-3/opaque-writer")
def opaque_writer():
    """A writer without a type cannot compute the hashes of Fast DDS, and sends the ones that it is given."""
    with World() as world:
        peer, path = play(world, "echo.pcapng"), os.path.join(world.directory, "a.mcap")
        recorder = world.apus("record", "-o", path, "--count", 5, "untyped")
        world.apus("pub", "untyped", "--idl", path_of("types.idl"), "--type", "Pair", "--wait-matched", 1,
                   "--set", "announce_types=never", "--qos", writer_qos("Pair"),
                   "--dispose", json.dumps(KEYS["Pair"][1]), "--unregister", json.dumps(KEYS["Pair"][2]),
                   *map(json.dumps, samples_of("Pair"))).wait(30)
        recorder.wait(30)
        world.apus("replay", path, "--fast", "--rename", "untyped=Pair", "--wait-matched", 1).wait(30)
        equal(inline(peer, "received", "Pair", 5, KEY_HASH)[-2:],
              ["00000002fffffffffffffffe00000000", "00000003fffffffffffffffd00000000"], "key hashes")


@case("fastdds-3/calls-apus")
def calls_apus():
    """Each reply names the reader that its request named, and the request's number."""
    with World() as world:
        peer = play(world, "client.pcapng")
        cases_service.start(world, "apus", "server")
        reader = inline(peer, "sent", "Double_Request", 3, RELATED)[0][:32]
        for pid in (RELATED, OWN_RELATED):
            equal(inline(peer, "received", "Double_Reply", 3, pid),
                  [f"{reader}000000000{n}000000" for n in (1, 2, 3)], "related identities")
