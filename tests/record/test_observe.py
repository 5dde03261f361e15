#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apus stats and apus top without arguments, the Prometheus server, and apus perf. See rig.py for the usage."""

import json
import os
import re
import signal
import socket
import subprocess
import urllib.error
import urllib.request

from rig import HERE, RELIABLE, Skip, equal, main, shape, wait_for

NAME = 'a"b\\c\x1b[2J\né'


def start_pair(rig, topic="Square", readers=1):
    sub = rig.subscribe(topic, 999, "--type", "ShapeType", "--set", "participant.name=the\u009breader")
    pub = rig.start("pub", topic, "--qos", RELIABLE, "--wait-matched", readers).feed(shape("RED", 1))
    wait_for(sub.lines, "sample")
    return pub, sub


def scrape(rig):
    """Starts a server on a free port. Returns a function that gets a path from it."""
    server = rig.start("stats", "--listen", "127.0.0.1:0").says("/metrics\n")
    base = re.search(r"http://127.0.0.1:\d+", server.err).group()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    return server, lambda path: opener.open(base + path, timeout=30).read().decode()


def test_participants_are_found(rig):
    assert "no participant" in rig.run("stats").err
    rig.start("sub", "Hidden", "--set", "stats.socket=off", "--verbose").says("domain")
    pub, sub = start_pair(rig)
    rows = {row["kind"]: row for row in rig.run("stats", "--json").lines()}
    equal((rows["writer"]["pid"], rows["writer"]["process"]), (pub.child.pid, "apus"))
    equal(rows["writer"]["counters"]["writer.written"], 1)
    equal((rows["matched_reader"]["peer_pid"], rows["matched_writer"]["peer_pid"]), (sub.child.pid, pub.child.pid))
    top = rig.run("top", "--count", 1).out
    equal((top.count(f"apus[{pub.child.pid}]"), top.count(f"apus[{sub.child.pid}]"), top.count("apus[")), (2, 2, 4))
    assert rows["writer"]["guid"] not in top, top
    pub.wait()
    sub.kill()
    equal(rig.run("stats").out, "")
    equal(len(list((rig.dir / "stats").iterdir())), 1)  # it stays for the successor


def test_top_shows_a_rate(rig):
    rig.start("pub", "Square", json.dumps(shape("RED", 1)), "--rate", 200, "--count", 99999)
    wait_for(lambda: re.search(r"writer Square +0 +[1-9]", rig.run("top", "--count", 1, "--interval", 200).out), "rate")
    first, second = re.findall(r"writer Square +0 +(\S+)", rig.run("top", "--count", 2, "--interval", 200).out)
    assert first == "-" and second.isdigit(), (first, second)


def test_the_text_of_a_peer_stays_text(rig):
    name, escaped = "N\x1b[31m\x9b31m\n\u202eM", r"N\x1b[31m\xc2\x9b31m\x0a\xe2\x80\xaeM"
    text = "\x9b\u202e\u2066\u061c"
    rig.start("pub", "Square", "--type-name", name, "--qos", "durability=transient_local").feed(shape(text, 1))
    rig.start("sub", "Square").says(escaped)
    rig.start("sub", "Square", "--type", "Blob").says(escaped)
    wait_for(lambda: escaped in rig.run("ls").out, "the type in the listing")
    sub = rig.subscribe("Square", 1, "--type-name", name, qos="durability=transient_local," + RELIABLE)
    assert r'"\u009b\u202e\u2066\u061c"' in sub.wait().out
    assert not any(c in process.out + process.err for process in rig.processes for c in "\x1b" + text)


def test_sub_prints_all_that_it_has_acknowledged(rig):
    os.mkfifo(rig.dir / "pipe")
    into_pipe = ("sh", "-c", 'exec "$@" > pipe', "sh")
    sub = rig.start("sub", "Square", "--type", "ShapeType", "--qos", RELIABLE, prefix=into_pipe)
    with open(rig.dir / "pipe", "rb") as pipe:
        rig.publish("Square", [shape("RED", x) for x in range(1000)])
        sub.child.terminate()
        equal(pipe.read().count(b"alive"), 1000)
    sub.wait()


