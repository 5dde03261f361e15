#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Durable readers against a model, while writers, readers and two stores start, freeze and are killed.

A seed chooses the steps. Each step waits until the running stores have heard all writers, so the model knows the
latest value of each instance. One store always runs. STORE_SEEDS=FIRST-LAST runs other seeds; see also rig.py.
"""

import json
import os
import random
import signal
import struct

from common import equal, main, shape, wait_for
from test_store import PERSISTENT, ROUTES, ask

COLORS = ("RED", "BLUE", "GREEN")
FILES = ("a.db", "b.db")
LEASE = ("--set", "lease=4s", "--set", "announce.period=500ms")
STEPS = 40


class World:
    def __init__(self, rig, seed):
        self.rig, self.random, self.latest, self.count = rig, random.Random(seed), {}, 0
        self.stores, self.writers, self.readers, self.steps, self.last_writes = {}, [], [], [], {}
        self.start_stores()

    def start(self, *words):
        return self.rig.start(*words, *LEASE, *self.random.choice(ROUTES))

    def end(self, process):
        number = self.random.choice((signal.SIGKILL, signal.SIGTERM))
        if number == signal.SIGTERM:  # A later SIGCONT could cancel the stop that the leak check waits for at exit.
            process.child.send_signal(signal.SIGCONT)
        process.child.send_signal(number)
        process.child.wait()

    def start_stores(self):
        for name in FILES:
            if name not in self.stores:
                self.stores[name] = self.start("store", "--db", name).says("serving")
        for writer in self.writers:
            if writer in self.last_writes:
                self.await_row(f"hex(guid) || heard_seq = '{self.last_writes[writer]}'", "writers")

    def end_store(self):
        if len(self.stores) > 1:
            self.end(self.stores.pop(self.random.choice(FILES)))

    def await_row(self, condition, table="samples"):
        for name in self.stores:
            wait_for(lambda: ask(self.rig, f"SELECT count(*) FROM {table} WHERE {condition}", name), condition)

    def start_writer(self, *words):
        self.writers.append(self.start("pub", "Square", "--qos", PERSISTENT, "--set", "writer.linger=100ms", *words))

    def write(self):
        if not self.writers or (len(self.writers) < 3 and self.random.random() < 0.5):
            self.start_writer()
        color = self.random.choice(COLORS)
        self.latest[color] = self.count = self.count + 1
        writer = self.random.choice(self.writers).feed(shape(color, self.count))
        condition = f"substr(payload, -12, 4) = x'{struct.pack('<i', self.count).hex()}' AND kind = 0"
        self.await_row(condition)
        self.last_writes[writer] = ask(self.rig, f"SELECT hex(writer) || seq FROM samples WHERE {condition}",
                                       min(self.stores))
        return color, self.count, writer.child.pid

    def dispose(self):
        color = self.random.choice(COLORS)
        newest = max(ask(self.rig, "SELECT max(source_time) FROM samples", name) or 0 for name in FILES)
        self.start_writer("--dispose", json.dumps({"color": color}), "--linger", 60)
        self.writers[-1].child.stdin.close()
        self.await_row(f"kind & 1 AND source_time > {newest}")
        self.end(self.writers.pop())
        self.latest.pop(color, None)
        return color

    def end_writer(self):
        if self.writers:
            writer = self.writers.pop(self.random.randrange(len(self.writers)))
            self.end(writer)
            return writer.child.pid

    def start_reader(self):
        if len(self.readers) == 4:
            self.end(self.readers.pop(self.random.randrange(4)))
        self.readers.append(self.start("sub", "Square", "--type", "ShapeType", "--qos", PERSISTENT, "--json"))
        return self.readers[-1].child.pid

    def freeze_or_thaw(self):
        if self.readers:
            child, number = self.random.choice(self.readers).child, self.random.choice((signal.SIGSTOP, signal.SIGCONT))
            child.send_signal(number)
            return child.pid, number.name

    def step(self):
        action = self.random.choice(4 * [self.write] + 2 * [self.end_writer, self.freeze_or_thaw] + [
            self.dispose, self.start_reader, self.start_stores, self.end_store])
        self.steps.append((action.__name__, action(), *self.stores))

    def check(self):
        self.start_stores()
        self.start_reader()
        self.steps.append("check")
        for reader in self.readers:
            reader.child.send_signal(signal.SIGCONT)
        for reader in self.readers:
            wait_for(lambda: view(reader) == self.latest, f"{self.latest} at {reader.child.pid}")

    def describe(self):
        print(*self.steps, sep="\n")
        for process in (*self.stores.values(), *self.writers, *self.readers):
            print(process.child.pid, process.child.poll(), *process.argv[1:], "\n" + process.err + process.out)


def view(reader):
    values = {}
    for line in reader.lines():
        if line["state"] == "alive":
            values[line["data"]["color"]] = line["data"]["x"]
        elif line["state"] == "disposed":
            values.pop(line["data"]["color"], None)
    return values


def play(world):
    world.start_reader()
    for _ in range(2):
        for _ in range(STEPS // 2):
            world.step()
        world.check()
    while world.writers:
        world.end_writer()
    world.check()
    # The last reader has had only the stores. Serving it again changes nothing.
    last = world.readers[-1]
    world.end_store()
    world.check()
    world.rig.run("sub", "Other", "--timeout", 1.5)
    values = [line["data"]["x"] for line in last.lines() if line["state"] == "alive"]
    equal(len(values), len(set(values)))
    world.check()


def seeded(seed):
    def test(rig):
        world = World(rig, seed)
        try:
            play(world)
        except AssertionError:
            world.describe()
            raise
    test.__name__ = f"test_seed_{seed}"
    return test


if __name__ == "__main__":
    FIRST, LAST = map(int, os.environ.get("STORE_SEEDS", "1-4").split("-"))
    main({test.__name__: test for test in map(seeded, range(FIRST, LAST + 1))})
