# SPDX-License-Identifier: Apache-2.0
"""One program of another vendor's system has moved to Apus: nothing is misread or lost in silence."""

import json
import os
from pathlib import Path

import checks
from cases_types import CYCLONE
from lib.runner import case, equal, eventually, expect
from lib.world import Paths, World

DURABLE = ("--qos", "reliability=reliable,durability=transient_local")
DISPOSING = ("--set", "dispose_on_delete=on")
NOTE = {"text": "5 €", "number": 500}
NOTE_IDL = "@appendable struct Note { wstring text; long number; };"
TRACK_IDL = "@appendable struct Track { @key long number; long speed; };"


def peer(world, name, *words):
    return world.start([os.path.join(Paths.peers, "tests/interop/peers", name), *words, world.directory], name,
                       stdin=True, env={**os.environ, "CYCLONEDDS_URI": CYCLONE})


def idl(world, text):
    path = Path(world.directory, f"type{len(list(Path(world.directory).glob('*.idl')))}.idl")
    path.write_text(text + "\n")
    return "--idl", path


def sub(world, topic, text, *words):
    return world.apus("sub", topic, *idl(world, text), *DURABLE, "--json", "--timeout", 90, *words)


def first(process):
    return process.wait_event(lambda event: "data" in event, "a sample", 40)["data"]


def last_state(process):
    return process.wait_event(lambda event: event.get("state", "alive") != "alive", "a state change", 40)["state"]


@case("migration/wstring")
def wstring():
    """Fast DDS's wide string reaches Apus live, and both vendors from a recording and from a store."""
    with World() as world:
        recording = os.path.join(world.directory, "a.mcap")
        store = world.apus("store", "--db", os.path.join(world.directory, "db"), *idl(world, NOTE_IDL))
        store.wait_error("serving")
        writer = peer(world, "note-fastdds", "pub")
        live = sub(world, "Notes", NOTE_IDL, "--filter", "number = 500")
        equal(first(live), NOTE, "live")
        recorder = world.apus("record", "-o", recording, "--filter", "number = 500", *idl(world, NOTE_IDL))
        # The recorder may add a reader for the store, which announces the type that Fast DDS leaves out.
        writer.wait_event(lambda event: event.get("acknowledged", 0) >= 3, "the acknowledgements", 40)
        for process in (writer, live, recorder):
            process.stop()
        expect(all("wchar_bytes" not in process.errors for process in (store, live, recorder)), "a needless warning")
        readers = [sub(world, "Notes", NOTE_IDL), peer(world, "note-fastdds", "sub")]
        equal([first(reader) for reader in readers], [NOTE, NOTE], "from the store")
        for process in (store, *readers):
            process.stop()
        readers = [sub(world, "Notes", NOTE_IDL), peer(world, "note-fastdds", "sub")]
        world.apus("replay", recording, "--wait-matched", 2, *DURABLE)
        equal([first(reader) for reader in readers], [NOTE, NOTE], "from the recording")


@case("migration/unknown-layout")
def unknown_layout():
    """A narrow enum matches only if the setting allows it. A recording without a type gets a warning."""
    with World() as world:
        peer(world, "note-fastdds", "pub")
        text = "@bit_bound(8) enum Kind { A, B, C, D }; @appendable struct Note { Kind kind; };"
        sub(world, "Notes", text).wait_error("incompatible type Note: Fast DDS-Gen ignores @bit_bound")
        reader = sub(world, "Notes", text, "--set", "type_matching=lenient")
        world.apus("record", "-o", os.path.join(world.directory, "a.mcap")).wait_error("may be unreadable later")
        world.apus("record", "-o", os.path.join(world.directory, "b.mcap"),
                   *idl(world, text)).wait_error("incompatible type Note: Fast DDS-Gen ignores @bit_bound")
        first(reader)


