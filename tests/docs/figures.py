#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the manual shows what bench/results.json holds, says what measured it, and never mixes near and far cores.

Usage: figures.py
"""

import itertools
import re
import sys
import tempfile
import unittest
from pathlib import Path

import manual

sys.path.insert(0, str(manual.ROOT / "bench" / "report"))
import ddsperf  # noqa: E402
import desk  # noqa: E402
import formats  # noqa: E402
import origins  # noqa: E402
import published  # noqa: E402
import render  # noqa: E402
import results  # noqa: E402
import topics  # noqa: E402
import trials  # noqa: E402


class Manual(unittest.TestCase):
    def test_agrees_with_the_result_file(self):
        for path, text in render.files(results.load(render.RESULTS)).items():
            self.assertEqual(manual.read(path) if path.exists() else None, text, f"{path}: run scripts/bench --render")

    def test_headline_is_of_this_release(self):
        release = re.search(r"\bversion: '(\d+\.\d+\.)", manual.read(manual.ROOT / "meson.build"))[1]
        for name, benchmark in results.load(render.RESULTS).items():
            # The other figures may be older. They then show their own version.
            self.assertTrue(benchmark["version"].startswith(release) or name != origins.HEADLINE,
                            f"run scripts/bench --record {name}")
            self.assertEqual(benchmark["time"], 0.1, f"{name}: the manual describes the default of --time")

    def test_figures_from_elsewhere_say_so(self):
        for key in ("version", "machine"):
            data = results.load(render.RESULTS)
            for name in ("ros", "topics", "write"):
                data[name] |= {same: data["desk"][same] for same in ("version", "commit", "build", "machine")}
                data[name][key] = "another one"
            for name in ("setup", "ros", "topics.plain", "write", "failover", "desk", "desk.summary"):
                self.assertEqual("another one" in render.block(name, data, manual.README),
                                 name not in ("failover", "desk", "desk.summary"), name)

    def test_a_part_of_another_commit_says_so(self):
        data = results.load(render.RESULTS)
        data["write"] |= {key: data["desk"][key] for key in ("version", "build", "machine")} | {"commit": "c0ffee"}
        self.assertTrue(render.block("write", data, manual.README).endswith(" *commit c0ffee*."))
        self.assertIn(f"(commit {data['desk']['commit']})", render.block("setup", data, manual.README))

    def test_shows_every_benchmark(self):
        shown = {found[2].partition(".")[0] for page in render.PAGES[1:]
                 for found in render.BLOCK.finditer(manual.read(page))}
        self.assertEqual(shown, {"setup", *published.IN_MANUAL})

    def test_readme_has_no_other_figures(self):
        self.assertNotRegex(render.BLOCK.sub("", manual.read(manual.README)), r"\d (?:[nµm]s|[kM]/s)\b")


def made_up(topic, label, **runs):
    return {"topic": topic, "label": label, "references": [], "failures": 0, "runs": runs}


def rendered(name, benchmark, *rows):
    origin = {"version": "1", "commit": "c0ffee", "build": "cc", "machine": "a box", "peers": []}
    return render.block(name, {benchmark: origin | {"rows": list(rows)}}, manual.README)


class Tables(unittest.TestCase):
    FEED = f"shared memory, {desk.LEADING}"

    @staticmethod
    def delays(ns):
        return {"p50_ns": [ns] * 2, "p99_ns": [900] * 2}

    def test_both_placements_are_shown(self):
        rows = (made_up(self.FEED, "Apus", near=self.delays(150), far=self.delays(400)),
                made_up(self.FEED, "Aeron", near=self.delays(100), far=self.delays(500)))
        summary, table = (rendered(name, "desk", *rows) for name in ("desk.summary", "desk"))
        self.assertIn("| shared memory, near / far | 150 ns / 400 ns |", summary)
        self.assertIn("| 100 ns / 500 ns |  | Not measured", summary)
        self.assertIn(f"| shared memory, far | {desk.LEADING} | Apus | 400 ns | 900 ns |", table)
        self.assertNotIn("never", summary + table)

    def test_a_placement_that_never_occurred_is_named(self):
        row = made_up(self.FEED, "Apus", far=self.delays(400))
        self.assertIn("The cores were never near", rendered("desk", "desk", row))
        self.assertNotIn("never far", rendered("desk", "desk", row))
        self.assertIn("| shared memory, far | 400 ns |", rendered("desk.summary", "desk", row))

    def test_the_summary_leaves_out_a_placement_that_only_a_reference_met(self):
        rows = (made_up(self.FEED, "Apus", near=self.delays(150)),
                made_up(self.FEED, desk.HAND, near=self.delays(100), far=self.delays(300)))
        self.assertIn("| shared memory, near | 150 ns | Not measured |  | Not measured | 100 ns |",
                      rendered("desk.summary", "desk", *rows))

    def test_the_summary_names_a_peer_that_is_slower_than_the_feed(self):
        flood = f"shared memory, {desk.FLOOD}"
        for rate, text in ((4e4, "Falls behind"), (4e5, "Not measured")):
            rows = (made_up(self.FEED, "Apus", near=self.delays(150)),
                    made_up(flood, desk.FAST_DDS, near={"samples_per_second": [rate]}))
            self.assertIn(f"| 150 ns | Not measured |  | {text} |", rendered("desk.summary", "desk", *rows))

    def test_ports_lead_and_stay_apart(self):
        rows = (made_up(self.FEED, "Apus", near=self.delays(150)),
                made_up(f"memif, {desk.LEADING}", "bare frames", near=self.delays(200)),
                made_up(f"memif, {desk.LEADING}", "Apus", near=self.delays(400)) | {"references": ["bare frames"]},
                made_up(f"AF_XDP, {desk.FLOOD}", "Apus", far={"samples_per_second": [3e6]}))
        summary, delays, rates = (rendered(name, "desk", *rows) for name in ("desk.summary", "desk", "desk.rate"))
        self.assertEqual(summary.splitlines()[2:5:2], [
            "| Median delay | DPDK on memif, near | 400 ns |  |  |  | 200 ns |",
            "|  | kernel UDP socket" + " | Not measured" * 5 + " |"])
        self.assertIn(f"| memif, near | {desk.LEADING} | bare frames | 200 ns | 900 ns |\n"
                      "|  |  | Apus | 400 ns, 2.0× | 900 ns |\n| shared memory, near |", delays)
        self.assertIn("| AF_XDP | Not measured |", delays)
        self.assertIn("| AF_XDP, far | Apus | 3.00 M/s |\n| memif | Not measured |", rates)

    def test_a_row_shows_only_where_it_ran(self):
        text = rendered("desk", "desk", made_up(self.FEED, "Apus", near=self.delays(150), far=self.delays(400)),
                        made_up(self.FEED, "Aeron", far=self.delays(500)))
        self.assertEqual((text.count("Apus"), text.count("Aeron")), (2, 1))
        self.assertIn("\n2 rounds.", text)

    def test_no_tuned_row_is_below_its_default_row(self):
        label = "Aeron, shared memory"
        text = rendered("topics.plain", "topics",
                        made_up(topics.DEFAULTS, label, far=self.delays(800) | {"samples_per_second": [15e6]},
                                near=self.delays(200) | {"samples_per_second": [20e6]}),
                        made_up(topics.PLAIN, label, far=self.delays(600) | {"samples_per_second": [10e6]},
                                near=self.delays(300) | {"samples_per_second": [30e6]}))
        self.assertIn("near | Aeron | 100 ns | 450 ns | 30.0 M/s |", text)
        self.assertIn("far | Aeron | 300 ns | 450 ns | 15.0 M/s |", text)


class Method(unittest.TestCase):
    def test_placements_stay_apart(self):
        places = itertools.chain(["near"] * 3, ["far"] * 5, itertools.repeat("near"))

        def job(label, rates, *references):
            return results.Job("Tick", label, lambda: {"placement": (place := next(places)),
                                                       "samples_per_second": rates[place]}, references)

        rows = results.measure([job("C", {"near": 8e6, "far": 1e6}), job("arrays", {"near": 4e6, "far": 9e5}, "C"),
                                results.Job("Tick", "broken", lambda: {"failure": "on purpose"})], 1000, 5)
        near, far, _ = (render.row_table("python", figures) for figures in results.by_placement(rows))
        self.assertIn("| arrays | 4.00 M/s, 0.50× |", near)
        self.assertIn("5 rounds on near cores. Failed runs: 2 of Tick, broken.", near)
        self.assertIn("| arrays | 900 k/s, 0.90× |", far)

    def test_every_row_runs_although_the_time_is_over(self):
        rows = results.measure([results.Job(topic, "", lambda: {"n": 1}) for topic in "ab"], -1, 5)
        self.assertEqual([row["runs"] for row in rows], [{"any": {"n": [1]}}] * 2)

    def test_spread_is_shown(self):
        self.assertEqual(formats.spread_text(formats.time_text, 5100, 4900, 9999), "5.10 µs (4.90–10.0)")
        self.assertEqual(formats.spread_text(formats.time_text, 1100, 900, 1200), "1.10 µs (900 ns–1.20 µs)")

    def test_a_rare_placement_gets_its_rounds(self):
        places = itertools.chain(["far"] * 20, itertools.repeat("near"))
        rows = results.measure([results.Job(topic, "", lambda: {"placement": next(places), "n": 1}, (), topic == "shm")
                                for topic in ("shm", "UDP")], 1000, 3)
        self.assertEqual([{place: len(runs["n"]) for place, runs in row["runs"].items()} for row in rows],
                         [{"far": 17, "near": 3}, {"far": 3}])

    def test_best_tuning_wins(self):
        blocks = {"fails": {"failure": "lost"}, "quick": {"p50_ns": 1, "samples_per_second": 1},
                  "batched": {"p50_ns": 9, "samples_per_second": 9}}
        self.assertEqual([trials.Trials(list(blocks), mode, False).choose("far", blocks.get)
                          for mode in ("latency", "stream")], ["quick", "batched"])

    def test_trials_of_two_placements_are_not_compared(self):
        rates = {"near": {"spins": 30, "backs off": 25}, "far": {"spins": 10, "backs off": 15}}
        places = itertools.chain(["near"], ["far"] * 4, itertools.repeat("near"))

        def trial(tuning):
            return {"placement": (place := next(places)), "samples_per_second": rates[place][tuning]}

        tried = trials.Trials(["spins", "backs off"], "stream", True)
        self.assertEqual([tried.choose(place, trial) for place in ("near", "near", "far")],
                         ["backs off", "spins", "backs off"])
        self.assertEqual(str(tried), "far: backs off; near: spins")

    def test_trials_include_the_default_settings(self):
        rows = {(row.topic, row.label): row for row in topics.topic_rows("no build")}
        for (topic, label), row in rows.items():
            if topic == topics.DEFAULTS and label != topics.WAKE_UP:
                for mode in row.modes:
                    self.assertTrue(any("--defaults" in one for one in rows[topics.PLAIN, label].tunings[mode]), label)
            elif row.program == "aeron":
                self.assertIn(topics.BACK_OFF, row.tunings["stream"])

    def test_ddsperf_counts_from_its_second_report(self):
        first = "[7] 1.000  rate 1.00 kS/s\n"
        self.assertIn("failure", ddsperf.parse("stream", first))
        self.assertEqual(ddsperf.parse("stream", first + "[7] 2.000  rate 2.50 kS/s"), {"samples_per_second": 2500})
        self.assertEqual(ddsperf.parse("latency", "[7] 2.001  50% 1.5us 99% 4.0us"), {"p50_ns": 3000, "p99_ns": 8000})

    def test_unconfirmed_ratio_is_marked(self):
        self.assertEqual(results.ratio([2, 4, 8], [1, 2, 4]), "2.0")
        self.assertEqual(results.ratio([4, 8, 2], [1, 2, 4]), "≈2.0")

    def test_one_benchmark_is_replaced(self):
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder, "results.json")
            for name, value in (("a", 1), ("b", 2), ("a", 3)):
                results.save(path, name, {"rows": [{"n": [value]}]})
            self.assertEqual(results.load(path), {"a": {"rows": [{"n": [3]}]}, "b": {"rows": [{"n": [2]}]}})


if __name__ == "__main__":
    unittest.main()
