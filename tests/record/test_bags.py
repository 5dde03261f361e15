#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apus info and apus replay with the bags of ROS 2. See rig.py for the usage."""

import itertools
import random
import shutil
import struct

from bags import SECOND, Topic, count, open_db3, profile, write_db3, write_mcap, write_metadata, zstd
from rig import RELIABLE, Skip, equal, main, wait_for

ONE = {"/t": Topic()}
FORMATS = (("mcap", write_mcap), ("db3", write_db3))
LATCHED = RELIABLE + ",durability=transient_local"
RULE = "\n" + "=" * 80 + "\n"


def series(numbers, step=1000, topic="/t"):
    return [(topic, n * step, count(n)) for n in numbers]


def values(lines):
    return [line["data"]["n"] for line in lines]


def define(rig, name="demo/msg/Count", text="int32 n"):
    (rig.dir / name).parent.mkdir(parents=True, exist_ok=True)
    if not (rig.dir / f"{name}.msg").exists():
        (rig.dir / f"{name}.msg").write_text(text)
    return "--ros", "--msg-path", ".", "--type", name


def qos_of(rig, path):
    return [topic["writers"][0]["qos"] for topic in rig.run("info", path, "--json").lines()[0]["topics"]]


def test_every_format_and_compression(rig):
    if not shutil.which("zstd"):
        raise Skip("zstd is not installed")
    (rig.dir / "tmp").mkdir()
    rig.env["TMPDIR"] = str(rig.dir / "tmp")
    for (extension, write), mode in itertools.product(FORMATS, ("", "MESSAGE", "FILE")):
        bag = rig.dir / f"my bag?%41 {extension}{mode}"
        bag.mkdir()
        names = [f"b_{n}.{extension}{'.zstd' * (mode == 'FILE')}" for n in (9, 10)]
        for name, numbers in zip(names, ((1, 0), (2, 3))):
            write(bag / name, {"/t": Topic(schema="int32 n\nuint8[70000] filling")},
                  [(topic, ns, (zstd if mode == "MESSAGE" else bytes)(data + bytes(70000)))
                   for topic, ns, data in series(numbers, SECOND)])
            if mode == "FILE":
                (bag / name).write_bytes(zstd((bag / name).read_bytes()))
        equal(values(rig.samples(bag)), [0, 1, 2, 3])
        write_metadata(bag, ["old name/" + name for name in names],
                       f"  compression_format: zstd\n  compression_mode: '{mode}'\n")
        equal(values(rig.samples(bag, "--start", 1, "--filter", "n <> 2")), [1, 3])
        info = rig.run("info", "--samples", *bag.iterdir())
        equal((values(info.lines()), info.err), ([0, 1, 2, 3], ""))
        equal((len(list(bag.iterdir())), list((rig.dir / "tmp").iterdir())), (3, []))
    assert "set TMPDIR" in rig.run("info", bag, env={"TMPDIR": "/none"}, code=3).err


def test_wrong_metadata_names_its_fault(rig):
    assert "no .mcap or .db3 file" in rig.run("info", ".", code=3).err
    write_mcap(rig.dir / "a.mcap", ONE, series([1]))
    for files, more, text in ((["a.mcap", "b.mcap"], "", '"b.mcap", which is missing'),
                              ([], "", "lists no relative_file_paths"),
                              (["a.mcap"], "  a: b: c\n", "line 4"),
                              (["a.mcap"], "  a: " + "[" * 1000000, "nests too deeply"),
                              (["a.mcap"], "  compression_format: xz\n  compression_mode: FILE", "only zstd")):
        write_metadata(rig.dir, files, more)
        assert text in rig.run("info", ".", code=3).err, text
    write_metadata(rig.dir, ["a.mcap"])
    text = (rig.dir / "metadata.yaml").read_text().replace("\n", "\r\n")
    for data in (text.encode("utf-8-sig"), text.encode("utf-16"), b""):
        (rig.dir / "metadata.yaml").write_bytes(data)
        equal(values(rig.samples(".")), [1])


