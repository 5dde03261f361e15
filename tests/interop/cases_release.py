# SPDX-License-Identifier: Apache-2.0
"""Apus with its last release as a peer, with default settings. The cases build that release from the history."""

import base64
import functools
import json
import os
import random
import subprocess

import checks
import cases_fastdds_3 as recorded
import cases_large
from lib.runner import Skip, case, equal, expect
from lib.world import Paths, World

RELEASE = "0.8"
RELIABLE = "reliability=reliable"
LATCHED = RELIABLE + ",durability=transient_local"
SHAPES = [{"color": color, "x": x, "y": 0, "shapesize": 30} for x in range(1, 4) for color in ("RED", "BLUE")]
ENDS = ("--dispose", '{"color":"RED"}', "--unregister", '{"color":"BLUE"}')
FILTER = ("--filter", "x > %0", "--param", 1)


def alive(samples):
    return [("alive", sample) for sample in samples]


def changes(lines):
    return [(line["state"], line["data"]) for line in lines]


def blob(size):
    return {"kid": 1, "data": base64.b64encode(random.Random(size).randbytes(size)).decode()}


def typed(name):
    return "--idl", recorded.path_of("types.idl"), "--type", name


def build_release():
    """Returns its build directory. The first case that asks builds it, in half a minute."""
    done = subprocess.run([os.path.join(Paths.source, "scripts", "lib", "release")], capture_output=True, text=True)
    if done.returncode == 77:
        raise Skip(done.stderr.strip())
    expect(done.returncode == 0, f"release {RELEASE} does not build: {done.stderr[-1000:]}")
    return done.stdout.strip()


class Side:
    """The apus command of one version on one host."""

    def __init__(self, world, program, host, *settings):
        self.world, self.program, self.host = world, program, host
        self.settings = [word for setting in settings for word in ("--set", setting)]

    def start(self, *words, stdin=False):
        environment = {name: value for name, value in os.environ.items() if name != "APUS_SHM"}
        return self.world.start([self.program, *map(str, words), *self.settings], f"{self.program} {words[0]}",
                                self.host, stdin, environment)

    def sub(self, topic, count, *words, qos=RELIABLE):
        return self.start("sub", topic, "--json", "--count", count, "--timeout", 30, "--qos", qos, *words)

    def pub(self, topic, samples, *words, qos=RELIABLE):
        """It stays until its input is closed, unless it has a --count."""
        process = self.start("pub", topic, "--qos", qos, *words, stdin=True)
        for sample in samples:
            process.write_line(json.dumps(sample))
        return process


def keyed(writer, reader):
    """One reader has a filter, and one takes its type from the writer."""
    subs = [reader.sub("Square", 8), reader.sub("Square", 6, *FILTER)]
    pub = writer.pub("Square", SHAPES, "--count", 6, "--wait-matched", 2, *ENDS, qos=RELIABLE + ",autodispose=off")
    ends = [("disposed", {"color": "RED"}), ("no_writers", {"color": "BLUE"})]
    equal(changes(subs[0].wait(40)), alive(SHAPES) + ends, "changes")
    equal(changes(subs[1].wait(40)), alive(SHAPES[2:]) + ends, "filtered changes")
    pub.wait(40)


def fragments(writer, reader):
    blobs = [blob(size) for size in (1, 1321, 1333, 20001, 63999, 200002)]
    sub = reader.sub("Blobs", len(blobs), "--type", "Blob")
    pub = writer.pub("Blobs", blobs, "--type", "Blob", "--count", len(blobs), "--wait-matched", 1)
    equal(changes(sub.wait(40)), alive(blobs), "blobs")
    pub.wait(40)


def late_joiner(writer, reader):
    early = reader.sub("Circle", 6, qos=LATCHED)
    writer.pub("Circle", SHAPES, "--wait-matched", 1, qos=LATCHED + ",history=keep_last:3")
    early.wait(40)
    equal(sorted(changes(reader.sub("Circle", 6, qos=LATCHED).wait(40)), key=str), sorted(alive(SHAPES), key=str),
          "history")


def own_types(writer, reader):
    """The reader has no IDL."""
    for name, keys in recorded.KEYS.items():
        sub = reader.sub(name, 5)
        pub = writer.pub(name, recorded.samples_of(name), *typed(name), "--count", 3, "--wait-matched", 1,
                         "--dispose", json.dumps(keys[1]), "--unregister", json.dumps(keys[2]),
                         qos=RELIABLE + "," + recorded.writer_qos(name))
        recorded.check_read(sub.wait(40), name)
        pub.wait(40)


def live(old_writes, two_hosts, shares_memory):
    program = os.path.join(build_release(), "tools", "apus")
    with World(two_hosts=two_hosts) as world:
        traffic = world.capture()
        directory = "shm.directory=" + os.path.join(world.directory, "shm")
        old = Side(world, program, "a", directory, *["shm=on"] * shares_memory)
        new = Side(world, Paths.program("apus"), "b", directory)
        for scenario in (keyed, fragments, late_joiner, own_types):
            scenario(*((old, new) if old_writes else (new, old)))
        checks.traffic_is_clean(world, traffic)


def stream(old_writes, sizes, depth, loss):
    """A writer at full speed, on a wire that also doubles and reorders packets if it loses any. Every byte arrives."""
    builds = (build_release(), Paths.build)
    with World(two_hosts=True, loss=loss, faults=loss > 0) as world:
        def start(build, role, host):
            return world.start([os.path.join(build, "tests", "interop", "peers", "blob-apus"), role, "--topic", "Blobs",
                                "--interface", world.interface[host], "--sizes", sizes, "--depth", str(depth),
                                "--timeout", "90", "--linger", "90"], f"{build} {role}", host)

        sub, pub = start(builds[old_writes], "sub", "b"), start(builds[not old_writes], "pub", "a")
        for process in (sub, pub):
            done = process.wait_event(lambda event: event.get("event") == "done", "end", 110)
            expect(not done["timed_out"], f"{process.name}: {done}")
        cases_large.exact(sub.events, sizes)


PLACES = {"one-host": (False, False), "shm-on": (False, True), "two-hosts": (True, False)}
STREAMS = {"load": ("64x16000", 4096, 0), "load-loss-1": ("64x16000", 4096, 1),
           "mixed-loss-10": ("64x1000,0-70000:3500,1000000x3,64x1000", 64, 10)}
for way, is_old in (("from", True), ("to", False)):
    for function, variants in ((live, PLACES), (stream, STREAMS)):
        for variant, options in variants.items():
            case(f"release/live/{way}-{RELEASE}/{variant}", extended=True)(
                functools.partial(function, is_old, *options))