@case("migration/kept-without-type")
def kept_without_type():
    """Samples that keep the layout of Fast DDS do not reach an Apus reader that would misread them."""
    refusal, plain = "have the layout of Fast DDS", "@appendable struct Note { long length; };"

    def check_readers(world):
        wide, readers = sub(world, "Notes", NOTE_IDL), [peer(world, "note-fastdds", "sub"), sub(world, "Notes", plain)]
        wide.wait_error(refusal)
        equal([first(reader) for reader in readers], [NOTE, {"length": 3}], "the samples")
        equal(wide.events, [], "samples of a type with a wstring")
        for process in (wide, *readers):
            process.stop()

    with World() as world:
        recording, db = os.path.join(world.directory, "a.mcap"), os.path.join(world.directory, "db")
        store = world.apus("store", "--db", db)
        store.wait_error("serving")
        recorder = world.apus("record", "-o", recording)
        writer = peer(world, "note-fastdds", "pub")
        writer.wait_event(lambda event: event.get("acknowledged") == 2, "the acknowledgements", 40)
        for process in (writer, recorder):
            process.stop()
        check_readers(world)
        store.stop()
        for words in ((), idl(world, NOTE_IDL)):
            replay = world.apus("replay", recording, "--wait-matched", 2, "--linger", 90, *DURABLE, *words)
            check_readers(world)
            replay.kill()
        for command in (("info", recording, "--samples"), ("store", "--db", db, "--print")):
            process = world.apus(*command, *idl(world, NOTE_IDL))
            process.wait_error(refusal)
            expect("number" not in str(process.wait()), "a decoded sample")
        world.apus("store", "--db", db + "2").wait_error("serving")
        world.apus("replay", recording, "--wait-matched", 1).wait_error("which a store would forget")


@case("migration/fast-dds-comes-second")
def fast_dds_comes_second():
    """The reader that a recorder has made for another vendor's writer refuses Fast DDS too."""
    with World() as world:
        words = idl(world, "@bit_bound(8) enum Kind { A, B, C, D }; @appendable struct Note { Kind kind; };")
        recorder = world.apus("record", "-o", os.path.join(world.directory, "a.mcap"), *words)
        world.apus("pub", "Notes", *words, "--set", "announce_types=never", "--qos", "durability=transient",
                   "--wait-matched", 1, '{"kind":"B"}').wait(code=None)
        peer(world, "note-fastdds", "pub")
        recorder.wait_error("incompatible type Note: Fast DDS-Gen ignores @bit_bound")


@case("migration/fast-dds-brings-other-type")
def fast_dds_brings_other_type():
    """A later writer of Fast DDS is converted with its own type from its first sample on, or else refused."""
    narrow = "@bit_bound(8) enum Kind { A, B, C, D }; @appendable struct Note { Kind kind; };"
    for text in (NOTE_IDL, narrow):
        with World() as world:
            recording, db = os.path.join(world.directory, "a.mcap"), os.path.join(world.directory, "db")
            store = world.apus("store", "--db", db, *idl(world, text))
            store.wait_error("serving")
            recorder = world.apus("record", "-o", recording, *idl(world, text))
            world.apus("pub", "Notes", *idl(world, "@appendable struct Note { long n; };"), "--qos",
                       "durability=transient", "--wait-matched", 2, '{"n":1}').wait(40)
            writer = peer(world, "note-fastdds", "pub")
            if text == NOTE_IDL:
                writer.wait_event(lambda event: event.get("acknowledged") == 2, "the acknowledgements", 40)
            for process in (recorder, store):
                if text == narrow:
                    process.wait_error("incompatible type Note: Fast DDS-Gen ignores @bit_bound")
                process.stop()
            recorded, stored = ([line.get("data") for line in world.apus(*command).wait() if line["state"] == "alive"]
                                for command in (("info", recording, "--samples"), ("store", "--db", db, "--print")))
            equal(recorded, [{"n": 1}] + [NOTE] * (text == NOTE_IDL), "the recording")
            equal(stored, recorded[-1:], "the stored value")


