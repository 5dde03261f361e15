# SPDX-License-Identifier: Apache-2.0
"""Goal: settings, statuses, services, stores, recordings, security and ROS nodes work from Python."""
import asyncio
import concurrent.futures
import dataclasses
import json
import subprocess
import sys
from pathlib import Path

import pandas
import pytest
from common import ALL, PATIENCE, ROOT, Point, Quote, Scan, connect, take, until

import apus


def test_wrong_keywords_name_the_remedy(desk):
    with pytest.raises(ValueError, match="Did you mean domain"):
        apus.Participant(domian=1)
    with pytest.raises(ValueError, match="0…232"):
        apus.Participant(domain=999)
    with pytest.raises(ValueError, match="transient_local"):
        desk.writer("T", Point, durability="long")
    with pytest.raises(ValueError, match="relable"):
        desk.reader("T", Point, relable=True)


@pytest.mark.parametrize("idle, other, cure", [
    ("multicast.groups=T=239.10.0.1", "multicast=discovery", "multicast=on"), ("shm.lend=all", "shm=off", "shm=auto"),
    ("send.ring_bytes=1M", "send.thread=caller", "send.thread=worker")])
def test_a_setting_without_effect_gets_a_warning(idle, other, cure):
    for setting in (other, cure):
        done = subprocess.run(["apus", "ls", "--wait", "0", "-s", idle, "-s", setting], check=True, capture_output=True)
        assert (f"{idle.split('=')[0]} has no effect".encode() in done.stderr) == (setting == other)


def test_discovery_and_statuses(pair):
    writer = pair[0].writer("T", Point, deadline=5, partition="a,b", user_data=b"\0\xff")
    reader = pair[1].reader("T", Point, deadline=1.5, partition=["a,b"])
    assert until(lambda: reader.status.incompatible_policy) == "deadline"
    seen, = [e for e in pair[1].endpoints() if not e.is_local]
    assert (seen.guid, seen.user_data, seen.is_writer, seen.topic) == (writer.guid, b"\0\xff", True, "T")
    assert {p.guid for p in pair[1].participants()} == {p.guid for p in pair}
    statuses = []
    reader.on_status(statuses.append)
    writer.set_qos(deadline=1)
    until(lambda: pair[1].spin(0.01) or statuses and statuses[-1].matched == 1)
    assert reader.counters()["reader.lost.no_room"] == reader.lost == 0


def test_threads_and_tasks_share_a_requester(pair):
    client = pair[0].requester("Swap", Point, Point)
    with pytest.raises(TimeoutError, match="no replier"):
        client.call(Point(0, 0), 0)
    server = pair[1].replier("Swap", Point, Point)

    def serve():
        for request in server:
            if request.data.x >= 0:
                request.reply(Point(request.data.y, request.data.x))

    async def call_all():
        return await asyncio.gather(*(client.call_async(Point(x, 0), PATIENCE) for x in range(50)))

    with concurrent.futures.ThreadPoolExecutor(5) as pool, server:
        serving = pool.submit(serve)
        wanted = [Point(0, x) for x in range(50)]
        assert list(pool.map(lambda x: client.call(Point(x, 0), PATIENCE), range(50))) == wanted
        assert asyncio.run(call_all()) == wanted
        with pytest.raises(TimeoutError, match="has not replied"):
            client.call(Point(-1, 0), 0.05)
    assert isinstance(serving.exception(), apus.ClosedError)


def test_a_reader_resumes_behind_the_last_sample_that_it_returned(desk, start):
    start("apus", "store", "--db", "store.db")
    with desk.writer("T", Quote, durability="persistent", **ALL) as writer:
        writer.wait_matched(1, PATIENCE)
        for size in range(10):
            writer.write(Quote("A", size=size))
        writer.wait_stored(PATIENCE)
    position = ""
    for sizes in ([0, 1, 2], [3, 4, 5]):
        with desk.reader("T", Quote, resume=position) as reader:
            assert [quote.size for quote in take(reader, 3)] == sizes
            position = reader.position


