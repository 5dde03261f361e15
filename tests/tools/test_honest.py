#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the apus command handles what the library handles, and never hides a loss or its cause.

Method: runs the commands against each other, in a network namespace, and checks output and exit codes.
Usage: scripts/lib/alone test_honest.py APUS [TEST...]
"""

import base64
import json
import os
import pty
import signal
import subprocess
import sys
import tempfile
import time
import unittest

APUS = sys.argv.pop(1)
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


class Case(unittest.TestCase):
    def start(self, *words, stdout=subprocess.PIPE):
        """Starts a command and waits until it has joined the domain."""
        process = subprocess.Popen([APUS, *words, "--verbose"], stdin=subprocess.DEVNULL, stdout=stdout,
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


class Losses(Case):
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
