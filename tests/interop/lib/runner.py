# SPDX-License-Identifier: Apache-2.0
"""A small test runner: registers cases, runs them, prints ok or FAIL for each.

With --jobs N, N cases run at a time, each in a process and in namespaces of its own; a case that
measures its process registers with alone=True and runs after those, with nothing beside it.
Every failure is final. The last line is `N passed, N failed, N skipped`.
"""

import argparse
import concurrent.futures
import multiprocessing
import os
import re
import signal
import subprocess
import sys
import time
import traceback

from .process import Failure, Process
from .world import Paths

_cases = []
# These cases drive a NIC, run the I/O daemon, test privileges, make mounts, or connect to a program as its own user.
NEEDS_ROOT = re.compile(r"dpdk|xdp|af_packet|second-port|daemon|worker|^(card|deployment|doctor|nictest)/|"
                        r"^shm/(why/directory|namespaces|goodbyes|pestered)")
# Most scenarios are repeated for each vendor, device or size. These repetitions need --all.
REPEATED = re.compile(r"^(?!(reliable|best-effort|late-joiner|two-hosts|ends)/).*fastdds|"
                      r"^(batches|crowd|feeds|ipv6|large|links|qos|worker|writer)/.*cyclone|"
                      r"^deployment/.*af_packet|^large/(20-mb|steps)|^priority/.*ipv6")
# These repetitions are slow, and need --long. CI runs the same scenarios with another vendor or device.
SLOW = re.compile(r"""
    ^large/(20-mb|(4-mb|steps-mtu).*(cyclone|fastdds))
  | ^dpdk/(.*fastdds|(loss-10|unicast|4-mb|4-mb-loss-10|ipv6)/af_packet/cyclone|loss-10/af_xdp)
  | ^(feeds|deployment)/.*af_packet | ^feeds/.*io_uring | ^priority/.*ipv6
  | ^security/((cyclone|fastdds)/(sign|encrypt-origin|payloads|authentication|rsa)|two-networks-(?!socket))
  | ^(qos/(liveliness|deadline|lifespan|deadline-change)|links|trouble|mismatch)/.*fastdds
  | ^(ipv6|worker|best-effort-reader|volatile-late-joiner)/.*fastdds | ^filter/99.9
  | ^(loss-30|writer/(matrix|50-mb|faults))/?.*(cyclone|fastdds)
  | ^nictest/(flap/(?!down)|split/(?!io_uring)) | ^store/repair/.*right-clock | ^release/live/.*/load$
  | ^(hostile/forged-traffic|loss-10|large|qos/failover-by)[-/].*fastdds | ^late-joiner/fastdds | ^peers/.*-to-
  | ^(qos/(liveliness|lifespan|deadline-change|time-filter)|volatile-late-joiner)/apus-to-apus
  | ^feeds/two-networks-(?!socket-multicast-on) | ^trouble/(outage-is-counted-|multicast-stops-)(cyclone|apus-a$)
  | ^dpdk/((own-mac|unicast)/af_packet|(two-queues|shapes/af_xdp)/cyclone)
""", re.VERBOSE)
# These cases wait 9 s or more for leases and other timers, and need --long too.
WAITING = {"address/changes-while-streaming", "filter/refused", "nictest/sound/slow-link", "security/runbook",
           "robot/equal-networks-do-not-swing", "server/ends-are-told", "server/ls-outwaits-a-lease",
           "trouble/never-block", "worker/worker-is-killed/cyclone", "writer/stopped-reader-demoted/cyclone"}


class Skip(Exception):
    """The machine cannot run this case; the text says why."""


def case(name, long=False, alone=False, extended=False):
    """Registers the decorated function as a case of that name. An extended case needs --all or --long."""
    def register(function):
        is_long = long or name in WAITING or bool(SLOW.search(name))
        is_extended = extended or bool(REPEATED.search(name))
        _cases.append((name, function, is_long, alone, is_extended))
        return function
    return register


def expect(condition, text):
    if not condition:
        raise Failure(text)


def equal(got, wanted, what):
    if got != wanted:
        raise Failure(f"{what}: got {_short(got)}, expected {_short(wanted)}")


def eventually(holds, timeout_s=10):
    """Asks until the answer is true, or the time is over; returns the last answer."""
    deadline = time.monotonic() + timeout_s
    while not (answer := holds()) and time.monotonic() < deadline:
        time.sleep(0.05)
    return answer


def _short(value):
    text = repr(value)
    return text if len(text) <= 160 else text[:100] + f"… ({len(text)} characters)"


