# SPDX-License-Identifier: Apache-2.0
"""Chooses among the tunings of a row by short trials.

The distance of the cores changes a figure more than most tunings do, so only trials of one placement are compared.
"""

import collections
import math
from collections.abc import Callable
from typing import Any, Optional


def merit(mode: str, block: dict[str, Any]) -> float:
    """More is better. A failed run has none."""
    if mode == "stream" and block.get("p99_ns"):  # the stream follows a schedule, so its delay counts
        return float(1 / block["p99_ns"])
    return block.get("samples_per_second", 0) if mode == "stream" else 1 / (block.get("p50_ns") or math.inf)


class Trials:
    """The trials of one row in one mode. With `is_by_placement`, near and far cores each get their own choice."""

    def __init__(self, tunings: list[str], mode: str, is_by_placement: bool) -> None:
        self.tunings, self.mode, self.is_by_placement = tunings, mode, is_by_placement
        self.merits: dict[str, dict[str, list[float]]] = collections.defaultdict(dict)
        self.choices: dict[str, str] = {}

    def next_trial(self, placement: str) -> Optional[str]:
        """The better two get a second trial, because the host may have disturbed the first."""
        merits = self.merits[placement]
        finalists = sorted(merits, key=lambda tuning: -max(merits[tuning]))[:2]
        return next(iter([tuning for tuning in self.tunings if tuning not in merits]
                         or [tuning for tuning in finalists if len(merits[tuning]) < 2]), None)

    def choose(self, placement: str, trial: Callable[[str], dict[str, Any]]) -> str:
        """The best tuning for where the cores are. `placement` is where they were last seen."""
        if self.choices and not self.is_by_placement:
            return next(iter(self.choices.values()))
        while (tuning := self.next_trial(placement)) is not None:
            block = trial(tuning)
            placement = block.get("placement", placement)
            self.merits[placement].setdefault(tuning, []).append(merit(self.mode, block))
        merits = self.merits[placement]
        return self.choices.setdefault(placement, max(merits, key=lambda one: max(merits[one])))

    def __str__(self) -> str:
        if len(set(self.choices.values())) > 1:
            return "; ".join(f"{placement}: {tuning}" for placement, tuning in self.choices.items())
        return next(iter(self.choices.values()))
