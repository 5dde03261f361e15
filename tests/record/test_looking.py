#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apus sub, pub and ls on a system whose types and QoS the user does not name. See rig.py for the usage."""

import json
import shutil
import signal

from rig import PATIENCE_S, RELIABLE, Skip, equal, main, shape, wait_for

LATCHED = RELIABLE + ",durability=transient_local"
ORDER_IDL = """module desk {
  enum Side { @value(3) BUY, @value(5) SELL };
  @final union Limit switch (Side) { case BUY: double most; case SELL: string why; };
  @final struct Leg { Side side; long size; };
  @appendable struct Order { @key long id; string note; Side side; Leg legs[2]; Limit limit; sequence<long> fills;
                             @optional long stop; };
};"""
ORDER = ("--idl", "order.idl", "--type", "desk::Order")
DEFAULT_ORDER = {"id": 0, "note": "", "side": "BUY", "legs": [{"side": "BUY", "size": 0}] * 2,
                 "limit": {"$discriminator": "BUY", "most": 0}, "fills": []}


def values(process):
    return [line["data"] for line in process.lines() if line["state"] == "alive"]


def latch(rig, topic, *samples, qos=LATCHED, words=()):
    """Returns a writer that has written the samples."""
    writer = rig.start("pub", topic, "--qos", qos, *words).feed(*samples)
    wait_for(lambda: any(row["pid"] == writer.child.pid and row["counters"].get("writer.written") == len(samples)
                         for row in rig.run("stats", "--json").lines()), "written samples")
    return writer


def look(rig, *words):
    return rig.start("sub", *words, "--json", "--timeout", PATIENCE_S)


def test_sub_follows_durability(rig):
    latch(rig, "Map", shape("RED", 1), shape("BLUE", 2))
    for words in ((), ("--type", "ShapeType"), ("--qos", RELIABLE), ("--filter", "x > 0"), ("Other*",)):
        got = values(look(rig, "Map", *words, "--count", 2).wait())
        equal(sorted(sample["x"] for sample in got), [1, 2])
    for words in (("--qos", "durability=volatile"), ("--qos", RELIABLE, "--type", "ShapeType")):
        equal(rig.run("sub", "Map", *words, "--timeout", 1.5).out, "")


def test_sub_gets_mixed_writers_once(rig):
    latched = latch(rig, "Map", shape("RED", 0), qos=LATCHED + ",history=keep_all")
    subs = [look(rig, "Map", *words) for words in (("--qos", RELIABLE), ("Other*", "--qos", RELIABLE))]
    wait_for(lambda: all(values(sub) for sub in subs), "history")
    rig.publish("Map", [shape("BLUE", x) for x in range(100, 110)], readers=2)
    latched.feed(*(shape("RED", x) for x in range(1, 50))).wait()
    for sub in subs:
        wait_for(lambda sub=sub: len(values(sub)) >= 60, "all samples")
        got = [sample["x"] for sample in values(sub.stop())]
        equal(([x for x in got if x < 100], [x for x in got if x >= 100]), (list(range(50)), list(range(100, 110))))


def test_sub_takes_patterns(rig):
    (rig.dir / "order.idl").write_text(ORDER_IDL)
    latch(rig, "desk/orders", {"id": 7}, qos=LATCHED + ",partition=P,ownership=exclusive", words=ORDER)
    latch(rig, "desk/secret", shape("RED", 1), words=("--type-name", "Secret", "-s", "announce_types=never"))
    latch(rig, "desk/noise", shape("RED", 2))
    latch(rig, "other", shape("RED", 3))
    sub = look(rig, "desk/*", "--exclude", "*noise", "--count", 2).wait()
    got = {line["topic"]: line for line in sub.lines()}
    equal((got["desk/orders"]["data"], got["desk/secret"]["data"]), ({**DEFAULT_ORDER, "id": 7}, None))
    assert got["desk/secret"]["payload"] and "--idl FILE" in sub.err, sub.err
    assert " other " in rig.run("sub", "oth*", "--count", 1).out
    assert "'none*': no writer" in rig.run("sub", "none*", "--count", 1, "--timeout", 0.1, code=1).err


