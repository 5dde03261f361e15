# SPDX-License-Identifier: Apache-2.0
"""The result file behind the manual's figures: how runs are scheduled, stored and summarised.

The file maps each benchmark to its set-up and rows. A row keeps every run, as row["runs"][placement][key], a list in
the order of the rounds. The placement is "near", "far", or "any" where the distance of the cores is not measured.
"""

import collections
import dataclasses
import json
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Optional

from compare import Result

ENOUGH_ROUNDS = 5
# The quotient of two medians and the median of the rounds' quotients agree if they are within this factor.
AGREEMENT = 1.15
# Jobs that need both placements stay so many rounds ahead of the others, because one placement can be rare.
LEAD_ROUNDS = 2
PLACEMENTS = ("near", "far")


@dataclasses.dataclass(eq=False)
class Job:
    """Measures some keys of a row once. Its result may also have "placement", or only "failure"."""

    topic: str
    label: str
    run: Callable[[], Result]
    references: tuple[str, ...] = ()  # labels of rows with the same topic
    needs_both_placements: bool = False


def attempt(job: Job) -> Result:
    try:
        return job.run()
    except (OSError, ValueError, subprocess.SubprocessError) as error:
        return {"failure": str(error)}


def next_job(counts: dict[Job, collections.Counter[str]], placement: str, rounds: int) -> Optional[Job]:
    """The job with the fewest runs where the cores were last seen.

    So each placement has its own rounds, which go on when the host moves the cores back. Once a placement has all its
    rounds, only the jobs that need both go on, until they have the rounds of the other.
    """
    has_rounds = any(all(count[one] >= rounds for count in counts.values()) for one in (*PLACEMENTS, "any"))
    waiting = [job for job, count in counts.items()
               if not has_rounds or (job.needs_both_placements and min(count[one] for one in PLACEMENTS) < rounds)]
    waiting.sort(key=lambda job: counts[job][placement] - LEAD_ROUNDS * job.needs_both_placements)
    return waiting[0] if waiting else None


def measure(jobs: list[Job], seconds: float, rounds: int) -> list[Result]:
    """Runs each job once, and then in turns until the time is over or no job lacks a round."""
    rows: dict[tuple[str, str], Result] = {
        (job.topic, job.label): {"topic": job.topic, "label": job.label, "references": list(job.references),
                                 "failures": 0, "runs": {}} for job in jobs}
    counts: dict[Job, collections.Counter[str]] = {job: collections.Counter() for job in jobs}
    end, placement, untried = time.monotonic() + seconds, "any", list(jobs)
    while counts and (untried or time.monotonic() < end):
        job = untried.pop(0) if untried else next_job(counts, placement, rounds)
        if job is None:
            break
        row, result = rows[job.topic, job.label], attempt(job)
        if "failure" in result:
            print(f"bench: failed: {job.topic}, {job.label}: {result['failure']}", file=sys.stderr)
            row["failures"] += 1
            if row["failures"] > 1:  # a failure can take a minute from the other rows
                del counts[job]
            continue
        placement = result.pop("placement", "any")
        counts[job][placement] += 1
        for key, value in result.items():
            row["runs"].setdefault(placement, {}).setdefault(key, []).append(float(f"{value:.4g}"))
    return list(rows.values())


def load(path: Path) -> dict[str, Result]:
    return dict(json.loads(path.read_text(encoding="utf-8"))) if path.exists() else {}


def save(path: Path, name: str, benchmark: Result) -> None:
    """Replaces one benchmark. Each row gets one line."""
    text = json.dumps(load(path) | {name: benchmark}, indent=1)
    draft = path.with_suffix(".draft")
    draft.write_text(re.sub(r"\n {4,}|\n {3}(?=})", "", text) + "\n", encoding="utf-8")
    draft.replace(path)


class Figures:
    """The runs of one benchmark in one placement."""

    def __init__(self, rows: list[Result], placement: str) -> None:
        self.rows, self.placement = rows, placement
        self.runs = {(row["topic"], row["label"]): row["runs"].get(placement, {}) for row in rows}
        # The number of rounds of each figure that any placement has.
        self.rounds = [len(self.values(row["topic"], row["label"], key))
                       for row in rows for key in {key for runs in row["runs"].values() for key in runs}] or [0]

    def values(self, topic: str, label: str, key: str) -> list[float]:
        return list(self.runs.get((topic, label), {}).get(key, []))

    def median(self, topic: str, label: str, key: str) -> Optional[float]:
        values = self.values(topic, label, key)
        return statistics.median(values) if values else None

    def caption(self) -> str:
        return caption(self.rounds, self.rows, f" on {self.placement} cores" * (self.placement != "any"))


def caption(rounds: list[int], rows: list[Result], where: str = "") -> str:
    low, high = min(rounds), max(rounds)
    failures = "; ".join(f"{row['failures']} of {row['topic']}, {row['label']}".rstrip(", ")
                         for row in rows if row["failures"])
    return (f"{low} to " * (low < high) + f"{high} round{'s' * (high != 1)}{where}"
            + f". Failed runs: {failures}" * bool(failures) + ".")


def by_placement(rows: list[Result]) -> list[Figures]:
    """The placement to show comes first: near cores, unless they have too few rounds and far ones have more."""
    return sorted((Figures(rows, placement) for placement in ("near", "far", "any")),
                  key=lambda figures: -sum(min(count, ENOUGH_ROUNDS) for count in figures.rounds))


def ratio(ours: list[float], theirs: list[float]) -> str:
    """The quotient of the medians, marked with ≈ unless the single rounds confirm it."""
    pairs = [own / other for own, other in zip(ours, theirs) if other]
    if not pairs or not statistics.median(theirs):
        return ""
    quotient = statistics.median(ours) / statistics.median(theirs)
    agrees = len(pairs) > 1 and quotient / AGREEMENT <= statistics.median(pairs) <= quotient * AGREEMENT
    return "≈" * (not agrees) + (f"{quotient:,.0f}" if quotient >= 9.95 else f"{quotient:#.2g}")
