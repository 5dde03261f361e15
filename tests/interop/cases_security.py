# SPDX-License-Identifier: Apache-2.0
"""DDS Security between Apus and each peer, and between Apus programs.

The subject decides who begins the handshake, so an exchange runs with the enclaves both ways round.
"""

import functools
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import cases_dpdk
import cases_feeds
import cases_large
import cases_worker
from lib import capture
from lib.network import Network
from lib.runner import Skip, case, equal, eventually, expect
from lib.world import Paths, World

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts" / "lib"))
import enclaves  # noqa: E402

ORIGIN = "_WITH_ORIGIN_AUTHENTICATION"
KINDS = {
    "sros2": enclaves.SROS2,
    "sign": ("SIGN",) * 5,
    "encrypt-origin": ("ENCRYPT" + ORIGIN,) * 4 + ("NONE",),
    "sign-origin": ("SIGN" + ORIGIN,) * 4 + ("NONE",),
    "messages": enclaves.MESSAGES,
    "payloads": ("NONE", "NONE", "NONE", "NONE", "ENCRYPT"),
    "authentication": ("NONE",) * 5,
}
PATIENCE = 60
SIZES = "64,65,5000,100001"


class Keystore:
    def __init__(self, world, kind="sros2", *options, name="keys"):
        if not os.path.exists(os.path.join(Paths.build, "control", "security", "libapus-security.so")):
            raise Skip("built without DDS Security")
        self.world, self.path = world, Path(world.directory, name)
        self.keys("create", "a", "b", *options)
        self.edit("governance.xml", **enclaves.governance(KINDS[kind]))

    def keys(self, action, *words):
        done = subprocess.run([Paths.program("apus"), "keys", action, self.path, *words], capture_output=True,
                              text=True, timeout=60)
        equal((done.returncode, done.stderr), (0, ""), "apus keys")
        return done.stdout

    def edit(self, file, **values):
        enclaves.set_elements(self.path / "enclaves" / file, values)
        self.keys("sign", *file.split("/")[:-1])

    def use(self, name):
        """Returns the world, in which programs of any vendor now start with this enclave."""
        self.world.environment = os.environ | enclaves.environment(self.path, name)
        return self.world


def shapes(store, writer, reader, names="ab", pub=(), sub=()):
    """Twenty samples and a disposal."""
    taker = store.use(names[0]).sub(reader, "HiddenSquare", count=0, timeout=2 * PATIENCE, extra=sub)
    giver = store.use(names[1]).pub(writer, "HiddenSquare", count=20, colors=("SECRETRED",), matched=1, keep_all=True,
                                    dispose="SECRETRED", linger=PATIENCE, timeout=PATIENCE,
                                    extra=pub)
    taker.wait_states({"SECRETRED": "disposed"}, PATIENCE)
    equal([s.x for s in taker.stop_at(20) if s.valid], list(range(1, 21)), f"{writer} to {reader}")
    giver.process.stop()


def blobs(store, writer, reader, names, sizes):
    taker = cases_large.start(store.use(names[0]), reader, "sub", "b", sizes)
    giver = cases_large.start(store.use(names[1]), writer, "pub", "a", sizes, "--linger", PATIENCE)
    await_blobs(taker, giver, sizes)


def await_blobs(taker, giver, sizes):
    last = cases_large.expand(sizes)[-1]
    taker.wait_event(lambda event: event.get("bytes") == last, "the last large sample", PATIENCE)
    cases_large.exact(taker.events, sizes)
    taker.kill()
    giver.kill()


def has_fastdds_3_1():
    return b"libfastdds.so.3.1" in Path(cases_large.program("fastdds")).read_bytes()


def exchange(peer, kind, *options, loss=0):
    # Fast DDS 2.9.1 signs a payload before it pads it.
    sizes = "64,5000,100000" if (peer, kind) == ("fastdds", "sign") else SIZES
    with World(two_hosts=True, loss=loss) as world:
        store = Keystore(world, kind, *options)
        path = world.capture() if kind == "sros2" and not options and not loss else None
        for writer, reader in dict.fromkeys([("apus", peer), (peer, "apus")]):
            shapes(store, writer, reader)
            # Fast DDS 3.1 cannot send fragments in encrypted messages, not even to itself.
            is_small = (writer, kind) == ("fastdds", "messages") and has_fastdds_3_1()
            blobs(store, writer, reader, "ba", "64,65,5000" if is_small else sizes)
        if path:
            world.stop_captures()
            expect(capture.check_ours(path) > 0, "the capture holds no message from Apus")
            equal(re.findall(b"SECRETRED|HiddenSquare", Path(path).read_bytes()), [], "readable on the wire")


