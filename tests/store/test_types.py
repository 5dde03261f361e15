#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Stores that lack a type, get it from a file, or have several versions of it. See rig.py for the usage."""

import shutil

from common import HERE, equal, main, shape, wait_for
from test_failover import holds, start
from test_history import LATEST, built, joining
from test_tombstones import end_with
from test_store import LOG, PERSISTENT, alive, ask, start_store

DISPOSE, DISPOSE_UNREGISTER = 1, 3
SAMPLE, KEY, HASH = 12, 8, 0


def idl(rig):
    path = rig.dir / "order.idl"
    if not path.exists():
        path.write_text("@final struct Order { @key long color; long x; };")
    return "--idl", path


def values(*keys, x=1):
    return [[key, x, 0, SAMPLE] for key in keys]


def write_opaque(rig, *changes):
    """Writes to the KEEP_LAST topic Values, and to the KEEP_ALL topic Log."""
    rig.spawn(built(rig, "desk"), "opaque", env=joining(rig)).feed(*changes).wait()


def read(rig, wanted, warning=""):
    subs = [rig.subscribe(topic, 99, *idl(rig), *words, qos=qos) for topic in ("Values", "Log")
            for qos, words in ((LATEST, ()), (LOG, ()), (LOG, ("--since", 0)))]
    end_with([sub.says(warning) for sub in subs], wanted)


def test_disposes_reach_readers_through_stores_that_lack_the_type(rig):
    store = start_store(rig)
    write_opaque(rig, *values(1, 2, 3, 4, 5), [1, 0, DISPOSE, KEY], [2, 0, DISPOSE_UNREGISTER, KEY],
                 [3, 0, DISPOSE, HASH], [4, 0, DISPOSE, KEY], *values(4, x=2))
    read(rig, {4: 2, 5: 1}, "without knowing their key")
    for name, words in (("second.db", ()), ("third.db", idl(rig))):
        previous, store = store, start(rig, name, *words).says("caught up with 1")
        previous.says("is not known").stop()
        read(rig, {4: 2, 5: 1})


def test_stores_copy_a_topic_whose_type_comes_from_a_file(rig):
    store = start_store(rig, *idl(rig))
    write_opaque(rig, *values(1, 2), [1, 0, DISPOSE, HASH], *values(3))
    start(rig, "new.db", *idl(rig)).says("caught up with 1")
    store.stop()
    equal(ask(rig, "SELECT count(*) FROM shelves"), 2)
    read(rig, {2: 1, 3: 1})


def test_a_sample_that_also_disposes_is_shown_as_both(rig):
    start_store(rig, *idl(rig))
    write_opaque(rig, [1, 1, DISPOSE, SAMPLE], *values(2), [2, 0, DISPOSE, KEY], *values(3))
    lines = rig.subscribe("Log", 5, *idl(rig), "--since", 0).wait().lines()
    equal([(line["data"]["color"], line["state"]) for line in lines],
          [(1, "alive"), (1, "disposed"), (2, "alive"), (2, "disposed"), (3, "alive")])


def test_a_key_hash_ends_a_value_that_the_store_gets_later(rig):
    store = start_store(rig, *idl(rig))
    write_opaque(rig, *values(1, 2))
    store.stop()
    other = start(rig, "other.db", *idl(rig))
    write_opaque(rig, [1, 0, DISPOSE, HASH], *values(3))
    other.kill()
    stores = [start_store(rig, *idl(rig)), start(rig, "other.db", *idl(rig)).says("caught up with 1")]
    wait_for(lambda: ask(rig, "SELECT count(*) FROM samples WHERE kind & 1") == 2, "copies of the disposes")
    for store in stores:
        store.stop()
    for name in ("store.db", "other.db"):
        store = start(rig, name)
        read(rig, {2: 1, 3: 1})
        store.stop()


