#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the apus command handles what the library handles, and never hides a loss or its cause.

Method: runs the commands against each other, in a network namespace, and checks output and exit codes.
Usage: scripts/lib/alone test_honest.py APUS SHAPE_MAIN [TEST...]
"""

import base64
import json
import os
import pty
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

APUS, SHAPE_MAIN = sys.argv.pop(1), sys.argv.pop(1)
PATIENCE_S = 30
RELIABLE = "reliability=reliable"


def shape(color="RED", x=0):
    return json.dumps({"color": color, "x": x, "y": 0, "shapesize": 1})


def blob(data):
    return json.dumps({"kid": 1, "data": base64.b64encode(data).decode()})


def run(*words, stdin="", env=None):
    done = subprocess.run([APUS, *words], input=stdin.encode(), capture_output=True, timeout=PATIENCE_S,
                          env={**os.environ, **(env or {})}, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def last_line(err):
    """Without what --verbose adds when the command leaves the domain."""
    return [line for line in err.splitlines() if not line.startswith("shm: ")][-1]


def stats_row(kind, topic):
    rows = map(json.loads, run("stats", "--json")[1].splitlines())
    return next((row for row in rows if (row["kind"], row.get("topic")) == (kind, topic)), {})


def writer_counters(topic):
    return stats_row("writer", topic).get("counters", {})


class Case(unittest.TestCase):
    def start(self, *words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE):
        """Starts a command and waits until it has joined the domain."""
        process = subprocess.Popen([APUS, *words, "--verbose"], stdin=stdin, stdout=stdout,
                                   stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        self.assertTrue(any(line.startswith("pages: ") for line in process.stderr))
        return process

    def until(self, look):
        end = time.monotonic() + PATIENCE_S
        while not (found := look()):
            self.assertLess(time.monotonic(), end)
            time.sleep(0.05)
        return found

    def path(self, name):
        folder = tempfile.TemporaryDirectory(prefix="apus-honest-")
        self.addCleanup(folder.cleanup)
        return os.path.join(folder.name, name)


class Input(Case):
    def test_json_as_people_write_it(self):
        rows = [shape(x=1200.0), shape(x=5)]
        indented = "\n".join(json.dumps(json.loads(row), indent=2) for row in rows)
        for text in ("\r\n".join(rows), "\r".join(rows), "\ufeff" + "\n\n".join(rows), indented,
                     indented.replace("\n", "\r\n"), "\n".join(rows).replace("1200.0", "1.2e3")):
            self.assertEqual(run("filter", "x = 1200", stdin=text), (0, "true\nfalse\n", ""))
        self.assertIn("line 13: ", run("filter", "x = 1", stdin=indented.replace("\n", "\r\n") + "\r\n{}")[2])
        self.assertIn("has a fraction", run("filter", "x = 1", stdin=shape(x=1.5))[2])
        self.assertIn("may have been rounded", run("filter", "x = 1", stdin=shape(x=1e17))[2])
        self.assertIn("found an array", run("filter", "x = 1", stdin=f"[{rows[0]}]")[2])

    def test_filters_follow_the_settings(self):
        long = " AND ".join(f"x > y OR x < {i}" for i in range(40))
        more = "filter.predicate_max_count_per_expression=100"
        self.assertEqual(run("filter", long, "--check")[0], 2)
        self.assertEqual(run("filter", long, "--check", "--set", more)[0], 0)
        self.assertEqual(run("sub", "T", "--type", "ShapeType", "--filter", long, "-s", more, "--timeout", "0")[0], 0)
        path = self.path("apus.conf")
        with open(path, "w", encoding="ascii") as file:
            file.write("filter.expression_max_length = 3\n")
        self.assertEqual(run("filter", "x > 1", "--config", path)[0], 2)

    def test_config_shows_origins(self):
        path = self.path("apus.conf")
        with open(path, "w", encoding="ascii") as file:
            file.write("domain = 1\nlease = 9s\nparticipant.name = 'a #1'\n")
        env = {"APUS_CONFIG": path, "APUS_DOMAIN": "2"}
        _, out, _ = run("config", "--json", "--changed", "-s", "rx.buffers=64", env=env)
        self.assertEqual({row["name"]: row["origin"] for row in map(json.loads, out.splitlines())},
                         {"domain": "APUS_DOMAIN", "lease": path + ":2", "participant.name": path + ":3",
                          "rx.buffers": "command line"})
        self.assertIn('participant.name = "a #1"\n', run("config", env=env)[1])


class Samples(Case):
    def test_large_samples(self):
        data = os.urandom(5 << 20)
        limits = "max_sample_bytes=6M,max_samples=2"
        with tempfile.TemporaryFile("w+") as out:
            sub = self.start("sub", "Big", "--type", "Blob", "--json", "--count", "1", "--timeout", "25",
                             "--qos", f"{RELIABLE},{limits}", stdout=out)
            code, _, err = run("pub", "Big", "--type", "Blob", "--wait-matched", "1", "--qos", limits,
                               stdin=blob(data))
            self.assertEqual((code, sub.wait(PATIENCE_S)), (0, 0), err)
            out.seek(0)
            self.assertTrue(base64.b64decode(json.load(out)["data"]["data"]) == data)
        self.assertEqual(run("filter", "kid = 1", "--type", "Blob", stdin=blob(data))[:2], (0, "true\n"))

    def test_a_terminal_gets_short_lines(self):
        for words, is_short in (([], True), (["--full"], False)):
            ours, theirs = pty.openpty()
            sub = self.start("sub", "Short", "--type", "Blob", "--count", "1", "--qos", RELIABLE, *words,
                             stdout=theirs)
            run("pub", "Short", "--type", "Blob", "--wait-matched", "1", blob(bytes(900)))
            self.assertEqual(sub.wait(PATIENCE_S), 0)
            line = b""
            while not line.endswith(b"\n"):
                line += os.read(ours, 4096)
            self.assertEqual((b"... (900 bytes)" in line, len(line) < 300), (is_short, is_short))
            os.close(ours)
            os.close(theirs)

    def test_rate_and_size(self):
        sub = self.start("sub", "Rate", "--type", "Blob", "--rate", "--json", "--count", "100", "--qos", RELIABLE)
        run("pub", "Rate", "--type", "Blob", "--wait-matched", "1", "--count", "100", blob(bytes(8)), blob(bytes(88)))
        rows = [json.loads(line) for line in sub.communicate(timeout=PATIENCE_S)[0].splitlines()]
        self.assertEqual([sum(row[key] for row in rows) for key in ("samples", "bytes", "lost")], [100, 6000, 0])
        self.assertEqual(max(row["max_bytes"] for row in rows), 100)


class Types(Case):
    IDL = """@final struct ShapeType { @key string<128> color; long x; long y; long shapesize; };
        @appendable struct ShapeTypeExtended { @key string<128> color; long x; long y; long shapesize;
                                               sequence<octet> additional_payload_size; };
        @final struct Blob { @key unsigned long kid; sequence<octet> data; };"""

    def test_built_in_types_match_strictly(self):
        strict, path = ["-s", "type_matching=strict"], self.path("builtin.idl")
        with open(path, "w", encoding="ascii") as file:
            file.write(self.IDL)
        has_idl = run("filter", "x = 1", "--idl", path, "--type", "ShapeType")[0] == 0
        for name in ("ShapeType", "ShapeTypeExtended", "Blob"):
            for i, words in enumerate([[], strict] + [["--idl", path]] * has_idl):
                sub = self.start("sub", f"{name}{i}", "--type", name, *words)
                code, _, err = run("pub", f"{name}{i}", "--type", name, "--wait-matched", "1", "--timeout", "20",
                                   *strict)
                self.assertEqual(code, 0, err)
                sub.terminate()
        self.start("sub", "Alias", "--type", "Blob", "--type-name", "ShapeType")
        self.until(lambda: "incompatible type" in run("pub", "Alias", "--wait-matched", "1", "--timeout", "0.3",
                                                      *strict)[2])

    def test_a_sub_that_waits_for_its_type_causes_no_warning(self):
        for topic, sample, words in (("Waits", blob(b"1"), ["--type", "Blob"]), ("Guessed", shape(), [])):
            sub = self.start("sub", topic, "--count", "1", "--timeout", "25")
            self.until(lambda topic=topic: f'"{topic}"' in run("ls", "--json", "--wait", "0.2")[1])
            code, _, err = run("pub", topic, *words, "--wait-matched", "1", sample)
            out, sub_err = sub.communicate(timeout=PATIENCE_S)
            self.assertEqual((code, sub.returncode, out.count("alive")), (0, 0, 1))
            self.assertNotIn("does not match", err + sub_err)

    def test_an_incompatible_version_is_explained(self):
        paths = [self.path("a.idl"), self.path("b.idl")]
        for path, kind in zip(paths, ("long", "string")):
            with open(path, "w", encoding="ascii") as file:
                file.write(f"@appendable struct T {{ {kind} a; }};")
        if run("filter", "a = 1", "--idl", paths[0])[0] != 0:
            self.skipTest("no IDL front end")
        sub = self.start("sub", "Versions", "--idl", paths[0], "--timeout", "25")
        self.start("pub", "Versions", "--idl", paths[1], "--wait-matched", "1")
        self.assertTrue(any('warning: reader "Versions"' in line and "incompatible type T: " in line
                            for line in sub.stderr))
        _, _, err = run("sub", "Versions", "--idl", paths[0], "--timeout", "1")
        self.assertNotIn("has not sent its definition", err.partition("incompatible type T: ")[2])


class Losses(Case):
    def setUp(self):
        """`apus stats` is to find only this test's participants."""
        self.enterContext(mock.patch.dict(os.environ, APUS_STATS_DIRECTORY=self.path("stats")))

    def test_sub_fails_after_refusing_samples(self):
        for route in ("shm=off", "shm=on"):
            for limit, samples in (("max_sample_bytes=32", [shape("R" * 50), shape()]),
                                   ("max_instances=1", [shape("A"), shape("B")])):
                sub = self.start("sub", "Refused", "--type", "ShapeType", "-s", route, "--qos", f"{RELIABLE},{limit}")
                pub = self.start("pub", "Refused", "-s", route, "--wait-matched", "1", "--linger", "30", *samples)
                self.assertIn("alive", sub.stdout.readline())
                self.assertTrue(any("warning" in line and limit.split("=")[0] in line for line in sub.stderr))
                sub.terminate()
                self.assertIn("were refused", sub.communicate(timeout=PATIENCE_S)[1])
                self.assertEqual(sub.returncode, 3)
                pub.kill()

    def burst(self, topic, lines, *words):
        """Writes into a reader that cannot print meanwhile, because nothing reads its output yet."""
        sub = self.start("sub", topic, *words)
        self.assertEqual(run("pub", topic, "--wait-matched", "1", stdin="\n".join(lines))[0], 0)
        self.until(lambda: (row := stats_row("reader", topic)).get("matched") == 0 and
                   row["counters"].get("reader.received"))
        return sub

    def test_sub_ends_with_the_total_of_its_losses(self):
        for topic, words, remedy in (("Full", ["--qos", "max_samples=8"], "raise max_samples"),
                                     ("Replaced", ["--qos", "history=keep_last:1"], "history=keep_all"),
                                     ("Default", [], "read the output faster"),
                                     ("Unread", ["--qos", "max_samples=5000,max_samples_per_instance=5000"],
                                      "read the output faster")):
            sub = self.burst(topic, [shape(x=n) for n in range(5000)], *words)
            sub.terminate()
            out, err = sub.communicate(timeout=PATIENCE_S)
            self.assertEqual(sub.returncode, 0)
            if out.count("alive") < 5000:
                self.assertRegex(last_line(err), r"^apus sub: \d+ samples .*" + remedy)
            counts = re.findall(r"^apus sub: (\d+) samples", err, re.MULTILINE)
            self.assertEqual(out.count("alive") + sum(map(int, counts)), 5000, err)

    def test_perf_and_record_end_with_the_total_of_their_losses(self):
        self.start("perf", "pong", "--topic", "Half", "--filter", "percent < 50")
        code, _, err = run("perf", "ping", "--topic", "Half", "--count", "100", "--rate", "1000", "--warm-up", "0")
        self.assertEqual(code, 0, err)
        self.assertIn("50 of 100 samples have no answer", last_line(err))
        for reader in (["perf", "sub", "--qos", "reliability=best_effort"],
                       ["record", "-o", self.path("a.mcap"), "Perf"]):
            sub = self.start(*reader)
            pub = self.start("perf", "pub", "--qos", "reliability=best_effort", "--rate", "100000", "--duration", "60")
            self.until(lambda: stats_row("reader", "Perf").get("counters", {}).get("reader.received"))
            sub.send_signal(signal.SIGSTOP)
            self.until(lambda: writer_counters("Perf").get("writer.shm_displaced"))
            sub.send_signal(signal.SIGCONT)
            self.until(lambda: stats_row("reader", "Perf")["counters"]["status.lost"])
            sub.terminate()
            self.assertRegex(last_line(sub.communicate(timeout=PATIENCE_S)[1]), r"\d+ samples were lost.*reliable")
            self.assertEqual(sub.returncode, 0)
            pub.terminate()
            pub.wait(PATIENCE_S)

    def kill_reader_of(self, reader, *writer):
        """The reader dies once it has samples. Between two samples it has acknowledged them all."""
        topic = writer[-1]
        sub, pub = self.start(*reader), self.start(*writer)
        self.until(lambda: writer_counters(topic).get("writer.written"))
        sub.kill()
        self.until(lambda: 0 < (c := writer_counters(topic)).get("writer.first_missed", 0) <= c["writer.written"])
        return pub

    def test_writing_commands_fail_if_their_reader_is_killed(self):
        recording = self.path("a.mcap")
        recorder = self.start("record", "-o", recording, "--count", "2", "Replayed")
        run("pub", "Replayed", "--wait-matched", "1", "--rate", "20", shape(), shape())
        self.assertEqual(recorder.wait(PATIENCE_S), 0)
        for reader, writer in ((["perf", "sub", "--topic", "Timed"],
                                ["perf", "pub", "--rate", "20", "--duration", "60", "--topic", "Timed"]),
                               (["sub", "Replayed", "--qos", RELIABLE],
                                ["replay", recording, "--loop", "--wait-matched", "1", "--topic", "Replayed"])):
            pub = self.kill_reader_of(reader, *writer)
            pub.terminate()
            self.assertRegex(pub.communicate(timeout=PATIENCE_S)[1], r"reader died, .* the last \d+ of \d+ samples")
            self.assertEqual(pub.returncode, 3)

    def test_shape_main_fails_if_its_reader_is_killed(self):
        sub = self.start("sub", "Shapes", "--type", "ShapeTypeExtended", "--type-name", "ShapeType", "--qos", RELIABLE)
        with subprocess.Popen([SHAPE_MAIN, "-P", "-t", "Shapes", "-r", "--num-iterations", "100", "--write-period",
                               "20"], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as pub:
            self.assertIn("alive", sub.stdout.readline())
            sub.kill()
            self.assertIn("a reliable reader died", pub.communicate(timeout=PATIENCE_S)[1])
        self.assertEqual(pub.returncode, 1)

    def test_pub_fails_only_if_it_writes_after_the_death(self):
        for topic, more, code in (("Later", shape(), 3), ("Complete", "", 0)):
            sub = self.start("sub", topic, "--qos", RELIABLE)
            pub = self.start("pub", topic, "--wait-matched", "1", stdin=subprocess.PIPE)
            print(shape(), file=pub.stdin, flush=True)
            self.assertIn("alive", sub.stdout.readline())
            self.until(lambda topic=topic: writer_counters(topic).get("status.behind") == 0)
            sub.kill()
            self.until(lambda topic=topic: writer_counters(topic).get("writer.first_missed"))
            err = pub.communicate(more, timeout=PATIENCE_S)[1]
            self.assertEqual((pub.returncode, "the last 1 of 2 samples" in err), (code, bool(more)), err)

    def test_why_nothing_matched(self):
        self.assertIn("no other participant", run("sub", "Square", "--count", "1", "--timeout", "0.1")[2])
        self.start("pub", "Square", shape(), "--linger", "60", "--qos", "reliability=best_effort")
        self.start("sub", "Circle", "--type", "Blob")
        for words, cause in ((["sub", "Square", "--qos", RELIABLE], "the writer offers best effort"),
                             (["sub", "Square", "--partition", "A"], "differs in partition"),
                             (["sub", "square"], 'did you mean "Square"?'),
                             (["sub", "Triangle", "--count", "1"], "no writer of the topic Triangle"),
                             (["pub", "Circle", shape(), "--wait-matched", "1"], 'it has the type "Blob"')):
            self.until(lambda words=words, cause=cause: cause in run(*words, "--timeout", "0.3")[2])


class Monitoring(Case):
    def rows(self, path):
        return {row["kind"]: row for row in map(json.loads, run("stats", path, "--json")[1].splitlines())}

    def test_a_stopped_reader_shows_in_both_files(self):
        of_reader, of_writer = self.path("reader"), self.path("writer")
        sub = self.start("sub", "Stuck", "--type", "ShapeType", "--qos", RELIABLE, "-s", "stats.file=" + of_reader,
                         stdout=subprocess.DEVNULL)
        self.start("pub", "Stuck", shape(), "--count", "1000000", "--rate", "200", "--wait-matched", "1",
                   "--qos", "history=keep_last:1", "-s", "worker.idle=poll", "-s", "demote.after=500ms",
                   "-s", "stats.file=" + of_writer)
        self.until(lambda: self.rows(of_writer)["writer"]["counters"]["writer.written"] if
                   "writer" in self.rows(of_writer) else 0)
        sub.send_signal(signal.SIGSTOP)
        self.until(lambda: self.rows(of_writer)["writer"]["problem"] == "silent")
        while self.rows(of_reader)["participant"]["problem"] != "stalled":
            rows = self.rows(of_writer)
            self.assertEqual((rows["writer"]["problem"], rows["matched_reader"]["problem"]), ("silent", "silent"))
            time.sleep(0.1)
        self.assertGreaterEqual(self.rows(of_reader)["reader"]["age"], 2)
        self.assertRegex(run("top", of_reader, "--count", "1")[1], r"stalled: .* last update \d+\.\d s ago")
        self.assertRegex(run("stats", of_reader, "--prometheus")[1], r"apus_stats_age_seconds\{.*\} [1-9]")

    def test_a_reader_that_takes_nothing_is_full(self):
        path = self.path("reader")
        self.start("sub", "Full", "--type", "ShapeType", "--qos", RELIABLE, "-s", "stats.file=" + path)
        self.start("pub", "Full", shape(), "--count", "100000", "--wait-matched", "1")
        self.until(lambda: self.rows(path).get("reader", {}).get("problem") == "full")


unittest.main()