def _arguments(description):
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--build", default="build", help="build directory (default: build)")
    parser.add_argument("--peers", metavar="DIR",
                        help="build directory of the peers, if another (Apus with a sanitizer)")
    parser.add_argument("--only", default="", metavar="TEXT,…",
                        help="cases whose name contains one of these")
    parser.add_argument("--except", dest="left_out", metavar="REGEX", default="^$", help="no cases with such a name")
    parser.add_argument("--keep", metavar="DIR", help="keep captures there, a directory a case")
    parser.add_argument("--list", action="store_true", help="print the names and stop")
    parser.add_argument("--jobs", type=int, default=1, metavar="N",
                        help="cases at a time (default: 1)")
    parser.add_argument("--all", action="store_true", help="also the extended cases")
    parser.add_argument("--long", action="store_true", help="also the slow cases")
    parser.add_argument("--shm", action="store_true",
                        help="Apus publishers and subscribers share memory with those of their host")
    parser.add_argument("--repeat", type=int, default=1, metavar="N", help="each case so often (default: 1)")
    parser.add_argument("--stall", type=int, default=0, metavar="MS",
                        help="hold every program up at random, for up to so long, to bring races out")
    return parser.parse_args()


def _run_one(index):
    """Returns (verdict, text, the time it took) of the case at that index."""
    begun, cpu_before = time.monotonic(), sum(os.times()[:4])
    # Linux has limits for each user, so cases that run at the same time have different users.
    Paths.user = None if NEEDS_ROOT.search(_cases[index][0]) else 20000 + os.getpid() % 30000
    try:
        _cases[index][1]()
        verdict, text = "ok", ""
    except Skip as reason:
        verdict, text = "skip", str(reason)
    except Failure as failure:
        verdict, text = "FAIL", str(failure)
    except Exception:  # pylint: disable=broad-except
        verdict, text = "FAIL", traceback.format_exc(limit=3)
    return verdict, text, f"{time.monotonic() - begun:.1f} s, CPU {sum(os.times()[:4]) - cpu_before:.1f} s"


def _report(index, verdict, text, took):
    print(f"{verdict:4} {_cases[index][0]} ({took})" + (f": {text}" if text else ""), flush=True)


def _results(chosen, jobs):
    """Yields (index, result) as the cases end: those that may share the machine first."""
    together = [index for index in chosen if jobs > 1 and not _cases[index][3]]
    if together:
        # Forked workers inherit the registered cases and the paths.
        context = multiprocessing.get_context("fork")
        with concurrent.futures.ProcessPoolExecutor(jobs, mp_context=context) as pool:
            running = {pool.submit(_run_one, index): index for index in together}
            for done in concurrent.futures.as_completed(running):
                yield running[done], done.result()
    for index in chosen:
        if index not in together:
            yield index, _run_one(index)


def main(description="Runs the interoperability tests.", prefix=""):
    """Runs the selected cases of those whose name has the prefix; returns 1 if any failed."""
    options = _arguments(description)
    Paths.source = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
    Paths.build = os.path.abspath(options.build)
    Paths.peers = os.path.abspath(options.peers or options.build)
    Paths.shm = options.shm
    # The cases are about the network, unless their command lines ask for shared memory.
    os.environ["APUS_SHM"] = "off"
    Process.stall_s = options.stall / 1000
    if options.keep:
        Paths.keep = os.path.abspath(options.keep)
        os.makedirs(Paths.keep, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    chosen = [index for index, (name, _, long, _, extended) in enumerate(_cases)
              if name.startswith(prefix) and any(text in name for text in options.only.split(","))
              and not re.search(options.left_out, name)
              and (options.long or not long and (options.all or not extended))]
    if not chosen:
        sys.exit(f"no case is named like '{options.only}'; --long --list shows all names")
    if options.list:
        print("\n".join(_cases[index][0] for index in chosen))
        return 0
    if os.geteuid() != 0:
        print("skip: network namespaces need root")
        print(f"0 passed, 0 failed, {len(chosen)} skipped")
        return 77
    subprocess.run([os.path.join(Paths.source, "scripts", "lib", "netns"), "gc"], check=False)
    counts = {"ok": 0, "FAIL": 0, "skip": 0}
    for index, (verdict, text, took) in _results(chosen * options.repeat, options.jobs):
        counts[verdict] += 1
        _report(index, verdict, text, took)
    print(f"{counts['ok']} passed, {counts['FAIL']} failed, {counts['skip']} skipped")
    return 1 if counts["FAIL"] else 0
