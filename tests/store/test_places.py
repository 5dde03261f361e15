#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writers of one key whose partitions, durabilities and histories differ. See rig.py for the usage.

Each topic has three days, and a key for each combination of what the days can do to it. A reader must end with
the last change of each key among the days that it matches.
"""

import contextlib
import itertools
import signal
import time

from common import RELIABLE, equal, main, shape, wait_for
from test_doubts import all_are_told, since_start
from test_failover import holds, start
from test_history import LATEST
from test_tombstones import BRIEF, disposes, end_with, state
from test_resume import numbers, reach
from test_store import LOG, PERSISTENT, ask, listen, start_store

# For each day, a key says whether it is written, disposed of or left alone.
KEYS = ["".join(fate) for fate in itertools.product("wd_", repeat=3)]
CHANGES = 18
TYPE = ("--idl", "quote.idl")
READERS = (("keep_last:1", ()), ("keep_all", ()), ("keep_all", ("--since", 0)))
# A day is its partitions and its history. A writer that stays goes on offering its values, and disposes of none.
TOPICS = {
    "Wider": ("A keep_last:1", "A;B keep_all", "A;C keep_last:1"),
    "Pattern": ("* keep_all", "A keep_last:1 stream", "* keep_last:1 stream transient"),
    "Idle": ("A keep_last:1 stays", "A;B keep_last:1", "* keep_last:1"),
    "Logs": ("A;B keep_all stream", "A keep_all transient", "A;C keep_all"),
}


def value_of(key, idx, day):
    """0 is a dispose, and None no change."""
    return {"w": idx + 1, "d": idx + 1 if "stays" in day else 0}.get(key[idx])


def start_day(rig, topic, idx):
    day = TOPICS[topic][idx]
    partitions, history, *_ = day.split()
    durability = "transient" if "transient" in day else "persistent"
    writer = rig.start("pub", topic, *TYPE, "--wait-matched", 1,
                       "--qos", f"{RELIABLE},durability={durability},history={history},partition={partitions}",
                       *(("--stream", f"day{idx}") if "stream" in day else ()),
                       *disposes(*(key for key in KEYS if value_of(key, idx, day) == 0)))
    return writer.feed(*(shape(key, idx + 1) for key in KEYS if value_of(key, idx, day)))


def write_type(rig):
    (rig.dir / "quote.idl").write_text("struct Quote { @key string color; long x, y, shapesize; };")


def write_days(rig):
    write_type(rig)
    for idx in range(3):
        for topic, writer in {topic: start_day(rig, topic, idx) for topic in TOPICS}.items():
            if "stays" not in TOPICS[topic][idx]:
                writer.wait()
        wait_for(lambda count=(idx + 1) * len(TOPICS):
                 ask(rig, f"SELECT count(*) FROM writers WHERE heard_seq >= {CHANGES}") == count, "day")


def wrong_keys(sub, topic, partition, has_retention):
    """Retention may have removed a logged value. The key is then absent, and has no older value."""
    allowed = dict.fromkeys(KEYS, (0,))
    for (idx, day), key in itertools.product(enumerate(TOPICS[topic]), KEYS):
        if (partition in day or "*" in day) and (x := value_of(key, idx, day)) is not None:
            allowed[key] = (x, 0) if has_retention and "keep_all" in day else (x,)
    values = state(sub)
    return {key: values.get(key) for key in KEYS if values.get(key, 0) not in allowed[key]}


def check_readers(rig, partition, has_retention):
    subs = [(rig.subscribe(topic, 999, *TYPE, "--partition", partition, *words,
                           qos=f"{RELIABLE},durability=transient,history={history}"), topic)
            for topic in TOPICS for history, words in READERS]
    time.sleep(2)  # an old value that returns takes a moment too
    for sub, topic in subs:
        case = (sub, topic, partition, has_retention)
        with contextlib.suppress(AssertionError):
            wait_for(lambda case=case: not wrong_keys(*case), "state")
        assert not wrong_keys(*case), f"{sub.argv} ends with {wrong_keys(*case)}:\n{sub.err}"
        sub.child.kill()


def check_old_and_new_disk(rig, *limits):
    store = start_store(rig, *limits)
    write_days(rig)
    if limits:
        wait_for(lambda: not ask(rig, "SELECT count(*) FROM blocks"), "removal")
    check_readers(rig, "A", bool(limits))
    start(rig, "new.db").says("caught up with 1")
    store.stop()
    for partition in "AB":
        check_readers(rig, partition, bool(limits))


def test_with_default_settings(rig):
    check_old_and_new_disk(rig)


def test_after_retention(rig):
    check_old_and_new_disk(rig, *BRIEF, "--keep-disposed", 0.01)


def test_separate_partitions_keep_their_own_values(rig):
    start_store(rig, *BRIEF)
    rig.publish("Square", [shape("RED", 1), shape("GONE", 2), shape("LAST", 3)], "--partition", "A", qos=PERSISTENT)
    rig.publish("Square", [shape("RED", 4)], *disposes("GONE"), "--partition", "B", qos=LOG)
    wait_for(lambda: not ask(rig, "SELECT count(*) FROM blocks"), "removal")
    equal(state(reach(listen(rig, LATEST + ",partition=A"), 3)), {"RED": 1, "GONE": 2, "LAST": 3})
    equal(state(reach(listen(rig, LATEST + ",partition=*"), 3)), {"RED": 1, "LAST": 3})


def test_a_lagging_writer_of_a_stream_has_other_partitions(rig):
    start_store(rig)
    samples = [shape("RED", 1), shape("RED", 2), shape("LAST", 3)]
    for topic, qos in (("Log", LOG), ("Values", PERSISTENT)):
        rig.publish(topic, samples, "--stream", "day", qos=qos + ",partition=A")
        rig.publish(topic, samples[:1], "--stream", "day", qos=qos + ",partition=A;B")
        end_with([reach(listen(rig, own + ",partition=A", topic), 3) for own in (LATEST, LOG)], {"RED": 2, "LAST": 3})


def write_stream(rig, partitions, color, *xs, code=0):
    writer = rig.start("pub", "Square", *TYPE, "--qos", f"{LOG},partition={partitions}", "--stream", "day",
                       "--number", "x", "--stores", 1)
    return writer.feed(*(shape(f"{color}{x}", x) for x in xs)).wait(code)


def test_a_stream_changes_its_partitions(rig):
    write_type(rig)
    store = start_store(rig)
    write_stream(rig, "A", "RED", 1, 2)
    for x in (1, 2):
        write_stream(rig, "A;B", "BLUE", x, code=3)
    write_stream(rig, "A;B", "RED", 2, 3, 4)
    write_stream(rig, "A", "RED", 5)
    start(rig, "new.db").says("caught up with 1")
    store.stop()
    for history, words in READERS:
        sub = rig.subscribe("Square", 99, *TYPE, *words, qos=f"{PERSISTENT},history={history},partition=A")
        equal((numbers(reach(sub, 5)), sub.err), ([1, 2, 3, 4, 5], ""))


def test_live_writers_of_a_stream_differ_in_partitions_and_samples(rig):
    store = start_store(rig)
    writers = [rig.start("pub", "Square", "--stream", "day", "--qos", f"{LOG},partition={partitions}")
               .feed(shape("RED", 1)) for partitions in ("A", "A;B")]
    holds(rig, 2)
    for x, writer in enumerate(writers, 2):
        writer.feed(shape("RED", x))
    store.says("has another sample under number 2")


def test_an_idle_writer_of_other_partitions_outlasts_many_days(rig):
    """The key has had more writers in each place than a row can name."""
    def write_values(partitions, xs):
        for x in xs:
            rig.publish("Square", [shape("RED", x)], qos=f"{PERSISTENT},partition={partitions}")

    start_store(rig)
    write_values("A", range(1, 4))
    idle = rig.start("pub", "Square", "--qos", PERSISTENT + ",partition=A").feed(shape("RED", 4), shape("OWN", 0))
    holds(rig, 2)
    write_values("A;B", range(5, 11))
    idle.child.send_signal(signal.SIGSTOP)
    sub = reach(listen(rig, LATEST + ",partition=A"), 10)
    idle.child.send_signal(signal.SIGCONT)
    idle.feed(shape("OWN", 11))
    end_with([sub], {"RED": 10, "OWN": 11})


def test_separate_partitions_use_one_stream_name(rig):
    write_type(rig)
    start_store(rig)
    write_stream(rig, "A", "RED", 1)
    both, one = (reach(rig.subscribe("Square", 99, *TYPE, qos=f"{LOG},partition={name}"), 1) for name in "*A")
    write_stream(rig, "B", "BLUE", 1, 2)
    both.says("different streams of one name")
    for history, words in READERS:
        qos = f"{PERSISTENT},history={history},partition="
        rig.subscribe("Square", 99, *TYPE, *words, qos=qos + "*").says("different streams of one name")
        equal(reach(rig.subscribe("Square", 99, *TYPE, *words, qos=qos + "B"), 2).err, "")
    equal(one.err, "")


def test_a_dispose_inherits_what_an_earlier_one_has_ended(rig):
    start_store(rig)
    rig.start("pub", "Square", "--qos", LOG + ",partition=A").feed(shape("GONE", 1), shape("QUIET", 2))
    holds(rig, 2)
    rig.publish("Square", [], *disposes("GONE"), qos=LOG + ",partition=A")
    rig.publish("Square", [shape("GONE", 3)], qos=LOG + ",partition=A;B")
    rig.publish("Square", [], *disposes("GONE"), qos=LOG + ",partition=A;C")
    end_with([listen(rig, LATEST + ",partition=A")], {"QUIET": 2})


def test_a_deep_history_ends_with_the_value_that_has_replaced_a_stream(rig):
    start_store(rig)
    rig.publish("Square", [shape("RED", 1), shape("QUIET", 2)], "--stream", "monday", qos=LOG)
    rig.start("pub", "Square", "--qos", PERSISTENT, "--stream", "tuesday").feed(shape("RED", 3))
    holds(rig, 3)
    sub = reach(reach(listen(rig, PERSISTENT + ",history=keep_last:3"), 2), 3)
    equal(state(sub), {"RED": 3, "QUIET": 2})


def test_a_store_has_missed_a_removed_day_of_a_shared_partition(rig):
    absent = start(rig, "absent.db")
    rig.publish("Square", [shape("RED", 1)], qos=LOG)
    absent.stop()
    store = start_store(rig, *BRIEF)
    rig.publish("Square", [shape("RED", 2)], "--partition", "", "--partition", "B", qos=LOG)
    wait_for(lambda: not ask(rig, "SELECT count(*) FROM blocks"), "removal")
    start(rig, "absent.db").says("has missed samples")
    store.stop()
    all_are_told(rig, "outdated values")


def test_a_forgotten_dispose_of_a_key_that_once_had_a_log(rig):
    store = start_store(rig, *BRIEF, "--keep-disposed", 0.01)
    absent = start(rig, "absent.db", *BRIEF)
    rig.publish("Square", [shape("GONE", 1)], qos=LOG, readers=2)
    rig.publish("Square", [shape("GONE", 2), shape("RED", 3)], qos=PERSISTENT, readers=2)
    holds(rig, 2)
    absent.stop()
    rig.publish("Square", [], *disposes("GONE"), qos=PERSISTENT)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM samples") == 1, "removal")
    start(rig, "absent.db", *BRIEF).says("caught up with 1")
    store.stop()
    end_with([reach(sub, 3) for sub in (listen(rig, LATEST), since_start(rig))], {"RED": 3})


def test_a_store_starts_beside_an_older_value_and_a_newer_log(rig):
    """The store and each reader get the two histories in any order, so several topics try their luck."""
    topics = [f"Topic{n}" for n in range(6)]
    witnesses = [listen(rig, LOG, topic) for topic in topics]
    for qos, x in ((PERSISTENT, 1), (LOG, 3)):
        for topic in topics:
            rig.start("pub", topic, "--qos", qos).feed(shape("RED", x), shape(f"OWN{x}", x + 1))
        for sub in witnesses:
            reach(sub, x + 1)
    for _ in range(2):
        store = start_store(rig)
        wait_for(lambda: ask(rig, "SELECT total(heard_seq) FROM writers") == 4 * len(topics), "histories")
        end_with([listen(rig, LATEST, topic) for topic in topics], {"RED": 3, "OWN1": 2, "OWN3": 4})
        store.stop()


if __name__ == "__main__":
    main(globals())