def test_rates_need_no_type_and_hold_no_writer_back(rig):
    meter = look(rig, "--rate")
    secret = ("--type-name", "Secret", "-s", "announce_types=never")
    full = RELIABLE + ",history=keep_all,max_samples=8,durability=volatile"
    writer = rig.start("pub", "A", *secret, "--qos", full, "--wait-matched", 1)
    rig.start("pub", "B", json.dumps(shape("RED", 1)), "--qos", "reliability=best_effort,partition=P", "--rate", 50,
              "--count", 99999, *secret)
    writer.feed(*(shape("RED", x) for x in range(5)))
    wait_for(lambda: sum(line["samples"] for line in meter.lines() if line["topic"] == "A") == 5, "rate of A")
    equal(sum(line["bytes"] for line in meter.lines() if line["topic"] == "A"), 5 * 24)
    wait_for(lambda: any(line["samples"] for line in meter.lines() if line["topic"] == "B"), "rate of B")
    equal(sum(line["samples"] for line in look(rig, "B", "--partition", "P", "--rate", "--count", 3).wait().lines()), 3)
    meter.child.send_signal(signal.SIGSTOP)
    writer.feed(*(shape("RED", x) for x in range(1000))).wait()


def test_pub_takes_the_type_of_a_reader(rig):
    (rig.dir / "order.idl").write_text(ORDER_IDL)
    early = rig.start("pub", "Orders", '{"id":1}', "--wait-matched", 1)
    sub = rig.subscribe("Orders", 99, *ORDER)
    early.wait()
    rig.publish("Orders", [{"id": 2, "note": "stdin"}])
    (rig.dir / "line").write_text('{"id":3}')
    with open(rig.dir / "line") as line:
        rig.run("pub", "Orders", "--wait-matched", 1, stdin=line)
    rig.run("pub", "Orders", '{"side":"SELL"}', "--increment", "id", "--count", 2, "--wait-matched", 1)
    typo = rig.run("pub", "Orders", '{"id":4,"nite":"x"}', "--wait-matched", 1, code=2)
    assert "nite: no such member" in typo.err and "desk::Order" in typo.err, typo.err
    wait_for(lambda: len(values(sub)) >= 5, "samples")
    equal(values(sub), [{**DEFAULT_ORDER, **given} for given in (
        {"id": 1}, {"id": 2, "note": "stdin"}, {"id": 3}, {"side": "SELL"}, {"id": 1, "side": "SELL"})])


def test_pub_fills_a_shape_for_a_reader_without_a_type(rig):
    sub = rig.subscribe("Square", 1)
    rig.run("pub", "Square", '{"color":"RED"}', "--wait-matched", 1)
    equal(values(sub.wait()), [{"color": "RED", "x": 0, "y": 0, "shapesize": 0}])
    look(rig, "Square")
    for words in ((), ("--wait-matched", 1, "--timeout", 999)):
        assert "colour: no such member" in rig.run("pub", "Square", '{"colour":"RED"}', *words, code=2).err


def test_ls_writes_an_idl_file(rig):
    (rig.dir / "order.idl").write_text(ORDER_IDL)
    latch(rig, "Orders", {"id": 7}, words=ORDER)
    (rig.dir / "got.idl").write_text(rig.run("ls", "--idl-of", "Orders", "--wait", PATIENCE_S).out)
    sub = look(rig, "Orders", "--idl", "got.idl", "--type", "desk::Order", "--count", 1)
    equal(values(sub.wait()), [{**DEFAULT_ORDER, "id": 7}])
    assert "no writer or reader" in rig.run("ls", "--idl-of", "None", "--wait", 0, code=1).err


def test_ls_shows_the_process_of_cyclone(rig):
    if not shutil.which("ddsperf"):
        raise Skip("needs ddsperf")
    config = ('<General><Interfaces><NetworkInterface name="lo"/></Interfaces></General><Discovery>'
              '<ParticipantIndex>auto</ParticipantIndex><Peers><Peer address="127.0.0.1"/></Peers></Discovery>')
    theirs = rig.spawn("ddsperf", "-i", rig.domain, "-D", PATIENCE_S, "pub", "10Hz", env={"CYCLONEDDS_URI": config})
    found = wait_for(lambda: [line for line in rig.run("ls", "--json", "-s", "peers=127.0.0.1").lines()
                              if line.get("vendor") == "Cyclone DDS"], "participant")[0]
    equal((found["program"], found["pid"], bool(found["host"])), ("ddsperf", theirs.child.pid, True))


if __name__ == "__main__":
    main(globals())
