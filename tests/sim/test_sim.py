#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests the simulator itself: runs repeat exactly, the network does what a scene says, and checks can fail."""
import re
import statistics
import subprocess
import sys
import unittest

SIM = sys.argv.pop(1)


def run(words):
    return subprocess.run([SIM, *words.split()], capture_output=True, text=True, timeout=120, check=False)


def figure(name, words):
    return float(re.search(rf"\b{name}=([\d.]+)", run(words).stdout)[1])


class Simulator(unittest.TestCase):
    def test_a_seed_repeats_alone_in_a_range_and_as_words(self):
        digests = re.findall(r"digest \w+", run("--report --seed 1-10").stdout)
        self.assertEqual(len(set(digests)), 10)
        for seed, digest in enumerate(digests, 1):
            trace = run(f"--trace --seed {seed}").stdout
            self.assertIn(digest, trace)
            again = run("--trace " + run(f"--print --seed {seed}").stdout).stdout
            # The log names the keystore, which is a new temporary folder in each run.
            trace, again = (re.sub(r"apus-keystore-\w+", "", text) for text in (trace, again))
            self.assertTrue(re.findall(r".* us .*", trace) == re.findall(r".* us .*", again), seed)

    def test_links_delay_limit_and_lose(self):
        feed = "reliable=0 rate=1k count=1000 "
        self.assertAlmostEqual(figure("p50", feed + "delay=20ms"), 20000, delta=700)
        self.assertAlmostEqual(figure("goodput", "size=8k count=200 link=10M"), 8.5, delta=1)
        self.assertAlmostEqual(figure("received", feed + "loss=10%"), 900, delta=40)
        self.assertAlmostEqual(figure("received", feed + "outage node=0 at=100ms for=300ms"), 700, delta=2)
        self.assertEqual(figure("received", feed + "outage node=1 at=100ms for=300ms"), 1000)

    def test_paths_have_policers_tunnels_and_changes(self):
        # 8.8 Mbit/s on the wire, to a reader that gives no feedback.
        feed = "reliable=0 size=960 rate=1k count=1000 node node vendor=1 "
        self.assertAlmostEqual(figure("overrun", feed + "police=4.4M police_burst=3k"), 200, delta=10)
        self.assertAlmostEqual(figure("queue50", feed + "down=4M queue=50k"), 100, delta=5)
        self.assertAlmostEqual(figure("share", feed + "down=4M"), 87, delta=3)
        self.assertAlmostEqual(figure("received", "up=4.4M up_queue=3k " + feed), 500, delta=25)
        self.assertAlmostEqual(figure("p50", feed + "change node=1 at=300ms delay=20ms"), 20000, delta=700)
        self.assertEqual(figure("received", feed + "path_mtu=900"), 0)
        self.assertEqual(figure("received", feed + "path_mtu=900 icmp=1"), 1000)

    def test_a_download_fills_a_deep_queue_as_cubic_does(self):
        scene = "count=80 rate=10 after=2s node node down=20M queue=500k tcp node=1"
        self.assertGreater(figure("tcp_share", scene), 90)
        self.assertAlmostEqual(figure("queue50", scene), 170, delta=25)

    def test_nat_admits_only_answers_and_a_backup_outlasts_an_outage(self):
        self.assertEqual(figure("received", "node node nat=1"), 1000)
        self.assertIn("FAIL matches", run("node peers=10.0.0.2 node nat=1 peers=").stdout)
        self.assertEqual(figure("received", "reliable=0 rate=1k settle=1s send.paths=2 backup outage network=0"), 1000)

    def test_nodes_freeze_and_crash(self):
        feed = "reliable=0 rate=1k count=1000 "
        self.assertAlmostEqual(figure("max", feed + "freeze node=1 at=100ms for=300ms"), 300000, delta=10000)
        self.assertAlmostEqual(figure("received", feed + "crash node=0 at=250ms"), 250, delta=2)

    def test_a_crowd_repeats_a_withheld_opening_without_being_asked_again(self):
        reports = run("--runs 5 --report readers=24 count=1 delay=30ms").stdout
        self.assertLess(statistics.median(map(int, re.findall(r"with (\d+) packets", reports))), 5000)

    def test_each_kind_of_safety_finds_a_planted_fault(self):
        scenes = dict.fromkeys(["crashes", "content", "order", "holes", "loss-counts", "current", "probes"], "")
        scenes |= {"filters": "keys=10 watch=50%", "deadlines": "deadline=100ms", "lifespans": "lifespan=9ms take=5ms",
                   "coherence": "coherent=1 burst=10 size=1k reliable=0 node node loss=10%",
                   "best-effort": "reliable=0 rate=1k",
                   "group-order": "ordered=1 topic take=1ms topic",
                   "ownership": "exclusive=1 rate=1k writer strength=1 writer"}
        if "secure=1" in run("--print --seed 8").stdout:
            scenes["secrecy"] = "secure=1"
        for check, words in scenes.items():
            with self.subTest(check):
                self.assertEqual(run(f"--safety count=100 {words}").returncode, 0)
                self.assertIn(f"FAIL {check}", run(f"--plant {check} count=100 {words}").stdout)

    def test_checks_resume_after_an_outage_a_failover_and_a_new_filter(self):
        for words in ["outage at=1s for=6s", "outage node=0 at=1s for=25s", "outage node=1 at=1s for=25s",
                      "refilter=20s", "exclusive=1 writer writer node=2 strength=1 crash node=2 at=1s"]:
            scene = "--safety count=380 rate=10 " + words
            self.assertEqual(run(scene).returncode, 0, words)
            for check in ["order", "holes", "current"]:
                self.assertIn(f"FAIL {check}", run(f"--plant {check}@35s {scene}").stdout, words)

    def test_the_median_decides_within_a_wide_bound(self):
        scene = "--runs 21 reliable=0 rate=1k count=100 loss=10% "
        counts = sorted(map(int, re.findall(r"received=(\d+)", run("--report " + scene).stdout)))
        self.assertLess(counts[0], counts[10])
        for words, start, status in [(f"received>{counts[10] - 1}", "", 0), (f"received>{counts[10]}", "MISS", 1),
                                     (f"received>{counts[10] - 1} worst=1", "FAIL", 1),
                                     ("received>1k known=expectations", "KNOW", 0)]:
            result = run(scene + words)
            self.assertEqual((result.stdout[:4], result.returncode), (start, status), words)
        self.assertIn("FAIL holes", run("--runs 3 --plant holes known=all").stdout)

    def test_broken_promises_fail(self):
        for check, words in [
            ("holes", "demote.after=100ms max_samples=8 rate=1k count=3000 outage node=0 at=1ms for=2s"),
            ("stalls", "batch=60k batch_delay=1s count=1"),
            ("bytes", "filter=10% filter.disable_writer_filtering=on"),
            ("silence", "heartbeat.period=1ms count=1 crash node=1"),
            ("matches", "node domain=1 node domain=2"),
            ("shares", "saturates=1 until=1s link=10M size=1k limit=500k"),
            ("overruns", "saturates=1 until=1s reliable=0 size=1k rate=1k node node vendor=1 police=2M"),
            ("queues", "saturates=1 until=1s reliable=0 size=1k rate=1k node node vendor=1 down=2M"),
            ("expectations", "p50<1us"),
        ]:
            result = run(words)
            self.assertRegex(result.stdout, f"(FAIL|MISS) {check} ")
            self.assertEqual(result.returncode, 1)

    def test_wrong_words_are_named(self):
        for words in ["sise=1", "size=big", "loss=200%", "reader rate=1", "speed<1", "--with nothing"]:
            result = run(words)
            self.assertNotEqual(result.returncode, 0)
            self.assertRegex(result.stderr, "sise|big|loss|rate|speed|nothing")


if __name__ == "__main__":
    unittest.main()