def test_a_restarted_writer_continues_its_stream(desk, start):
    start("apus", "store", "--db", "store.db")
    for run in range(2):
        with desk.writer("T", Point, stream="day", durability="persistent", **ALL) as writer:
            writer.set_next_number(writer.stored_number(timeout=PATIENCE) + 1)
            writer.write(Point(run, 0))
            writer.wait_stored(PATIENCE)
    reader = desk.reader("T", Point, durability="persistent", **ALL)
    reader.wait_for_historical_data(PATIENCE)
    assert [(sample.seq, sample.data.x) for sample in reader.take_samples() if sample.valid] == [(1, 0), (2, 1)]


def test_a_recording_loads_into_pandas(desk, start):
    recorder = start("apus", "record", "Quotes", "Scans", "-o", "run.mcap", "--count", "4")
    for topic, samples in {"Quotes": [Quote("A", n) for n in range(3)], "Scans": [Scan("é", Point(1, 2))]}.items():
        writer = desk.writer(topic, type(samples[0]), **ALL)
        writer.wait_matched(1, PATIENCE)
        for sample in samples:
            writer.write(sample, source_time=10**18)
    assert recorder.wait(PATIENCE) == 0
    recording = apus.read_recording("run.mcap")
    assert recording.topics == {"Quotes": 3, "Scans": 1}
    quotes = recording.to_pandas("Quotes")
    assert list(quotes.bid) == [0, 1, 2] and quotes.index[0].year == 2001
    assert pandas.DataFrame(recording.to_array("Scans")).loc[0, ["name", "origin.y"]].tolist() == ["é", 2]
    assert [(s.data, s.writer) for s in recording.samples("Scans", Scan)] == [(samples[0], writer.guid)]
    with pytest.raises(LookupError, match="Quotes"):
        recording.load()
    Path("cut.mcap").write_bytes(Path("run.mcap").read_bytes()[:-40])
    with pytest.warns(UserWarning, match="cut.mcap"):
        assert len(apus.read_recording("cut.mcap").load("Quotes")) == 3
    with pytest.raises(ValueError, match="not an MCAP file"):
        apus.read_recording(__file__)


def test_the_first_format_of_recordings_opens():
    recording = apus.read_recording(ROOT / "tests/record/data/recording-1.mcap")
    assert recording.topics and {topic: len(recording.load(topic)) for topic in recording.topics} == recording.topics


def test_secured_participants_talk():
    subprocess.run(["apus", "keys", "create", "keys", "a", "b"], check=True)
    with apus.Participant(security_enclave=Path("keys/enclaves/a")) as a, \
            apus.Participant(security_enclave="keys/enclaves/b") as b:
        writer, reader = connect((a, b), Point)
        writer.write(Point(1, 2))
        assert take(reader, 1) == [Point(1, 2)]
    with pytest.raises(PermissionError, match="nowhere"):
        apus.Participant(security_enclave="nowhere")


def test_a_ros_node_publishes(start):
    share = ROOT / "tests/ros/share"
    text = apus.load_msg("std_msgs/msg/String", share)
    with apus.Participant(ros_node="/robot/talker") as node:
        writer = node.writer("chatter", text)
        sub = start("apus", "sub", "--ros", "/robot/chatter", "--msg-path", share, "--json", "--count", "1")
        until(lambda: writer.write(text("hello")) or sub.poll() is not None)
        assert json.loads(sub.stdout.read())["data"] == {"data": "hello"}


