#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""An older value that comes late loses, and a newer one from a slow clock wins. See rig.py for the usage."""

import signal
import time

from common import PATIENCE_S, Skip, equal, main, shape, wait_for
from test_disk import on_file, printed
from test_failover import holds, start
from test_history import LATEST, preloading
from test_resume import numbers, reach, resume
from test_store import LOG, PERSISTENT, ask, listen, start_store
from test_tombstones import disposes, end_with

TOPICS = {"Values": PERSISTENT, "Log": LOG}


def unseen_writers(rig):
    """They have written RED, GONE and OWN while no store ran, and are frozen."""
    writers = []
    for topic, qos in TOPICS.items():
        witness = rig.subscribe(topic, 3, "--type", "ShapeType", qos="reliability=reliable,history=keep_all")
        writers.append(rig.start("pub", topic, "--qos", qos, "--wait-matched", 1))
        writers[-1].feed(shape("RED", 1), shape("GONE", 2), shape("OWN", 3))
        witness.wait()
        writers[-1].child.send_signal(signal.SIGSTOP)
    return writers


def ready_store(rig, name="store.db"):
    store = start(rig, name)
    time.sleep(3.1)  # Until then, source times order all histories.
    return store


def correct(rig):
    for topic, qos in TOPICS.items():
        rig.publish(topic, [shape("RED", 4)], *disposes("GONE"), qos=qos)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM writers WHERE ended") == 2, "end of the writers")


def thaw(rig, writers, name="store.db"):
    for writer in writers:
        writer.child.send_signal(signal.SIGCONT)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM writers WHERE heard_seq = 3", name) == 2, "late samples")


def dismiss(writers):
    """Their exit codes tell of the readers that a test has killed."""
    for writer in writers:
        writer.child.stdin.close()
        writer.child.wait(PATIENCE_S)


def readers(rig):
    return [listen(rig, LATEST, topic) for topic in TOPICS]


def serves_the_corrections(rig, store):
    subs = readers(rig)
    end_with(subs, {"RED": 4, "OWN": 3})
    log = rig.subscribe("Log", 99, "--type", "ShapeType", "--since", 0)
    wait_for(lambda: len(numbers(log)) == 4, "whole log")
    equal(numbers(log), [1, 2, 3, 4])
    equal(([sub.err for sub in (*subs, log)], "warning" in store.err), ([""] * 3, False))
    log.kill()


def test_a_running_store_finds_a_writer_late(rig):
    writers = unseen_writers(rig)
    store = ready_store(rig)
    correct(rig)
    running = [reach(sub, 4) for sub in readers(rig)]
    resumers = [reach(rig.subscribe(topic, 99, "--type", "ShapeType", "--since", 0), 4) for topic in TOPICS]
    for topic in TOPICS:
        resume(rig, "--count", 1, topic=topic).wait()
    thaw(rig, writers)
    end_with([reach(sub, 3) for sub in running], {"RED": 4, "OWN": 3})
    for sub in resumers:
        sub.says("wrong order").kill()
    # These have stopped behind the corrections.
    equal(numbers(reach(resume(rig, topic="Values"), 3).kill()), [3])
    reach(resume(rig, topic="Log"), 3).says("wrong order").kill()
    serves_the_corrections(rig, store)
    dismiss(writers)
    serves_the_corrections(rig, store)
    copy = start(rig, "copy.db").says("caught up with 1")
    store.stop()
    serves_the_corrections(rig, copy)


def test_a_restarted_store_finds_it(rig):
    writers = unseen_writers(rig)
    store = ready_store(rig)
    correct(rig)
    store.kill()
    store = start_store(rig)
    thaw(rig, writers)
    dismiss(writers)
    serves_the_corrections(rig, store)


def test_only_another_store_finds_it(rig):
    writers = unseen_writers(rig)
    first = ready_store(rig)
    correct(rig)
    first.stop()
    second = start(rig, "second.db")
    thaw(rig, writers, "second.db")
    dismiss(writers)
    first = start_store(rig).says("caught up with 1")
    second.says("caught up with 1").stop()
    serves_the_corrections(rig, first)
    first.stop()
    serves_the_corrections(rig, start(rig, "second.db"))


def test_a_secured_store_finds_it(rig):
    if rig.spawn(rig.apus, "keys", "create", "keys", "desk").child.wait():
        raise Skip("the build lacks DDS Security")
    rig.env["APUS_SECURITY_ENCLAVE"] = str(rig.dir / "keys" / "enclaves" / "desk")
    writers = unseen_writers(rig)
    ready_store(rig)
    correct(rig)
    thaw(rig, writers)
    equal(sorted(line["data"]["x"] for line in on_file(rig, "--print", "Values").lines()
                 if line["state"] == "alive"), [3, 4])


def slow_writer(rig, x, *words):
    return rig.start("pub", "Square", "--qos", PERSISTENT, *words, env=preloading(rig, "slow_clock")).feed(
        shape("RED", x))


def test_a_successor_with_a_slow_clock_writes_before_its_discovery(rig):
    store = ready_store(rig)
    rig.publish("Square", [shape("RED", 1)], qos=PERSISTENT)
    store.child.send_signal(signal.SIGSTOP)
    witness = rig.subscribe("Square", 1, "--type", "ShapeType")
    slow_writer(rig, 2, "--wait-matched", 1, "--set", "lease=60s")
    witness.wait()
    store.child.send_signal(signal.SIGCONT)
    wait_for(lambda: printed(rig) == [2], "successor's value")


def test_a_slow_clock_replaces_a_value_from_before_the_start(rig):
    rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("RED", 1)).says("finds no store")
    start_store(rig)
    holds(rig, 1)
    slow_writer(rig, 2, "--wait-matched", 1).wait()
    equal(printed(rig), [2])


if __name__ == "__main__":
    main(globals())
