# SPDX-License-Identifier: Apache-2.0
"""Child processes that cannot outlive their test.

Every line a child prints on stdout is parsed as JSON where it is JSON; waiting is always bounded.
Children are ended by their own pid, politely first.
"""

import contextlib
import json
import os
import queue
import random
import signal
import subprocess
import threading
import time


class Failure(Exception):
    """A check that does not hold. Its text is all the report says."""


class Process:
    """A running program whose stdout is collected line by line."""

    stall_s = 0.0  # the longest that every program is held up, again and again; set once by the runner

    def __init__(self, argv, name, stdin=False, env=None):
        self.name = name
        self.argv = argv
        self.events = []
        self._lines = queue.Queue()
        self._paused = False
        self._pausing = threading.Lock()
        time.sleep(random.uniform(0, self.stall_s))
        self.child = subprocess.Popen(
            argv, stdin=subprocess.PIPE if stdin else subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, text=True, errors="replace", env=env)
        self._errors = []
        self._readers = [threading.Thread(target=self._read_out, daemon=True),
                         threading.Thread(target=self._read_err, daemon=True)]
        for reader in self._readers:
            reader.start()
        if self.stall_s:
            threading.Thread(target=self._stall, daemon=True).start()

    def _stall(self):
        """What a busy host does now and then. Most races lie in a program's start: the first time is early."""
        time.sleep(random.expovariate(1 / 0.02))
        while self.child.poll() is None:
            with self._pausing:
                if not self._paused:
                    self.child.send_signal(signal.SIGSTOP)
                    time.sleep(random.uniform(0, self.stall_s))
                    self.child.send_signal(signal.SIGCONT)
            time.sleep(random.expovariate(1 / (3 * self.stall_s)))

    def _read_out(self):
        for line in self.child.stdout:
            try:
                event = json.loads(line)
            except ValueError:
                event = {"text": line.rstrip("\n")}
            self._lines.put(event)
        self._lines.put(None)

    def _read_err(self):
        for line in self.child.stderr:
            self._errors.append(line)
            del self._errors[:-200]

    @property
    def pid(self):
        return self.child.pid

    @property
    def errors(self):
        return "".join(self._errors)

    def poll_events(self):
        """Moves what has arrived into `events` without waiting."""
        while True:
            try:
                event = self._lines.get_nowait()
            except queue.Empty:
                return
            if event is not None:
                self.events.append(event)

    def wait_event(self, wanted, what, timeout_s=20.0):
        """Waits until an event satisfies `wanted`, also among those already seen; returns it."""
        deadline = time.monotonic() + timeout_s
        checked = 0
        while True:
            while checked < len(self.events):
                if wanted(self.events[checked]):
                    return self.events[checked]
                checked += 1
            try:
                event = self._lines.get(timeout=max(0.0, deadline - time.monotonic()))
            except queue.Empty:
                raise Failure(f"{self.name}: no {what} within {timeout_s:g} s{self._tail()}")
            if event is None:
                raise Failure(f"{self.name}: ended without {what}{self._tail()}")
            self.events.append(event)

    def wait_error(self, text, count=1, timeout_s=30.0):
        """Waits until it has said something so often on stderr."""
        deadline = time.monotonic() + timeout_s
        while self.errors.count(text) < count:
            if time.monotonic() > deadline:
                raise Failure(f"{self.name}: not {count} times '{text}' in: {self.errors}")
            time.sleep(0.02)

    def write_line(self, text):
        try:
            self.child.stdin.write(text + "\n")
            self.child.stdin.flush()
        except BrokenPipeError:
            self.close_input()  # Python 3.13 would report the unwritten line when it frees the pipe
            raise Failure(f"{self.name}: closed its input{self._tail()}")

    def close_input(self):
        try:
            self.child.stdin.close()
        except (BrokenPipeError, ValueError):
            pass  # it has ended, or the input was closed already

    def wait(self, timeout_s=30.0, code=0):
        """Waits for the end and checks the exit code (None: any). Returns all events."""
        try:
            got = self.child.wait(timeout_s)
        except subprocess.TimeoutExpired:
            self.poll_events()
            raise Failure(f"{self.name}: still running after {timeout_s:g} s, last {self.events[-1:]}{self._tail()}")
        for reader in self._readers:
            reader.join(5)
        self.poll_events()
        if code is not None and got != code:
            raise Failure(f"{self.name}: exit code {got}, expected {code}{self._tail()}")
        return self.events

    def rss_kib(self):
        """Resident memory of the running process."""
        with open(f"/proc/{self.pid}/status") as status:
            for line in status:
                if line.startswith("VmRSS:"):
                    return int(line.split()[1])
        raise Failure(f"{self.name}: no VmRSS")

    def descriptors(self):
        """What the running process has open."""
        found = []
        for entry in os.scandir(f"/proc/{self.pid}/fd"):
            with contextlib.suppress(FileNotFoundError):
                found.append(os.readlink(entry.path))
        return found

    def pause(self):
        """SIGSTOP, until resume()."""
        with self._pausing:
            self._paused = True
            self.child.send_signal(signal.SIGSTOP)

    def resume(self):
        with self._pausing:
            self._paused = False
            self.child.send_signal(signal.SIGCONT)

    def kill(self):
        if self.child.poll() is None:
            os.kill(self.pid, signal.SIGKILL)
        self.child.wait(5)

    def stop(self):
        """SIGTERM, a short time to leave in order, then SIGKILL."""
        if self.child.poll() is None:
            self.child.terminate()
            try:
                self.child.wait(3)
            except subprocess.TimeoutExpired:
                self.kill()

    def _tail(self):
        errors = self.errors.strip().splitlines()[-3:]
        return "".join(f"\n      {self.name}: {line[:300]}" for line in errors)