def versions(world, topic, written, read, samples, *words, qos=""):
    """Starts a writer and a reader that have two versions of the type T."""
    world.apus("pub", topic, *idl(world, written), "--type", "T", "--linger", 90,
               "--qos", "durability=transient_local,history=keep_all" + qos, *map(json.dumps, samples))
    return world.apus("sub", topic, *idl(world, read), "--type", "T", "--json", "--count", 1, "--timeout", 90,
                      *(() if "--qos" in words else DURABLE), *words)


@case("migration/grown-member")
def grown_member():
    """Versions whose members would shift do not match. XCDR2 lets a nested type grow."""
    old = "@appendable struct I { long a; }; @appendable struct T { I inner; long z; };"
    new, sample = old.replace("a;", "a; long b;"), {"inner": {"a": 1, "b": 2}, "z": 3}
    enum = "enum E { A, B }; @appendable struct T { E side; long z; };"
    with World() as world:
        refused = {"member inner: only the writer has member 1, and a nested type cannot grow in XCDR1; set the "
                   "writer's QoS representation=xcdr2": versions(world, "A", new, old, [sample]),
                   "member side: the enums have 1 and 4 bytes":
                   versions(world, "B", enum, "@bit_bound(8) " + enum, [{"side": "B", "z": 3}])}
        equal(first(versions(world, "C", new, old, [sample], qos=",representation=xcdr2")),
              {"inner": {"a": 1}, "z": 3}, "the sample in XCDR2")
        for cause, reader in refused.items():
            reader.wait_error(cause)
            equal(reader.events, [], "misread samples")
        expect("member inner: only the writer has member b" in str(world.ls()), "apus ls does not name the member")


@case("migration/filter-on-other-version")
def filter_on_other_version():
    """A writer withholds no sample that the filter passes on the reader's type."""
    int8, char = (f"@final struct T {{ {kind} a; {kind} b; }};" for kind in ("int8", "char"))
    optional, names = "@mutable struct T { @optional long a; long b; };", "@final struct T { long a; long b; };"
    with World() as world:
        digit, order = ("--filter", "a = %0", "--param", 1), ("--filter", "a > b")
        readers = [versions(world, "A", int8, char, [{"a": 1, "b": 0}, {"a": 49, "b": 0}], *digit),
                   versions(world, "B", int8, char, [{"a": 1, "b": -1}, {"a": -1, "b": 1}], *order),
                   versions(world, "C", char, int8, [{"a": "1", "b": "x"}, {"a": "\1", "b": "x"}], *digit),
                   versions(world, "D", optional, optional.replace("@optional", ""), [{"b": 2}], "--filter", "a = 0"),
                   versions(world, "E", names, "@final struct T { long b; long a; };", [{"a": 1, "b": 2}], *order,
                            "--qos", DURABLE[1] + ",ignore_member_names=on")]
        equal([line["seq"] for reader in readers for line in reader.wait(40)], [2, 2, 2, 1, 1], "the samples")
        same = versions(world, "F", int8, int8, [{"a": 49, "b": 0}, {"a": 1, "b": 0}], *digit, "--stats")
        equal(same.wait(40)[0]["seq"], 2, "the sample of the same type")
        expect("reader.rejected.filter 0" in same.errors, "the writer of the same type does not filter")


@case("migration/beyond-the-bound")
def beyond_the_bound():
    """apus sub fails if it has left a sample out, and prints the others."""
    text = "@final struct T { string s; };"
    with World() as world:
        for long in ("abc", "abcdefgh"):  # only the second makes a longer payload than the reader's type allows
            reader = versions(world, long, text, text.replace("string", "string<2>"), [{"s": long}, {"s": "ok"}])
            equal([line["data"] for line in reader.wait(40, code=3)], [{"s": "ok"}], "the samples")
            expect("exceeds its bound" in reader.errors and "raise" not in reader.errors, reader.errors)


