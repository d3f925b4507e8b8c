"""python -m tools.input_fuzz [--cases 100000] [--seconds 0] [--from 0] [kind …]: run cases of each
kind, and print the failures.
"""

import argparse
import sys
import time
import traceback
from collections import Counter
from contextlib import suppress
from math import ceil
from random import Random

from tools.input_fuzz.inputs import INPUT_KINDS
from tools.input_fuzz.widget_calls import COMMANDS_PER_CALL

MOST_MEMORY_BYTES = 6 << 30
CASES_PER_CALL = {"ui_commands": COMMANDS_PER_CALL}
"""All other kinds try one case in each call."""


def main() -> int:
    """Returns 1 if a case failed, otherwise 0."""
    parser = argparse.ArgumentParser(prog="python -m tools.input_fuzz")
    parser.add_argument("kinds", nargs="*", metavar="kind", help=f"one of {', '.join(INPUT_KINDS)}")
    parser.add_argument("--cases", type=int, default=100_000)
    parser.add_argument(
        "--seconds", type=float, default=0.0, help="time limit for each kind (0: none)"
    )
    parser.add_argument(
        "--from", type=int, default=0, dest="first", help="number of the first call"
    )
    given = parser.parse_args()
    with suppress(ImportError):  # Windows has no such limit
        import resource  # noqa: PLC0415

        resource.setrlimit(resource.RLIMIT_AS, (MOST_MEMORY_BYTES, MOST_MEMORY_BYTES))
    found = [
        _run(kind, given.first, given.cases, given.seconds) for kind in given.kinds or INPUT_KINDS
    ]
    return int(any(found))


def _run(kind: str, first: int, cases: int, seconds: float) -> bool:
    began, done, found = time.monotonic(), 0, Counter[str]()
    per_call = CASES_PER_CALL.get(kind, 1)
    for number in range(first, first + ceil(cases / per_call)):
        if seconds and time.monotonic() - began > seconds:
            break
        try:
            INPUT_KINDS[kind](Random(f"{kind} {number}"))
        except Exception as error:  # noqa: BLE001  # every undocumented error is a finding
            where = f"{type(error).__name__} in {_place(error)}"
            found[where] += 1
            if found[where] == 1:
                print(f"{kind} {number}: {where}: {str(error)[:200]}", flush=True)
        done += per_call
    print(
        (
            f"{kind}: {done:,} cases in {time.monotonic() - began:.0f} s, "
            f"{found.total():,} failures in {len(found)} places"
        ),
        flush=True,
    )
    return bool(found)


def _place(error: Exception) -> str:
    """The last line of raftcore or widgets in the traceback."""
    frames = traceback.extract_tb(error.__traceback__)
    ours = [
        frame for frame in frames if "raftcore" in frame.filename or "widgets" in frame.filename
    ] or frames
    return f"{'/'.join(ours[-1].filename.split('/')[-2:])}:{ours[-1].lineno}"


if __name__ == "__main__":
    sys.exit(main())