for _peer in ("apus", "cyclone", "fastdds"):
    for _kind in KINDS:
        case(f"security/{_peer}/{_kind}", extended=_kind != "sros2")(functools.partial(exchange, _peer, _kind))
    case(f"security/{_peer}/rsa", extended=True)(functools.partial(exchange, _peer, "sros2", "--rsa"))
case("security/apus/loss", extended=True)(functools.partial(exchange, "apus", "sros2", loss=5))


def transport_of(world, name):
    """The settings of host a."""
    if name == "dpdk":
        return cases_dpdk.settings("af_packet")
    if name == "worker":
        return list(cases_worker.Behind(world).extra[1::2])
    return ["transport=" + name]


def transport(name):
    """Host a has the transport. It writes and reads a multicast feed with a filtered reader, and fragments."""
    with (cases_dpdk.world_of() if name == "dpdk" else World(two_hosts=True)) as world:
        store, path = Keystore(world, "encrypt-origin" if name == "socket" else "sros2"), world.capture(host="b")
        own = {"a": cases_feeds.options("multicast=on", *transport_of(world, name)),
               "b": cases_feeds.options("multicast=on", "shm=off")}
        for sender, receiver in ("ab", "ba"):
            topic = "Secret" + sender
            takers = [(first, store.use(host).sub("apus", topic, host, count=0, timeout=PATIENCE, filter=text,
                                                  extra=own[host]))
                      for host, first, text in ((receiver, 1, None), ("b", 1, None), ("b", 1501, "x > 1500"))]
            giver = store.use(sender).pub("apus", topic, sender, count=2000, rate=4000, colors=("SECRETRED",),
                                          matched=3, keep_all=True, extra=own[sender])
            for first, taker in takers:
                equal([s.x for s in taker.stop_at(2000) if s.valid], list(range(first, 2001)), "samples")
            giver.process.stop()
            taker = cases_large.start(store.use(receiver), "apus", "sub", receiver, SIZES, *own[receiver])
            giver = cases_large.start(store.use(sender), "apus", "pub", sender, SIZES, "--linger", PATIENCE,
                                      *own[sender])
            await_blobs(taker, giver, SIZES)
        world.stop_captures()
        for source in ("10.77.0.1", "10.77.0.2"):
            expect(cases_feeds.count_packets(path, f"ip.src == {source} && ip.dst == 239.255.64.0/18") > 20,
                   f"{source} has not used multicast")
        equal(cases_feeds.count_packets(path, "_ws.malformed"), 0, "malformed packets")
        equal(re.findall(b"SECRETRED|Secret[ab]", Path(path).read_bytes()), [], "readable on the wire")


for _name in ("socket", "io_uring", "dpdk", "worker"):
    case("security/transport-" + _name, extended=_name != "socket")(functools.partial(transport, _name))


@case("security/multicast-does-not-reach", extended=True)
def unreached():
    with Network() as net:
        cases_feeds.two_networks(net)
        cases_feeds.drop(net, "ip daddr 239.255.64.0/18")
        feed = cases_feeds.Feed(Keystore(net, "encrypt-origin").use("a"), ["multicast=on"], 2)
        feed.flow(200)
        feed.expect_whole()


def two_networks(transport, kind, multicast):
    """A best-effort stream loses nothing while one network works, and a peer can join over either."""
    with cases_feeds.Desk(transport) as net:
        own, path = net.wire(), net.record("s", "bluea")
        settings = ["send.paths=2", "receive.path_skew=1s", "multicast=" + multicast]
        feed = cases_feeds.Feed(Keystore(net, kind).use("a"), settings, 1 + (multicast == "on"), own=own)
        feed.flow(100)
        feed.await_top("path 1 ok.*\npath 2 ok")
        first = feed.numbers()[-1]
        net.lose_from_a(red=20)
        feed.flow(200)
        for dead in cases_feeds.NETWORKS:
            net.lose_from_a(**{dead: 100})
            if "af_" in transport:  # a port has one process
                feed.flow(200)
            else:
                await_more(net.sub("apus", "Feed", count=0, timeout=PATIENCE,
                                   extra=cases_feeds.options(*settings, *own["b"])))
            net.lose_from_a()
            feed.await_top("path 1 ok.*\npath 2 ok")
            feed.flow(100)
        feed.expect_whole(first)
        net.stop_captures()
        equal(cases_feeds.count_packets(path, "_ws.malformed"), 0, "malformed packets")
        expect(b"\0\0RED\0" not in Path(path).read_bytes(), "readable on the wire")


