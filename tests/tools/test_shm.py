#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: `apus shm ls` and `apus shm gc` tell what is there, remove what is dead, and are held up by nobody.

Method: a publisher and a subscriber in a network namespace of their own share memory; then one is stopped, killed, and
sockets of other programs and files stand in the directory beside them.

Usage: test_shm.py APUS. Exit codes: 0 all hold, 1 some do not, 77 no right to make a namespace.
"""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time

APUS = sys.argv[1]
IN_NAMESPACE = "APUS_TEST_IN_NAMESPACE"
PATIENCE_S = 30
SAMPLE = '{"color":"RED","x":0,"y":1,"shapesize":30}\n'
failures = []


def expect(holds, what):
    """Notes what does not hold."""
    if not holds:
        failures.append(what)
        print("FAILED:", what)


def run(*words):
    """Runs `apus shm` to the end; (code, stdout, stderr)."""
    clean = {key: value for key, value in os.environ.items() if key != "APUS_CONFIG"}
    done = subprocess.run([APUS, "shm", *words], capture_output=True, text=True, timeout=PATIENCE_S, env=clean,
                          check=False)
    return done.returncode, done.stdout, done.stderr


def rows(directory, *words):
    """What ls says, as objects."""
    code, out, err = run("ls", "--json", "--directory", directory, *words)
    expect(code == 0, f"ls: exit code {code}: {err}")
    return [json.loads(line) for line in out.splitlines()]


def of(all_rows, **wanted):
    """Rows with these members."""
    return [r for r in all_rows if all(r.get(k) == v for k, v in wanted.items())]


def until(directory, what, holds):
    """Asks until something holds; what was said last."""
    end = time.monotonic() + PATIENCE_S
    while time.monotonic() < end:
        said = rows(directory)
        if holds(said):
            return said
        time.sleep(0.1)
    expect(False, what)
    return said


def start(directory, *words, **options):
    """Starts a command that shares memory in this directory."""
    return subprocess.Popen([APUS, *words, "--set", "shm=on", "--set", f"shm.directory={directory}",
                             "--set", "interfaces=lo"], text=True, stdout=subprocess.DEVNULL, **options)


def check_words(directory):
    """What is refused, and how."""
    for words in ([], ["rm"], ["ls", "gc"], ["ls", "--dry-run"], ["ls", "--timeout", "0"], ["ls", "--tea"]):
        code, out, err = run(*words)
        expect(code == 2 and not out and err, f"{words}: exit code {code}")
    os.chmod(directory, 0o755)
    for word in ("ls", "gc"):
        code, _, err = run(word, "--directory", directory)
        expect(code == 3 and directory in err, f"{word} of a directory that others may enter: {code}, {err}")
    os.chmod(directory, 0o700)
    typo = os.path.join(directory, "typo")
    code, _, err = run("ls", "--directory", typo)
    expect(code == 3 and "is not there" in err and not os.path.exists(typo), f"no such directory: {code}, {err}")
    code, out, _ = run("ls", "--directory", directory)
    expect(code == 0 and out.startswith("nobody in " + directory) and out.count("\n") == 1,
           f"an empty directory: {code}, {out}")
    expect(run("ls", "--json", "--directory", directory)[:2] == (0, ""), "an empty directory, as JSON")
    with tempfile.NamedTemporaryFile("w") as file:
        print("shm.directory =", directory, file=file, flush=True)
        for words in (["--config", file.name], ["--set", "shm.directory=" + directory],
                      ["--set", "shm.directory=/nowhere", "--directory", directory]):
            expect(run("ls", *words)[:2] == (0, out), f"{words}: looks elsewhere")


def check_sharing(directory):
    """Both are shown with what they have; stopped, then killed, then removed."""
    sub = start(directory, "sub", "Square")
    pub = start(directory, "pub", "Square", "--set", "memory.growth=off", stdin=subprocess.PIPE)
    said = until(directory, "no pool is shown", lambda r: of(r, kind="lent") and of(r, kind="borrowed"))
    for _ in range(5):
        pub.stdin.write(SAMPLE)
    pub.stdin.flush()
    expect({r["pid"] for r in of(said, kind="process", state="alive")} == {sub.pid, pub.pid}, f"processes: {said}")
    pool, lent, borrowed = (of(said, kind=k)[0] for k in ("pool", "lent", "borrowed"))
    expect(pool["topic"] == "Square" and pool["slots"] > 1024 and pool["slots_used"] <= pool["slots"] and
           pool["bytes"] >= pool["slots"] * pool["slot_bytes"], f"pool: {pool}")
    expect(lent["pid"] == sub.pid and lent["program"] == "apus" and lent["slots"] == 128 and
           lent["slots_used"] <= 128 and lent["writer"] == pool["writer"], f"lent: {lent}")
    expect(borrowed["pid"] == pub.pid and borrowed["topic"] == "Square" and
           (borrowed["writer"], borrowed["reader"]) == (lent["writer"], lent["reader"]), f"borrowed: {borrowed}")
    code, out, _ = run("ls", "--directory", directory)
    expect(code == 0 and f"pid {sub.pid} (apus)" in out and "of 128 slots" in out, f"text: {out}")

    os.kill(sub.pid, signal.SIGSTOP)
    os.waitid(os.P_PID, sub.pid, os.WSTOPPED)
    said = rows(directory, "--timeout", "0.2")
    expect(of(said, kind="process", state="silent", pid=sub.pid), f"a stopped process: {said}")
    until(directory, "a stopped reader is not shown", lambda r: of(r, kind="lent", pid=sub.pid))
    expect(run("gc", "--directory", directory)[1] == "", "gc removes what is stopped")
    os.kill(sub.pid, signal.SIGKILL)
    sub.wait()
    # The living remove what is left of it.
    until(directory, "the name of a killed process stays",
          lambda r: [p["pid"] for p in of(r, kind="process")] == [pub.pid])
    name = "0123456789abcdef01234567"
    left = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    left.bind(os.path.join(directory, name))
    left.listen(1)
    left.close()
    dead = of(rows(directory), kind="process", state="dead")
    expect([(r["name"], r["pid"]) for r in dead] == [(name, 0)], f"a name left over: {dead}")
    code, out, _ = run("gc", "--dry-run", "--directory", directory)
    expect((code, out) == (0, f"would remove {name}\n"), f"gc --dry-run: {code}, {out}")
    code, out, _ = run("gc", "--json", "--directory", directory)
    expect(code == 0 and json.loads(out) == {"name": name, "removed": True}, f"gc: {code}, {out}")
    expect(run("gc", "--directory", directory)[:2] == (0, ""), "gc a second time")
    expect(len(of(rows(directory), kind="process")) == 1, "gc removes the living")
    pub.stdin.close()
    pub.terminate()
    pub.wait()


def check_strangers(directory):
    """What has no counters is foreign, holds nothing up, and is left alone."""
    sockets = {"00full": socket.SOCK_SEQPACKET, "01mute\n\x1b[31m": socket.SOCK_SEQPACKET, "02stream": socket.SOCK_STREAM}
    held = []
    for name, kind in sockets.items():
        held.append(socket.socket(socket.AF_UNIX, kind))
        held[-1].bind(os.path.join(directory, name))
        held[-1].listen(0 if name == "00full" else 8)
    for _ in range(2):
        held.append(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
        held[-1].setblocking(False)
        held[-1].connect_ex(os.path.join(directory, "00full"))
    open(os.path.join(directory, "15file"), "w", encoding="utf-8").close()
    os.symlink("/dev/null", os.path.join(directory, "16link"))
    os.mkfifo(os.path.join(directory, "17fifo"))
    said = rows(directory)
    expect({r["name"]: r["state"] for r in said} == dict.fromkeys(sockets, "foreign"), f"strangers: {said}")
    code, out, _ = run("ls", "--directory", directory)
    expect(code == 0 and "\x1b" not in out and "01mute" in out, "escape sequences of others reach the terminal")
    expect(run("gc", "--directory", directory)[:2] == (0, ""), "gc removes what listens, or is no socket")
    for one in held:
        one.close()
    for name in ("15file", "16link", "17fifo"):
        expect(os.path.lexists(os.path.join(directory, name)), f"gc removed {name}")


def main():
    if not os.environ.get(IN_NAMESPACE):
        os.environ[IN_NAMESPACE] = "1"
        if subprocess.run(["unshare", "--net", "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
            sys.exit(77)
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory(prefix="apus-shm-") as directory:
        check_words(directory)
        check_sharing(directory)
        check_strangers(directory)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