def test_top_shows_the_path_and_its_limit(rig):
    words = ("--qos", RELIABLE, "--set", "shm=off")
    sub = rig.start("sub", "Square", *words)
    rig.start("pub", "Square", json.dumps(shape("RED", 1)), "--rate", 50, "--count", 99999, *words,
              "--set", "demote.after=inf")
    figures = r"rtt [\d.]+ ms +[\d.]+ Mbit/s +loss [\d.]+ % +packets [1-9]\d+ B +limit: "
    wait_for(lambda: re.search(figures + "application", rig.run("top", "--count", 1).out), "figures")
    assert "# TYPE apus_match_rtt_us gauge" in rig.run("stats", "--prometheus").out
    sub.child.send_signal(signal.SIGSTOP)
    wait_for(lambda: re.search(figures + "reader", rig.run("top", "--count", 1).out), "a silent reader")
    sub.child.send_signal(signal.SIGCONT)


def test_top_shows_who_is_served_by_multicast(rig):
    def routes():
        return sorted(re.findall(r"(?:multicast )?packets", rig.run("top", "--count", 1).out))

    words = ("--qos", RELIABLE, "--set", "shm=off")
    for multicast in ("on", "on", "discovery"):
        rig.start("sub", "Square", *words, "--set", "multicast=" + multicast)
    rig.start("pub", "Square", json.dumps(shape("RED", 1)), "--rate", 50, "--count", 99999, *words,
              "--set", "multicast=on")
    wait_for(lambda: routes() == ["multicast packets", "multicast packets", "packets"], "two members")


def test_top_names_the_reader_that_holds_up_the_others(rig):
    def shows(*texts):
        top = rig.run("top", "--count", 1).out
        return all(text in top for text in texts)

    words = ("--qos", RELIABLE + ",max_samples=40", "--set", "shm=off", "--set", "lease=600s")
    subs = [rig.start("sub", "Square", *words) for _ in range(2)]
    rig.start("pub", "Square", json.dumps(shape("RED", 1)), "--rate", 100, "--count", 99999, *words,
              "--wait-matched", 2, "--timeout", 600)
    wait_for(lambda: all(sub.out for sub in subs), "samples")
    subs[0].child.send_signal(signal.SIGSTOP)
    wait_for(lambda: shows("limit: reader", "limit: another reader"), "the cause")
    subs[0].child.send_signal(signal.SIGCONT)


def test_top_blames_the_network_only_for_samples_that_did_not_arrive(rig):
    def top_after(counter):
        wait_for(lambda: any(row["counters"].get(counter) for row in rig.run("stats", "--json").lines()), counter)
        return rig.run("top", "--count", 1).out

    sample, words = json.dumps(shape("X" * 100, 1)), ("--type", "ShapeType", "--set", "shm=off")
    rig.start("sub", "Large", *words, "--qos", RELIABLE + ",max_sample_bytes=64")
    rig.start("pub", "Large", sample, *words, "--wait-matched", 1, "--linger", 999)
    assert "went missing" not in top_after("reader.lost.too_large")
    rig.start("sub", "Skipped", *words, "--qos", RELIABLE)
    rig.start("pub", "Skipped", sample, *words, "--qos", "history=keep_last:1", "--rate", 200, "--count", 99999,
              "--rate-limit", 2000)
    assert "went missing" in top_after("reader.lost.on_the_way")


def test_a_recorder_shows_its_traffic(rig):
    rig.start("record", "-o", "a.mcap")
    pub = rig.start("pub", "Square", "--qos", RELIABLE, "--wait-matched", 1).feed(shape("RED", 1))
    wait_for(lambda: [row for row in rig.run("stats", "--json").lines() if row["counters"].get("status.available")],
             "sample")
    rows = {row["kind"]: row for row in rig.run("stats", "--json").lines()}
    equal(rows["matched_writer"]["peer_pid"], pub.child.pid)


def test_a_stopped_process_is_named(rig):
    pub, sub = start_pair(rig)
    sub.child.send_signal(signal.SIGSTOP)
    stats = rig.run("stats", "--prometheus")
    assert f"apus[{sub.child.pid}]: stalled" in stats.err, stats.err
    assert f'apus_stats_stalled{{pid="{sub.child.pid}"' in stats.out and f'pid="{pub.child.pid}"' in stats.out


