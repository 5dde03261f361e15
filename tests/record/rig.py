# SPDX-License-Identifier: Apache-2.0
"""Runs the apus command for the tests of this folder.

A test is a function that takes a Rig. Each gets a directory and a DDS domain of its own, so several
run at the same time. Usage of a test program: PROGRAM APUS [TEST...].
"""

import concurrent.futures
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import traceback

HERE = pathlib.Path(__file__).resolve().parent
PATIENCE_S = 40
OFFLINE = ("info", "stats", "top")
RELIABLE = "reliability=reliable"


class Skip(Exception):
    """The machine lacks something that the test needs."""


def wait_for(condition, what):
    end = time.monotonic() + PATIENCE_S
    while not (result := condition()):
        assert time.monotonic() < end, f"no {what} within {PATIENCE_S} s"
        time.sleep(0.02)
    return result


def equal(got, wanted):
    assert got == wanted, f"got {str(got)[:600]}, expected {str(wanted)[:600]}"


def shape(color, x):
    return {"color": color, "x": x, "y": 0, "shapesize": 30}


class Process:
    def __init__(self, argv, stem, env, stdin=subprocess.PIPE, **options):
        self.argv, self._out, self._err = argv, stem.with_suffix(".out"), stem.with_suffix(".err")
        with open(self._out, "wb") as out, open(self._err, "wb") as err:
            self.child = subprocess.Popen(argv, stdin=stdin, stdout=out, stderr=err, env=env, **options)

    @property
    def out(self):
        return self._out.read_text()

    @property
    def err(self):
        return self._err.read_text()

    def lines(self):
        return [json.loads(line) for line in self.out.splitlines(keepends=True) if line.endswith("\n")]

    def says(self, text):
        wait_for(lambda: text in self.err or self.child.poll() is not None, f"{text!r} from {self.argv}")
        assert text in self.err, f"{self.argv} ended without {text!r}: {self.err}"
        return self

    def feed(self, *samples):
        self.child.stdin.write("".join(json.dumps(sample) + "\n" for sample in samples).encode())
        self.child.stdin.flush()
        return self

    def wait(self, code=0):
        if self.child.stdin:
            self.child.stdin.close()
        got = self.child.wait(PATIENCE_S)
        assert got == code, f"{self.argv}: exit code {got}, expected {code}: {self.err}"
        return self

    def stop(self, code=0):
        self.child.terminate()
        return self.wait(code)

    def kill(self):
        self.child.kill()
        return self.wait(-signal.SIGKILL)


class Rig:
    def __init__(self, apus, directory, domain):
        self.apus, self.dir, self.domain, self.processes = apus, directory, domain, []
        self.env = {key: value for key, value in os.environ.items() if not key.startswith("APUS_")}
        self.env["APUS_STATS_DIRECTORY"] = str(directory / "stats")

    def spawn(self, *argv, env=None, **options):
        process = Process([str(word) for word in argv], self.dir / f"process{len(self.processes)}",
                          {**self.env, **(env or {})}, cwd=self.dir, **options)
        self.processes.append(process)
        return process

    def start(self, command, *words, prefix=(), **options):
        joining = () if command in OFFLINE else ("--domain", self.domain, "--set", "interfaces=lo")
        return self.spawn(*prefix, self.apus, command, *words, *joining, **options)

    def run(self, *words, code=0, **options):
        return self.start(*words, **options).wait(code)

    def publish(self, topic, samples, *words, qos=RELIABLE, readers=1):
        """Writes the samples once a reader is there, and waits until they are acknowledged."""
        return self.start("pub", topic, "--qos", qos, "--wait-matched", readers, *words).feed(*samples).wait()

    def subscribe(self, topic, count, *words, qos=RELIABLE):
        return self.start("sub", topic, "--qos", qos, "--json", "--count", count, "--timeout", PATIENCE_S, *words)

    def samples(self, *words):
        return self.run("info", "--samples", *words).lines()


def run_test(test, apus, domain):
    started = time.monotonic()
    with tempfile.TemporaryDirectory() as directory:
        rig = Rig(apus, pathlib.Path(directory), domain)
        try:
            test(rig)
            result = "ok"
        except Skip as reason:
            result = f"skipped: {reason}"
        except Exception:
            result = "FAILED\n" + traceback.format_exc()
        for process in rig.processes:
            process.child.kill()
            process.child.wait()
    print(f"{test.__name__} ({time.monotonic() - started:.1f} s): {result}", flush=True)
    return result


def main(names):
    tests = [test for name, test in names.items() if name.startswith("test_") and name in (sys.argv[2:] or [name])]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        results = list(pool.map(lambda n: run_test(tests[n], os.path.abspath(sys.argv[1]), 20 + n), range(len(tests))))
    if any(result.startswith("FAILED") for result in results):
        sys.exit(1)
    sys.exit(0 if "ok" in results else 77)
