# SPDX-License-Identifier: Apache-2.0
"""Frozen peers, failing multicast, names that move, NAT, cleaned directories and small containers."""

import functools
import json
import os
import shutil
import time
from pathlib import Path

import checks
from lib.network import Network
from lib.runner import case, equal, eventually, expect
from lib.world import Paths, World

LAN = {"a": "192.168.1.1/24", "b": "192.168.1.2/24"}
SHORT_LEASE = ["-s", "lease=3s", "-s", "announce.period=500ms"]
LEASES = {"apus": 3, "cyclone": 10, "fastdds": 20}  # seconds
UNICAST = ["-s", "multicast=off"]


def feed_words(x, topic="Square"):
    return ["pub", topic, "--rate", "20", "--count", "5000",
            json.dumps({"color": "RED", "x": x, "y": 0, "shapesize": 1})]


def with_mounts(world, mounts, *words):
    """Starts apus with files or directories of its own. mounts: {target: source}."""
    script = "".join(f"mount --bind '{source}' {target} && " for target, source in mounts.items()) + 'exec "$@"'
    return world.start(["unshare", "--mount", "sh", "-c", script, "sh", Paths.program("apus"), *words], "apus")


def await_x(sub, x, what):
    seen = len(sub.samples())
    expect(eventually(lambda: any(s.x == x for s in sub.samples()[seen:]), 40), what)


def shared(world):
    return ["-s", "shm=auto", "-s", f"shm.directory={world.directory}/run",
            "-s", f"stats.directory={world.directory}/stats"]


@case("trouble/frozen-owner-on-shared-memory")
def frozen_owner():
    """The standby takes over, and the owner comes back. A reader that has expired comes back too."""
    with World() as world:
        options = SHORT_LEASE + shared(world)
        sub = world.sub("apus", "Square", count=0, exclusive=True, timeout=120, extra=options)
        owner = world.apus(*feed_words(9), "--qos", "ownership=exclusive,strength=9", *options)
        await_x(sub, 9, "no sample of the owner")
        world.apus(*feed_words(1), "--qos", "ownership=exclusive,strength=1", *options)
        owner.pause()
        await_x(sub, 1, "the standby has not taken over")
        owner.resume()
        await_x(sub, 9, "the owner has not come back")
        sub.process.pause()
        time.sleep(4)  # the lease runs out
        goal = len(sub.samples()) + 100  # more than can wait in the old ring
        sub.process.resume()
        expect(eventually(lambda: len(sub.samples()) > goal, 40), "the reader has not come back")
        expect("not through shared memory" not in sub.process.errors, sub.process.errors)


def outage_is_counted(writer):
    """Both sides expire each other and meet again. The reader counts what was written in between."""
    with Network() as net:
        net.link("lan", LAN)
        stats = os.path.join(net.directory, "sub.stats")
        sub = net.sub("apus", "Square", count=0, timeout=150, extra=[*SHORT_LEASE, "-s", "stats.file=" + stats])
        net.pub(writer, "Square", count=3000, rate=20, matched=1, keep_all=True, timeout=150,
                extra=SHORT_LEASE if writer == "apus" else [])
        sub.wait_sample()

        def counters():
            return next(event["counters"] for event in net.apus("stats", stats, "--json", host="b").wait(20)
                        if event.get("kind") == "reader" and event.get("topic") == "Square")

        for host in LAN:
            net.deafen(host, "lan")
        time.sleep(LEASES[writer] + 3)
        goal = len(sub.samples()) + 20
        for host in LAN:
            net.on(host, "nft", "delete", "table", "inet", "apus")
        expect(eventually(lambda: len(sub.samples()) > goal, 60), "the writer has not come back")
        xs = [s.x for s in sub.samples() if s.x]
        missed = xs[-1] - xs[0] + 1 - len(xs)
        equal(xs, sorted(set(xs)), "samples")
        expect(missed > 0, "the outage has cost no sample")
        expect(eventually(lambda: counters()["status.lost"] == missed, 20),
               f"{missed} samples are missing, and {counters()['status.lost']} count as lost")


