# SPDX-License-Identifier: Apache-2.0
"""Says what the manual's figures were measured with. The benchmarks of a result file can be of different releases."""

from compare import Result

# The README's table is made of this benchmark, and it gives the usual origin.
HEADLINE = "desk"


def origin(benchmark: Result) -> tuple[str, ...]:
    return (f"Apus {benchmark['version']}", f"commit {benchmark['commit']}", f"`{benchmark['build']}`",
            *benchmark["machine"].split(", "))


def facts(data: dict[str, Result], name: str) -> list[str]:
    """The origin of a benchmark, and the peers of all benchmarks with that origin."""
    own = origin(data[name])
    return [*own, *sorted({peer for other in data.values() if origin(other) == own for peer in other["peers"]})]


def usual(data: dict[str, Result]) -> str:
    return next(name for name in (HEADLINE, *data) if name in data)


def differences(data: dict[str, Result], name: str) -> list[str]:
    return [fact for fact in facts(data, name) if fact not in facts(data, usual(data))]


def mark(data: dict[str, Result], name: str) -> str:
    """What stands below a table of an unusual origin. setup() gives the rest."""
    found = differences(data, name)
    return f"*{', '.join(found[:2])}*" * bool(found)


def setup(data: dict[str, Result]) -> str:
    first = data[usual(data)]
    peers = facts(data, usual(data))[len(origin(first)):]
    others = {mark(data, name): differences(data, name)[2:] for name in data if mark(data, name)}
    return "\n".join([f"Apus {first['version']} (commit {first['commit']}), built with `{first['build']}`.",
                      f"Machine: {first['machine']}. Peers: {', '.join(peers) or 'none'}.",
                      *(f"Marked figures are of {text}" + f" ({', '.join(rest)})" * bool(rest) + "."
                        for text, rest in others.items())])
