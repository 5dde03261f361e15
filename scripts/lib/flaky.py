# SPDX-License-Identifier: Apache-2.0
"""Decides whether failed tests get a second run.

Many tests wait for protocol timers, and a shared host can stall a process for longer than such a
timer. The test runners therefore run a failed test once more, with no other test beside it. A test
that passes then is reported as flaky, with the output of its failure, and does not fail the run.
"""
import re

LABEL = "FLAKY"
# More failures in one suite than this are not chance.
RETRIES_MAX = 4
# A stall explains none of these: a sanitizer's report, a crash, a failed assert(), a malformed frame.
NEVER_TIMING = re.compile(r"Sanitizer|runtime error:|SIG(SEGV|ABRT|BUS|ILL|FPE)|Segmentation fault|Assertion `"
                          r"|failed with exception|exit code -(4|6|7|8|11)\b|tshark objects")


def may_retry(outputs: list[str]) -> bool:
    """Takes the output of each failed test of a suite. One real fault makes a retry pointless."""
    return 0 < len(outputs) <= RETRIES_MAX and not any(NEVER_TIMING.search(output) for output in outputs)