for _writer in LEASES:
    case(f"trouble/outage-is-counted-{_writer}", extended=True)(functools.partial(outage_is_counted, _writer))


@case("trouble/saved-defaults")
def saved_defaults():
    """A saved listing sets nothing, so a reliable stream loses nothing to a stopped reader."""
    with World() as world:
        saved = Path(world.directory, "saved.conf")
        world.start(["sh", "-c", '"$0" config > "$1"', Paths.program("apus"), str(saved)], "apus config").wait()
        before, after = world.apus("config", "--json").wait(), world.apus("config", "--json", "--config", saved).wait()
        equal([row for row in after if not row["undeclared"]], [row for row in before if not row["undeclared"]],
              "values and origins")
        sub = world.sub("apus", "Square", count=3000)
        world.pub("apus", "Square", count=3000, rate=2000, matched=1, keep_all=True, extra=["--config", saved])
        sub.wait_sample()
        sub.process.pause()
        time.sleep(4.5)  # longer than demote.after
        sub.process.resume()
        equal([s.x for s in sub.finish()], list(range(1, 3001)), "samples")


@case("trouble/never-block", extended=True)
def never_block():
    """A stopped `apus sub` and `apus record` hold up neither the writer nor a reader of another vendor."""
    with World() as world:
        options = ["--never-block", "-s", "lease=1h"]
        capture = world.capture()
        slow = world.sub("apus", "Square", count=0, extra=options)
        recorder = world.apus("record", "-o", Path(world.directory, "r.mcap"), "Square", *options)
        sub = world.sub("cyclone", "Square", count=3000)
        pub = world.pub("apus", "Square", count=3000, rate=600, matched=3, keep_all=True)  # outlasts demote.after
        slow.wait_sample()
        slow.process.pause()
        recorder.pause()
        equal([s.x for s in sub.finish()], list(range(1, 3001)), "samples")
        pub.finish()
        checks.traffic_is_clean(world, capture)


def multicast_stops(reader, deaf):
    with Network() as net:
        net.link("lan", LAN)
        net.await_carrier("b", "lan")
        sub = net.sub(reader, "Square", count=130, reliable=False, extra=SHORT_LEASE if reader == "apus" else ())
        net.apus(*feed_words(1), *SHORT_LEASE)
        sub.wait_sample()
        for host in deaf:
            net.drop_multicast(host)
        expect(len(sub.finish()) >= 130, "the stream has ended")


for _reader, _deaf in (("apus", "ab"), ("apus", "a"), ("cyclone", "ab"), ("fastdds", "ab")):
    case(f"trouble/multicast-stops-{_reader}-{_deaf}", extended=_reader != "apus")(
        lambda r=_reader, d=_deaf: multicast_stops(r, d))


@case("trouble/multicast-stops-towards-a-writer")
def writer_is_deaf():
    """A best-effort reader sends nothing else that would renew its lease at Cyclone DDS."""
    with Network() as net:
        net.link("lan", LAN)
        net.await_carrier("a", "lan")
        sub = net.sub("apus", "Square", count=130, reliable=False, extra=SHORT_LEASE)
        net.pub("cyclone", "Square", count=5000, rate=20, reliable=False)
        sub.wait_sample()
        net.drop_multicast("a")
        equal(len(sub.finish()), 130, "samples")