def test_stalled_participants_share_one_wait(rig):
    """One after another, these silent sockets would take longer than a test may."""
    pub, _ = start_pair(rig)
    silent = [socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) for _ in range(100)]
    for n, listener in enumerate(silent):
        listener.bind(str(rig.dir / f"stats/{os.getpid()}-{n}"))
        listener.listen()
    text = scrape(rig)[1]("/metrics")
    assert text.count("apus_stats_stalled{") >= 100 and f'pid="{pub.child.pid}"' in text
    types = dict(re.findall(r"^# TYPE (\w+) (\w+)$", text, re.M))
    equal(set(types), set(re.findall(r"^\w+", text, re.M)))
    equal([types["apus_" + name] for name in ("writer_written", "status_behind", "status_not_alive", "stats_stalled")],
          ["counter", "gauge", "gauge", "gauge"])


def test_the_packaged_services_are_found(rig):
    if subprocess.run(["unshare", "--mount", "mount", "--bind", rig.dir, "/run"], capture_output=True).returncode:
        raise Skip("cannot mount a file system")
    inside = ("unshare", "--mount", "sh", "-c",
              'mount --bind . /run && mkdir -pm700 $0 && mount -t tmpfs -o mode=700 none $0 && exec "$@"',
              f"/tmp/apus-stats-{os.geteuid()}")
    pids = set()
    for name, *words in (("store", "--db", "a.db", "--domain", rig.domain, "--set", "interfaces=lo"), ("worker",)):
        (rig.dir / f"apus-{name}").mkdir(0o700)
        config = HERE.parents[1] / f"scripts/packaging/debian/etc/{name}.conf"
        pids.add(rig.spawn(*inside, rig.apus, name, "--config", config, *words).child.pid)
    del rig.env["APUS_STATS_DIRECTORY"]
    wait_for(lambda: pids <= {row["pid"] for row in rig.run("stats", "--json", prefix=inside).lines()}, "services")


def test_names_stay_text(rig):
    start_pair(rig, NAME)
    assert NAME in [row.get("topic") for row in rig.run("stats", "--json").lines()]
    for words in (("stats",), ("top", "--count", 1), ("stats", "--prometheus")):
        out = rig.run(*words).out
        assert "x1b[2J" in out and "x9breader" in out and "é" in out and not re.search("[\u009b\x1b]", out), out


def test_the_server(rig):
    server, get = scrape(rig)
    equal(get("/metrics"), "")
    start_pair(rig)
    assert re.search(r'^apus_writer_written\{kind="writer",.*process="apus",topic="Square"\} 1$', get("/metrics"), re.M)
    try:
        raise AssertionError(get("/other"))
    except urllib.error.HTTPError as error:
        equal(error.code, 404)
    address = re.search(r"127.0.0.1:\d+", server.err).group()
    assert "in use" in rig.run("stats", "--listen", address, code=3).err
    assert "127.0.0.1:9464" in rig.run("stats", "--listen", "9464", code=2).err
    server.stop()


def test_round_trips(rig):
    pong = rig.start("perf", "pong", "--json")
    for words in ((), ("--rate", 2000, "--poll")):
        ping = rig.run("perf", "ping", "--count", 200, "--size", "2K", "--keys", 7, "--json", "--hgrm", "a.hgrm",
                       *words)
        result = ping.lines()[0]
        equal((result["sent"], result["received"], result["latency"]), (200, 200, "round_trip"))
        points = [result["latency_ns"][name] for name in ("min", "p50", "p99", "max")]
        assert points == sorted(points) and points[0] > 0, result
        assert re.search(r"Total count += +200\]", (rig.dir / "a.hgrm").read_text())
    assert pong.stop().lines()[0]["received"] >= 400


def counter(rig, process, name):
    return sum(row["counters"].get(name, 0) for row in rig.run("stats", "--json").lines()
               if row["pid"] == process.child.pid)


def test_ping_fails_without_its_pong(rig):
    pings = []
    for n, words in enumerate((("--set", "shm=auto"), ("--set", "shm=off"),
                               ("--set", "shm=off", "--qos", "reliability=best_effort"))):
        pong = rig.start("perf", "pong", "--topic", f"T{n}", *words)
        pings.append(rig.start("perf", "ping", "--topic", f"T{n}", "--rate", 100, "--count", 400, *words))
        wait_for(lambda: counter(rig, pong, "writer.written") > 40, "answers")
        pong.kill()
    for ping in pings:
        assert "has stopped answering" in ping.wait(3).err