def test_ros_topics_have_the_options_of_other_topics(start):
    start("apus", "store", "--db", "store.db")
    text = apus.load_msg("std_msgs/msg/String", ROOT / "tests/ros/share")
    with apus.Participant(ros_node="logger") as node:
        watcher = node.reader("log", text, watch=["b"], watch_field="data")
        for number, word in enumerate("ab"):
            with node.writer("log", text, stream="day", durability="persistent", **ALL) as writer:
                assert writer.stored_number(timeout=PATIENCE) == number
                writer.set_next_number(number + 1)
                writer.write(text(word))
                writer.wait_stored(PATIENCE)
        assert take(watcher, 1) == [text("b")]
        position = ""
        for word in "ab":
            with node.reader("log", text, resume=position) as reader:
                assert take(reader, 1) == [text(word)]
                position = reader.position
        with pytest.raises(ValueError, match="user_data"):
            node.reader("log", text, user_data=b"mine")


def test_profiles_are_the_base_of_the_keywords():
    Path("apus.conf").write_text("[profile orders]\nreliability = reliable\nhistory = keep_all\n"
                                 "[qos defaults]\nOrders* = orders\n")
    with apus.Participant(config="apus.conf", keep_readers=True) as desk:
        desk.reader("Orders", Point).set_qos(deadline=1)
        desk.reader("Named", Point, profile="orders", history=3)
        desk.reader("Scan", Point, ros_profile="sensor_data")
        desk.writer("Map", Point, ros_profile="latched", history=2)
        qos = {each.topic: set(each.qos.split(",")) for each in desk.endpoints()}
        assert qos["Orders"] > {"reliability=reliable", "history=keep_all"}
        assert qos["Named"] > {"reliability=reliable", "history=keep_last:3"}
        assert qos["Scan"] > {"reliability=best_effort", "history=keep_last:5"}
        assert qos["Map"] > {"durability=transient_local", "history=keep_last:2"}
        for keyword in ("profile", "ros_profile"):
            with pytest.raises(apus.Error, match="nope"):
                desk.reader("T", Point, **{keyword: "nope"})


def test_an_endpoint_says_why_it_does_not_match(pair):
    reader = pair[1].reader("T", Point, reliable=True)
    lax = pair[0].writer("T", Point, reliable=False)
    changed = pair[0].writer("T", dataclasses.make_dataclass("Point", [("x", int), ("y", int)]))
    until(lambda: any("int64" in each.reason or "long" in each.reason for each in reader.mismatches()))
    assert {m.endpoint.guid: m.policy for m in reader.mismatches()} == {lax.guid: "reliability", changed.guid: "type"}
    with pytest.raises(TimeoutError, match="differs in reliability: the writer has 'reliability=best_effort', the"):
        reader.wait_matched(1, 0)


def test_messages_go_to_logging(caplog):
    with apus.Participant(shm="off", shm_lend="all"):
        record, *_ = until(lambda: [each for each in caplog.records if "has no effect" in each.getMessage()])
    assert (record.name, record.levelname) == ("apus", "WARNING")
    program = "import apus; apus.Participant(shm='off', shm_lend='all')"
    assert b"apus: warning: " in subprocess.run([sys.executable, "-c", program], capture_output=True).stderr


def test_no_partition_replaces_those_of_a_profile():
    Path("apus.conf").write_text("[profile north]\npartition = north\n")
    with apus.Participant(config="apus.conf") as desk:
        desk.writer("A", Point, profile="north", partition=[])
        desk.writer("B", Point, profile="north").set_qos(partition=[])
        desk.writer("C", Point, profile="north", partition="south")
        assert {e.topic: e.qos.partition("partition=")[2] for e in desk.endpoints()} == {"A": "", "B": "", "C": "south"}


def test_ls_tells_an_idle_match_from_one_in_use(desk):
    def route():
        rows = map(json.loads, subprocess.check_output(["apus", "ls", "--json", "--routes"]).splitlines())
        return next((row["shm"] for row in rows if row["kind"] == "route"), "")

    with apus.Participant() as other, desk.writer("T", Point) as writer, other.reader("T", Point) as reader:
        until(lambda: route().startswith("idle"))
        writer.wait_matched(1, PATIENCE)
        writer.write(Point(1, 2))
        take(reader, 1)
        until(lambda: route().startswith("used"))