@case("migration/own-shape-type")
def own_shape_type():
    """A type that only shares its name with a built-in one is never read as that, nor the other way round."""
    shape, refusal = {"color": "RED", "x": 1.5, "y": 2.5, "shapesize": 3.5}, "has the built-in type of this name"
    text = "@final struct ShapeType { @key string<128> color; float x; float y; float shapesize; };"
    with World() as world:
        early = world.apus("sub", "Square", *DURABLE, "--json")
        expect(eventually(lambda: "Square" in str(world.apus("ls", "--json").wait()), 40), "no provisional reader")
        writer = world.apus("pub", "Square", *idl(world, text), *DURABLE, "--linger", 90, json.dumps(shape))
        equal([first(early), first(world.apus("sub", "Square", *DURABLE, "--json"))], [shape, shape], "the samples")
        writer.kill()
    with World() as world:
        built_in = world.apus("sub", "In", "--type", "ShapeType", *DURABLE, "--json")
        world.apus("pub", "In", *idl(world, text), *DURABLE, "--linger", 90, json.dumps(shape)).wait_error(refusal)
        world.apus("pub", "Out", *DURABLE, "--linger", 90, '{"color":"RED","x":1,"y":2,"shapesize":3}')
        own = sub(world, "Out", text)
        own.wait_error(refusal)
        equal(first(sub(world, "Out", text.replace("float", "long")))["x"], 1, "with the same members")
        equal(built_in.events + own.events, [], "misread samples")


@case("migration/causes")
def causes():
    """Without type information, a lost key and another extensibility are still named."""
    with World() as world:
        peer(world, "track-cyclone")
        peer(world, "note-fastdds", "pub")
        readers = {"only the writer's type has a key": sub(world, "Tracks", TRACK_IDL.replace("@key", "")),
                   "only the reader's type has a key": sub(world, "Notes", NOTE_IDL.replace("long", "@key long")),
                   "the writer's is appendable": sub(world, "Tracks", TRACK_IDL.replace("appendable", "final")),
                   "is final or appendable": sub(world, "Notes", "@mutable struct Note { long number; };")}
        for cause, reader in readers.items():
            reader.wait_error(cause)
        expect("only the writer's type has a key" in str(world.ls()), "apus ls does not name the key")


@case("migration/changed-type")
def changed_type():
    """The status rises for the version that does not fit, once its definition has been fetched, and not for another."""
    with World() as world:
        stats = os.path.join(world.directory, "stats")
        reader = sub(world, "Tracks", TRACK_IDL, "--set", "stats.file=" + stats)
        world.apus("pub", "Tracks", *idl(world, TRACK_IDL.replace("long speed", "double speed")), *DURABLE, stdin=True)
        reader.wait_error("incompatible type Track")
        world.apus("pub", "Tracks", *idl(world, TRACK_IDL.replace("speed;", "speed; long more;")), *DURABLE,
                   stdin=True).write_line('{"number":1,"speed":2,"more":3}')
        first(reader)
        counted = "'status.inconsistent': 1,"
        expect(eventually(lambda: counted in str(world.apus("stats", stats, "--json").wait())), "not counted once")


@case("migration/dispose-from-cyclone")
def dispose_from_cyclone():
    """The end of a writer disposes only with the reader's setting and the writer's autodispose."""
    with World() as world:
        writer = peer(world, "track-cyclone")
        plain = world.pub("cyclone", "Square", transient_local=True, linger=60)
        readers = [sub(world, "Tracks", TRACK_IDL, *DISPOSING), sub(world, "Tracks", TRACK_IDL),
                   world.apus("sub", "Square", "--json", *DURABLE, *DISPOSING)]
        for reader in readers:
            first(reader)
        writer.close_input()
        plain.process.stop()
        equal([last_state(reader) for reader in readers], ["disposed", "no_writers", "no_writers"], "states")


@case("migration/dispose-to-peers")
def dispose_to_peers():
    """All three vendors see the disposes of an Apus writer that is deleted."""
    with World() as world:
        traffic = world.capture()
        readers = [world.sub(impl, "Square", count=2, not_alive=2) for impl in ("apus", "cyclone", "fastdds")]
        world.pub("apus", "Square", count=2, colors=("RED", "BLUE"), matched=3, extra=DISPOSING).finish()
        for reader in readers:
            reader.wait_states({"RED": "disposed", "BLUE": "disposed"})
        checks.traffic_is_clean(world, traffic)