def test_ping_accepts_a_filter(rig):
    rig.start("perf", "pong", "--filter", "percent < 10")
    result, = rig.run("perf", "ping", "--rate", 50, "--count", 80, "--warm-up", 0, "--json").lines()
    equal((result["received"], result["lost"]), (10, 70))


def test_only_a_stuck_reader_is_behind(rig):
    def writer(topic):
        return next((row for row in rig.run("stats", "--json").lines()
                     if row["pid"] == pub.child.pid and row["kind"] == "writer" and row["topic"] == topic
                     and row["matched"]), None)

    for route in ("auto", "off"):
        words = ("--set", "shm=" + route, "--set", "demote.after=1h")
        sub = rig.subscribe(route, 999999, "--type", "ShapeType", *words)
        pub = rig.start("pub", route, json.dumps(shape("RED", 1)), "--rate", 2000, "--count", 999999,
                        "--qos", "history=keep_last:1", *words)
        wait_for(lambda: (row := writer(route)) and row["counters"]["status.behind"] and not row["problem"],
                 "healthy writer with samples in flight")
        pub.kill()
        pub = rig.start("pub", route, "--wait-matched", 1, *words).feed(shape("BLUE", 1))
        wait_for(lambda: '"BLUE"' in sub.out, "sample")
        sub.child.send_signal(signal.SIGSTOP)
        os.waitpid(sub.child.pid, os.WUNTRACED)  # until then its threads may still acknowledge
        pub.feed(shape("BLUE", 2))
        wait_for(lambda: (row := writer(route)) and row["problem"] == "behind", "reader that is behind by one sample")
        sub.child.send_signal(signal.SIGCONT)
        wait_for(lambda: not writer(route)["problem"], "recovery")


def test_a_stream_with_a_filter(rig):
    sub = rig.start("perf", "sub", "--filter", "percent < %0", "--param", 10, "--json")
    equal(rig.run("perf", "pub", "--count", 5000, "--keys", 100, "--json").lines()[0]["sent"], 5000)
    result = sub.wait().lines()[0]
    equal((result["received"], result["lost"], result["latency_ns"]["count"]), (500, 0, 500))


def test_perf_pub_counts_only_with_a_reader(rig):
    alone = rig.run("perf", "pub", "--count", 1000, "--wait-matched", 0, "--json")
    equal(alone.lines()[0]["sent"], 0)
    assert "1000 samples were written while no reader" in alone.err, alone.err
    rig.start("perf", "sub", "--count", 100, "--qos", "max_samples=64")
    left = rig.run("perf", "pub", "--count", 1000000, "--qos", "max_samples=64", "--json", "--set", "shm=off")
    sent = left.lines()[0]["sent"]
    assert sent >= 100 and f" {1000000 - sent} samples were written while no reader" in left.err, (sent, left.err)


def test_coordinated_omission(rig):
    """No host writes a thousand million samples a second, so each sample is later than the one before."""
    sub = rig.start("perf", "sub", "--json")
    rig.run("perf", "pub", "--count", 5000, "--rate", 1000000000)
    result = sub.wait().lines()[0]
    assert result["latency_ns"]["max"] > result["uncorrected_ns"]["max"], result


def test_an_endpoint_that_has_left_is_explained(rig):
    """A timeout must not blame the network for a peer that was there and did not match."""
    for topic, words, text in (("A", ("--qos", "durability=transient_local"), "it differed in durability"),
                               ("B", ("--type", "Blob"), "it had another type")):
        sub = rig.start("sub", topic, *words)
        pub = rig.start("pub", topic, "--type", "ShapeType", "--wait-matched", 1, "--timeout", 3).says("does not match")
        sub.stop()
        # On a loaded machine the reader can outlast the timeout; the message then names it.
        err = pub.wait(1).err
        assert text in err or "apus pub: reader" in err, err
        assert "no other participant" not in err, err


def test_perf_refuses(rig):
    for words, code, text in (((), 2, "one role"), (("pub", "--size", 4), 2, "at least"),
                              (("sub", "--rate", 5), 2, "ping and pub"), (("sub", "--filter", "x = 1"), 2, "position"),
                              (("ping", "--timeout", 0.1), 1, "apus perf pong"),
                              (("pong", "--timeout", 0.1), 1, "apus perf ping"),
                              (("sub", "--timeout", 0.1), 1, "apus perf pub")):
        assert text in rig.run("perf", *words, code=code).err, words


if __name__ == "__main__":
    main(globals())
