# SPDX-License-Identifier: Apache-2.0
"""The rows of scripts/bench about a desk's feed (bench/desk/desk.h): several topics, random bursts, and one loop."""

from compare import Column, Group, Row, settings

HAND, AERON, APUS = "by hand", "Aeron", "Apus"
BY_POLL = f"{APUS}, send.thread = worker"
BURSTS = ["--burst", "8"]


def feed(kind: str, topics: int = 1, *options: str) -> list[str]:
    return ["--type", kind, "--topics", str(topics), *options]


QUOTES = feed("quote", 16, "--last", *BURSTS)
LEADING = "quotes in bursts, 16 topics"
SHARED_MEMORY = {
    "single ticks": feed("tick"),
    "ticks in bursts": feed("tick", 1, *BURSTS),
    "single quotes, 16 topics": feed("quote", 16, "--last"),
    LEADING: QUOTES,
    "quotes in bursts, 64 topics": feed("quote", 64, "--last", *BURSTS),
    "books in bursts, 16 topics": feed("book", 16, *BURSTS),
    "1 KiB in bursts": feed("page", 1, *BURSTS),
}
UDP = {
    "single ticks at 20 k/s": feed("tick", 1, "--rate", "20000"),
    "ticks in bursts": feed("tick", 1, *BURSTS),
    "single ticks at 500 k/s": feed("tick", 1, "--rate", "500000"),
    LEADING: QUOTES,
}
# Further ways to read the leading feed in shared memory. The references have no counterpart.
VARIANTS = {
    "infos": ["--call", "infos"],
    "loans": ["--call", "loans"],
    "apus_take_next()": ["--call", "next"],
    "KEEP_LAST 1": ["--depth", "1"],
    "filter, deadline and standby": ["--filter", "--standby"],
    "waitset": ["--waitset"],
    "worker thread": settings("worker.mode=spawned"),
}


def rows(_: str) -> list[Row]:
    def contenders(topic: str, options: list[str], more: dict[str, list[str]]) -> list[Row]:
        return [Row(topic, HAND, "desk_hand", options, modes=("stream",)),
                Row(topic, AERON, "desk_aeron", options, modes=("stream",)),
                *(Row(topic, label, "desk_apus", options + words, AERON, ("stream",), second_reference=HAND)
                  for label, words in ({APUS: []} | more).items())]

    variants = {f"{APUS}, {name}": words for name, words in VARIANTS.items()}
    return [*(row for name, options in SHARED_MEMORY.items()
              for row in contenders(f"shared memory, {name}", options, variants if name == LEADING else {})),
            *(row for name, options in UDP.items()
              for row in contenders(f"UDP, {name}", options + ["--route", "udp"],
                                    {BY_POLL: settings("send.thread=worker")} if "bursts" in name else {}))]


GROUPS = {"desk": Group(rows, (Column("Delay, p50", "stream", "p50_ns"), Column("p99", "stream", "p99_ns")))}