for _row in (("socket", "sros2", "discovery"), ("io_uring", "encrypt-origin", "on"), ("socket", "payloads", "on"),
             ("af_packet", "sros2", "discovery"), ("worker-af_packet", "messages", "on")):
    case(f"security/two-networks-{_row[0]}-{_row[1]}", extended=_row[:2] != ("socket", "sros2"))(
        functools.partial(two_networks, *_row))


def reads_two_networks(peer):
    with Network() as net:
        cases_feeds.two_networks(net)
        store = Keystore(net)
        feed = cases_feeds.Feed(store.use("a"), ["multicast=on", "send.paths=2"], 2, True)
        for sub in [store.use("b").sub(peer, "Feed", count=500, linger=0, timeout=PATIENCE) for _ in range(2)]:
            sub.finish()
        feed.expect_whole()


for _peer in ("cyclone", "fastdds"):
    case(f"security/{_peer}/reads-two-networks", extended=True)(functools.partial(reads_two_networks, _peer))


def stream(world, *words):
    return world.apus("pub", "Square", "--rate", 20, "--count", 100000, "--increment", "x",
                      '{"color":"RED","x":0,"y":0,"shapesize":1}', *words)


def await_more(taker):
    count = len(taker.samples())
    expect(eventually(lambda: len(taker.samples()) > count + 5, PATIENCE), "no samples: " + taker.process.errors)


@case("security/strangers-on-one-host")
def strangers():
    """Shared memory is no way round, and each side names the cause."""
    with World() as world:
        plain = world.sub("apus", "Square", count=0, timeout=200)
        store = Keystore(world)
        foreign = Keystore(world, name="foreign").use("a").sub("apus", "Square", count=0, timeout=200)
        unequal = Keystore(world, "messages", name="unequal").use("a").sub("apus", "Square", count=0, timeout=200)
        giver = stream(store.use("b"))
        await_more(store.use("a").sub("apus", "Square", count=0, timeout=200))
        giver.wait_error("does not use DDS Security")
        unequal.process.wait_error("rtps_protection_kind SIGN, and ours has ENCRYPT")
        plain.process.wait_error("requires DDS Security")
        expect(eventually(lambda: "does not vouch" in giver.errors + foreign.process.errors, PATIENCE), giver.errors)
        equal(plain.samples() + foreign.samples() + unequal.samples(), [], "samples of strangers")

        for text in ("same governance.p7s", "security.enclave"):
            findings = []
            for seconds in (1, 4, 16):
                if text not in str(findings):
                    findings = world.apus("doctor", "--json", "--wait", seconds).wait(PATIENCE + seconds, None)
            expect(text in str(findings), str([f for f in findings if f.get("area") in ("security", "peer")]))
            world.environment = None


@case("security/refusals")
def refusals():
    with World() as world:
        store = Keystore(world, "sros2", "--subscribe", "Square", "--publish", "a<&>b", "--days", "3")
        equal((store.path / "enclaves/a/key.pem").stat().st_mode & 0o777, 0o600, "mode of the key")
        expect(re.search("[23] days  enclaves/a/permissions.p7s", store.keys("list")), "the list lacks a grant")
        for process, text in ((stream(store.use("a")), 'CN=/a may not publish "Square"'),
                              (stream(store.use("absent")), "no folder"),
                              (stream(world, "-s", f"security.enclave={store.path}"), "cannot read identity_ca")):
            process.wait(30, 3)
            process.wait_error(text)
        recording = Path(world.directory, "secret.mcap")
        store.use("a").apus("record", "-o", recording, "Square").wait_error("expires on")
        expect(eventually(recording.exists, PATIENCE), "no recording")
        equal(recording.stat().st_mode & 0o777, 0o600, "mode of the recording")
        old = Path(world.directory, "old.mcap")
        old.touch(0o644)
        os.chown(old, Paths.user, Paths.user)
        store.use("a").apus("record", "--force", "-o", old, "Square")
        expect(eventually(lambda: old.stat().st_mode & 0o777 == 0o600, PATIENCE), "an overwritten file is not private")
        old = Path(world.directory, "old.db")
        shutil.copy(Path(__file__).parents[1] / "store/data/store-4.db", old)
        old.chmod(0o644)
        os.chown(old, Paths.user, Paths.user)
        store.use("a").apus("store", "--db", old).wait_error("expires on")
        equal({path.stat().st_mode & 0o777 for path in old.parent.glob("old.db*")}, {0o600}, "modes of a reused store")

        signed = store.path / "enclaves/a/permissions.p7s"
        before, text = signed.read_bytes(), signed.with_suffix(".xml").read_text()
        for damaged, reason in ((b"", "line 1"), (text.replace("</topics>", "").encode(), "mismatched tag"),
                                (text.encode("utf-16"), "UTF-8")):
            signed.with_suffix(".xml").write_bytes(damaged)
            process = world.apus("keys", "sign", store.path, "a")
            process.wait(30, 3)
            process.wait_error(reason)
            equal(signed.read_bytes(), before, "the signed permissions")