def test_the_sample_file_with_a_key_hash(rig):
    """Each topic has the value 3, and the hash of a dispose of 1."""
    shutil.copy(HERE / "data" / "hashed-4.db", rig.dir / "store.db")
    start_store(rig, *idl(rig))
    equal(ask(rig, "SELECT count(*) FROM samples WHERE kind & 256"), 2)
    read(rig, {3: 1})
    write_opaque(rig, *values(1, x=2))
    equal(ask(rig, "SELECT count(*) FROM samples WHERE kind & 256"), 0)
    read(rig, {1: 2, 3: 1})


def test_a_new_disk_gets_topics_of_every_qos(rig):
    policies = ("deadline=333ms", "liveliness=manual_by_topic:7777ms", "lifespan=3333333ms",
                "ownership=exclusive,strength=5", "partition=B;A*", "representation=xcdr2", "latency_budget=1ms",
                "destination_order=by_source", "max_samples=7,max_samples_per_instance=7", "max_sample_bytes=200",
                "autodispose=off,max_blocking=3s", "transport_priority=5", "history=keep_last:3",
                "presentation=topic;coherent;ordered")
    start_store(rig)
    for n, policy in enumerate(policies):
        rig.publish(f"Topic{n}", [shape("RED", n)], qos=f"{PERSISTENT},{policy}")
    start(rig, "new.db")
    holds(rig, len(policies), "new.db")


def test_a_reader_without_the_type_shows_the_new_field(rig):
    """The feed of another reader has the old version, and a reader that has looked the old one up matches the new."""
    start_store(rig)
    old, new = {"id": 1}, {"id": 2, "venue": 7}
    for name, field in (("old.idl", ""), ("new.idl", "long venue;")):
        (rig.dir / name).write_text(f"@appendable struct Order {{ @key long id; {field} }};")
    rig.publish("Orders", [old], "--idl", "old.idl", qos=LOG)
    early = rig.subscribe("Orders", 99, "--since", 0)
    wait_for(early.lines, "sample")
    rig.publish("Orders", [new], "--idl", "new.idl", "--stores", 1, qos=LOG)
    wait_for(lambda: alive(early) == [old, {"id": 2}], "sample of the new version")
    for words in ((), ("--since", 0)):
        equal(alive(rig.subscribe("Orders", 2, *words, qos=LOG).wait()), [{**old, "venue": 0}, new])


def test_versions_without_a_type_are_told_apart_by_their_key(rig):
    start_store(rig)
    versions = {1: "@key ", 2: ""}
    for x, key in versions.items():
        (rig.dir / f"{x}.idl").write_text(f"@final struct Order {{ {key}long id; long x; }};")
        rig.publish("Orders", [{"id": 1, "x": x}], "--idl", f"{x}.idl", "--set", "announce_types=never", qos=LOG)
    for x in versions:
        for how in ((), ("--since", 0)):
            sub = rig.subscribe("Orders", 99, "--idl", f"{x}.idl", *how, qos=LOG)
            wait_for(sub.says("does not match their type or QoS").lines, "sample")
            equal(alive(sub.stop(1)), [{"id": 1, "x": x}])


def test_a_file_with_stand_ins_serves_the_types_of_new_writers(rig):
    """Release 0.7 has stored `old` in each topic, with --idl. Its TypeObjects cannot be announced."""
    shutil.copy(HERE / "data" / "wide-4.db", rig.dir / "store.db")
    start_store(rig)
    old, new = {"id": 1, "w": "\u00e4"}, {"id": 2, "w": "\u20ac"}
    for name, kind in (("Text", "wstring"), ("Letter", "wchar")):
        (rig.dir / "wide.idl").write_text(f"struct {name} {{ @key long id; {kind} w; }};")
        rig.publish(name, [new], "--idl", "wide.idl", qos=LOG)
        equal(alive(rig.subscribe(name, 2, qos=LOG).wait()), [old, new])


if __name__ == "__main__":
    main(globals())