@case("trouble/name-moves")
def name_moves():
    """The subscriber is at the last of the name's new addresses."""
    with Network() as net:
        net.link("lan", LAN)
        net.link("second", {"a": "192.168.2.1/24", "c": "192.168.2.9/24"})
        mounts = {f"/etc/{name}": Path(net.directory, name) for name in ("hosts", "nsswitch.conf")}
        mounts["/etc/hosts"].write_text("192.168.1.2 station\n")
        mounts["/etc/nsswitch.conf"].write_text("hosts: files\n")
        net.environment = {**os.environ, "RESOLV_MULTI": "on"}
        with_mounts(net, mounts, *feed_words(1), *UNICAST, "-s", "peers=station")
        net.sub("apus", "Square", extra=UNICAST).finish()
        mounts["/etc/hosts"].write_text("192.168.2.2 station\n192.168.2.9 station\n")
        net.sub("apus", "Square", host="c", extra=UNICAST).finish()


@case("trouble/index-beyond-peers")
def index_beyond_peers():
    with World() as world:
        world.apus("ls", "--wait", "0.1", *UNICAST, "-s", "peers=127.0.0.1",
                   "-s", "participant.index=10").wait_error("above peers.max_index (9)")


@case("trouble/behind-nat")
def behind_nat():
    """Samples pass both ways through a NAT with random ports, also after it has lost its table."""
    with Network() as net:
        net.link("inside", {"a": "10.0.0.2/24", "r": "10.0.0.1/24"})
        net.link("outside", {"r": "198.51.100.1/24", "b": "198.51.100.2/24"})
        net.router("r", {"a": "10.0.0.1", "b": "198.51.100.1"})
        net.masquerade("r", "outside")
        capture = net.record("b", "outside")
        server = UNICAST + ["-s", "lease=8s", "-s", "announce.period=500ms"]
        client = server + ["-s", "peers=198.51.100.2"]
        net.apus(*feed_words(1, "Up"), *client)
        net.apus(*feed_words(1, "Down"), *server, host="b")
        subs = [net.sub("apus", topic, host=host, count=0, timeout=120, reliable=reliable, extra=options)
                for topic, host, reliable, options in
                (("Up", "b", True, server), ("Down", "a", True, client), ("Down", "a", False, client))]
        for sub in subs:
            await_x(sub, 1, "no sample")
        net.ip("r", "addr flush dev outside", "addr add 198.51.100.7/24 dev outside")
        goals = [len(sub.samples()) + 20 for sub in subs]
        expect(eventually(lambda: all(len(s.samples()) > n for s, n in zip(subs, goals)), 40),
               "no samples from the new address")
        checks.traffic_is_clean(net, capture)


@case("trouble/cleaned-directories")
def cleaned_directories():
    """Sockets come back with their directories, and the next participant removes a dead one's for shared memory."""
    with World() as world:
        folders = [Path(world.directory, name) for name in ("run", "stats")]
        pub = world.apus(*feed_words(1), *shared(world))
        world.sub("apus", "Square", extra=shared(world)).finish()
        for folder in folders:
            expect(all(path.stat().st_mode & 0o1000 for path in folder.iterdir()), "no sticky bit")
            shutil.rmtree(folder)
        sub = world.sub("apus", "Square", extra=shared(world))
        sub.finish()
        expect("not through shared memory" not in sub.process.errors, sub.process.errors)
        equal([len(list(folder.iterdir())) for folder in folders], [1, 1], "sockets")
        pub.kill()
        world.apus("ls", "--wait", "0.1", *shared(world)).wait(30)
        equal([len(list(folder.iterdir())) for folder in folders], [0, 1], "sockets of a dead process")


@case("trouble/budget-of-a-container")
def container():
    """Files stand in for the control group. A durable history grows until the budget stops it."""
    with World() as world:
        group = Path(world.directory, "group")
        (group / "memory").mkdir(parents=True)
        for name in ("memory.max", "memory/memory.limit_in_bytes"):
            (group / name).write_text(str(8 << 20))
        pub = with_mounts(world, {"/sys/fs/cgroup": group}, "pub", "Square", "--count", "1000000", "--qos",
                          "durability=transient_local,history=keep_all", feed_words(1)[-1])
        pub.wait_error("memory.budget_mib (4)")