@case("security/every-command")
def every_command():
    """No command runs in clear if the setting or ROS's variables name an enclave that does not exist."""
    with World() as world:
        store, folder = Keystore(world), Path(world.directory)
        taker = store.use("a").apus("record", "-o", folder / "in.mcap", "--count", 1, "Square")
        giver = stream(store.use("b"))
        taker.wait(PATIENCE)
        giver.stop()
        commands = [("pub", "Square"), ("sub", "Square"), ("ls",), ("doctor",), ("perf", "pong"),
                    ("record", "--force", "-o", folder / "out.mcap", "Square"), ("replay", folder / "in.mcap"),
                    ("store", "--db", folder / "out.db"), ("call", "--ros", "/add")]
        for by_variables in (True, False):
            world.environment = store.use("absent").environment if by_variables else None
            setting = () if by_variables else ("-s", f"security.enclave={store.path}/absent")
            for words in commands:
                process = world.apus(*words, *setting)
                process.wait(30, 3)
                process.wait_error("enclave")


def outage(names):
    """Only the subscriber sees a lease end."""
    with World(two_hosts=True) as world:
        store = Keystore(world)
        taker = store.use(names[0]).sub("apus", "Square", count=0, timeout=200, extra=("-s", "lease=300s"))
        giver = stream(store.use(names[1]), "-s", "lease=1s", "-s", "announce.period=200ms")
        await_more(taker)
        giver.pause()
        taker.wait_states({"RED": "no_writers"}, PATIENCE)
        giver.resume()
        await_more(taker)


for _names in ("ab", "ba"):
    case("security/one-sided-outage-" + _names, extended=True)(functools.partial(outage, _names))


@case("security/expiry-renewal-revocation", extended=True)
def expiry():
    with World(two_hosts=True) as world:
        store = Keystore(world)
        taker = store.use("a").sub("apus", "Square", count=0, timeout=200)
        giver = stream(store.use("b"))
        await_more(taker)

        def shorten():
            store.edit("b/permissions.xml", not_after=time.strftime("%FT%T", time.gmtime(time.time() + 3)))
            return eventually(lambda: "permissions.p7s of CN=/b expired on" in giver.errors, 6)

        expect(eventually(shorten, PATIENCE), giver.errors)
        store.keys("renew", "b")
        await_more(taker)
        store.keys("revoke", "b")
        taker.process.wait_error("certificate revoked")
        expect(eventually(lambda: taker.samples()[-1].state == "no_writers", PATIENCE), "the writer stays")


@case("security/revocation-keeps-the-others", extended=True)
def revocation():
    """The writer replaces its keys, unless Cyclone DDS holds them. The readers that remain miss nothing."""
    for peer in ("apus", "cyclone"):
        with World(two_hosts=True) as world:
            store = Keystore(world, "encrypt-origin")
            store.keys("create", "c")
            revoked = store.use("c").sub("apus", "Square", count=0, timeout=200)
            taker = store.use("a").sub(peer, "Square", count=100000, timeout=200)
            giver = stream(store.use("b"), "--qos", "history=keep_all", "--wait-matched", 2, "-s", "worker.count=2")
            await_more(revoked)
            store.keys("revoke", "c")
            giver.wait_error("certificate revoked")
            if peer != "apus":
                giver.wait_error("cannot be replaced")
            for _ in range(5):
                await_more(taker)
            numbers = [sample.x for sample in taker.samples()]
            equal(numbers, list(range(numbers[0], numbers[0] + len(numbers))), "samples")