def test_a_database_after_a_crash(rig):
    database = open_db3(rig.dir / "a.db3", ONE, series(range(2000)))
    for suffix in ("", "-wal"):
        shutil.copy(rig.dir / f"a.db3{suffix}", rig.dir / f"logged.db3{suffix}")
    database.close()
    equal(values(rig.samples("logged.db3")), list(range(2000)))
    data = (rig.dir / "a.db3").read_bytes()
    (rig.dir / "cut.db3").write_bytes(data[:len(data) // 8192 * 4096])
    got = values(rig.samples("cut.db3"))
    assert 0 < len(got) < 2000 and got == list(range(len(got))), got
    assert "incomplete" in rig.run("replay", "cut.db3", "--fast", "--delay", 0, code=3).err


def test_schemas(rig):
    service = "int32 a\n---\nInner b" + RULE + "MSG: demo/Inner\nint32 n"
    topics = {"/nested": Topic(schema=("Outer o" + RULE + "MSG: x/msg/Leaf\nint32 n" + RULE +
                                       "MSG: demo/Outer\n# ===\nx/Leaf leaf").replace("\n", "\r\n")),
              "/empty": Topic(type="std_msgs/msg/Empty", schema=""),
              "/iron": Topic(type="demo/srv/Old_Event", schema=service),
              "/jazzy": Topic(type="demo/srv/New_Event", schema=RULE[1:] + "SRV: demo/srv/New\n" + service),
              "/bad": Topic(type="demo/msg/Bad", schema="int32 a\nBad b")}
    event = count(2) + bytes(36) + struct.pack("<3i", 0, 1, 7)
    for extension, write in FORMATS:
        write(rig.dir / f"a.{extension}", topics,
              [(name, 1, event if "srv" in topic.type else count(7)) for name, topic in topics.items()])
        info = rig.run("info", f"a.{extension}", "--samples")
        nested, empty, iron, jazzy, bad = info.lines()
        equal(nested["data"], {"o": {"leaf": {"n": 7}}})
        equal([line["data"]["response"] for line in (iron, jazzy)], [[{"b": {"n": 7}}]] * 2)
        assert "data" in empty and "payload" in bad and "demo/msg/Bad:2: " in info.err, info.err


def test_surplus_bytes_are_ignored_as_in_ros(rig):
    write_mcap(rig.dir / "a.mcap", ONE, [("/t", n, count(n) + bytes(4 * n)) for n in range(4)])
    equal(values(rig.samples("a.mcap", "--filter", "n > 0")), [1, 2, 3])
    sub = rig.subscribe("/t", 4, *define(rig))
    rig.run("replay", "a.mcap", "--wait-matched", 1)
    equal(values(sub.wait().lines()), [0, 1, 2, 3])


def test_a_bag_without_schemas_takes_local_files(rig):
    write_db3(rig.dir / "a.db3", {"/t": Topic(encoding="")}, series(range(3)))
    assert "--msg-path" in rig.run("info", "a.db3", "--filter", "n = 1", code=2).err
    define(rig)
    equal(values(rig.samples("a.db3", "--filter", "n = 1", "--msg-path", ".")), [1])
    write_mcap(rig.dir / "a.mcap", {"/t": Topic(encoding="", hash="RIHS01_" + "1" * 64)}, series([1]))
    assert "type hash" in rig.run("info", "a.mcap", "--msg-path", ".").err


def test_the_qos_covers_all_publishers(rig):
    wanted = {profile(reliability=2): "best_effort",
              profile(reliability="best_effort") + profile(reliability="reliable"): "=reliable",
              profile(durability=2) + profile(durability=1): "transient_local",
              profile(durability=1): "keep_last:10", profile(durability=1) * 30: "keep_last:30",
              profile(deadline="{sec: 2, nsec: 0}") + profile(): "deadline=2s"}
    write_mcap(rig.dir / "a.mcap", {f"/t{n}": Topic(qos) for n, qos in enumerate(wanted)}, series([1], topic="/t0"))
    for got, word in zip(qos_of(rig, "."), wanted.values(), strict=True):
        assert word in got, (got, word)
    for qos in ('"- durability: 1\\n  depth: 77"', "[{durability: transient_local, depth: 77}]"):
        write_metadata(rig.dir, ["a.mcap"], "  topics_with_message_count:\n"
                       f"    - topic_metadata: {{name: /t0, offered_qos_profiles: {qos}}}\n")
        assert "keep_last:77" in qos_of(rig, ".")[0]


def test_a_misstated_start_loses_nothing(rig):
    write_mcap(rig.dir / "a.mcap", ONE, series(range(3), SECOND), stated_start=SECOND)
    equal((values(rig.samples("a.mcap")), values(rig.samples("a.mcap", "--start", 2))), ([0, 1, 2], [2]))


def test_overlapping_files_are_merged(rig):
    choices = random.Random(1)
    places = [n // 100 + choices.randrange(3) for n in range(400)]
    for place in set(places):
        extension, write = FORMATS[place % 2]
        write(rig.dir / f"{place}.{extension}", ONE, series(n for n in range(400) if places[n] == place))
    sub = rig.subscribe("/t", 800, *define(rig))
    rig.start("replay", ".", "--fast", "--loop", "--wait-matched", 1)
    equal(values(sub.wait().lines()), list(range(400)) * 2)


def test_topics_keep_their_names(rig):
    topics = {"Plain": Topic(type="P", encoding="omgidl", schema=""), "relative": Topic(), "/absolute": Topic(),
              "rt/wire": Topic(type="demo::msg::dds_::Count_")}
    write_mcap(rig.dir / "a.mcap", topics, [(name, 1, count(1)) for name in topics])
    recorder = rig.start("record", "-o", "b.mcap", "--count", 4, "--exclude", "ros_discovery_info", "--json")
    rig.run("replay", "a.mcap", "--wait-matched", 1)
    equal([t["topic"] for t in recorder.wait().lines()[0]["topics"]],
          ["Plain", "rt/absolute", "rt/relative", "rt/wire"])


def test_a_replay_obeys_the_variables_of_ros(rig):
    write_mcap(rig.dir / "bag.mcap", ONE, series([1]))
    write_mcap(rig.dir / "wire.mcap", {"rt/t": Topic(type="demo::msg::dds_::Count_")}, series([2], topic="rt/t"))
    sub = rig.subscribe("/t", 99, *define(rig))
    for name in ("bag.mcap", "wire.mcap"):
        rig.spawn(rig.apus, "replay", name, "--wait-matched", 1,
                  env={"ROS_DOMAIN_ID": str(rig.domain), "ROS_LOCALHOST_ONLY": "1"}).wait()
        assert "RANGE=FAR" in rig.run("replay", name, env={"ROS_AUTOMATIC_DISCOVERY_RANGE": "FAR"}, code=2).err
    wait_for(lambda: values(line for line in sub.lines() if line["state"] == "alive") == [1, 2], "messages")


def test_a_later_start_offers_what_was_latched(rig):
    topics = {"/map": Topic(profile(durability=1)), "/log": Topic(profile(durability=1, lifespan="{sec: 1, nsec: 0}"))}
    write_mcap(rig.dir / "a.mcap", {**topics, **ONE},
               series(range(30), topic="/map") + series([0], topic="/log") + series([0, 5], SECOND))
    rig.start("replay", "a.mcap", "--start", 5, "--delay", 0, "--linger", 99).says("published 11 samples")
    equal(values(rig.subscribe("/map", 10, *define(rig), qos=LATCHED).wait().lines()), list(range(20, 30)))


def test_a_fast_replay_waits_for_a_reader_of_a_latched_topic(rig):
    write_mcap(rig.dir / "a.mcap", {"/t": Topic(profile(durability=1))}, series(range(1500)))
    sub = rig.subscribe("/t", 1500, *define(rig), qos=LATCHED + ",max_samples=16")
    rig.run("replay", "a.mcap", "--fast", "--wait-matched", 1)
    equal(values(sub.wait().lines()), list(range(1500)))


def test_the_clock_runs_between_messages(rig):
    write_mcap(rig.dir / "a.mcap", {**ONE, "/clock": Topic()},
               series([1000, 9000], SECOND) + series([1000], SECOND, "/clock"))
    assert "--exclude /clock" in rig.run("replay", "a.mcap", "--clock", code=2).err
    assert "--clock-rate 100" in rig.run("replay", "a.mcap", "--clock", 100, code=2).err
    define(rig, "builtin_interfaces/msg/Time", "int32 sec\nuint32 nanosec")
    sub = rig.subscribe("/clock", 5, *define(rig, "rosgraph_msgs/msg/Clock", "builtin_interfaces/Time clock"),
                        qos="reliability=best_effort")
    replay = rig.start("replay", "a.mcap", "--clock", "--exclude", "/clock", "--rate", 40, "--delay", 0)
    ticks = [tuple(line["data"]["clock"].values()) for line in sub.wait().lines()]
    assert ticks == sorted(set(ticks)) and all(1000 <= sec < 9000 and ns == 0 for sec, ns in ticks), ticks
    assert "published 1 sample\n" in replay.stop(1).err and "hash" not in sub.err


if __name__ == "__main__":
    main(globals())
