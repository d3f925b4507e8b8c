"""The command `python -m raftcore swarm`, which runs many random clusters."""

import argparse
import sys

from raftcore.custom_rules.rulebook import CORRECT
from raftcore.fuzz import swarm
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.hunt import minimize
from raftcore.fuzz.progress_line import ProgressLine
from raftcore.fuzz.run_statistics import ALL_PROPERTIES
from raftcore.fuzz.runner import run_seed
from raftcore.workers import count_cores


def add_commands(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    """Describe the command."""
    command = commands.add_parser(
        "swarm", help="run many random clusters with faults, and check them"
    )
    command.set_defaults(run=run)
    command.add_argument(
        "--seeds", type=_count, default=1_000, metavar="N", help="number of runs (1,000)"
    )
    command.add_argument(
        "--first", type=int, default=0, metavar="SEED", help="seed of the first run (0)"
    )
    command.add_argument(
        "--cores",
        type=_count,
        default=count_cores(None),
        metavar="N",
        help="worker processes (all cores)",
    )
    command.add_argument(
        "--limit",
        type=_count,
        default=None,
        metavar="SECONDS",
        help="start no more runs after this time",
    )
    command.add_argument(
        "--seed", type=int, default=None, help="repeat one run, and shrink its failure"
    )


def run(wanted: argparse.Namespace) -> int:
    """Run the command.

    Returns 0 where every check passed, 1 where a run failed, and 130 after an interrupt.
    """
    screen = Terminal()
    try:
        return _repeat(wanted.seed, screen) if wanted.seed is not None else _swarm(wanted, screen)
    except KeyboardInterrupt:
        screen.print_line(f"interrupted: {screen.progress.last}")
        return 130


def _count(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text!r} must be a whole number, 1 or more")
    return int(text)


class Terminal:
    """Prints results, with the progress line below them."""

    def __init__(self) -> None:
        self.progress = ProgressLine(sys.stderr)

    def print_line(self, line: str) -> None:
        """Print a line that stays."""
        self.progress.clear()
        sys.stdout.write(f"{line}\n")
        sys.stdout.flush()

    def print_failure(self, seed: int, failure: Failure) -> None:
        """Print one line, with the command that repeats the run."""
        self.print_line(
            f"FAILED seed {seed}: {failure.violation}  — repeat: "
            f"python -m raftcore swarm --seed {seed}"
        )


def _swarm(wanted: argparse.Namespace, screen: Terminal) -> int:
    seeds = range(wanted.first, wanted.first + wanted.seeds)
    result = swarm(
        seeds=seeds,
        cores=wanted.cores,
        limit_s=wanted.limit,
        on_failure=screen.print_failure,
        on_progress=screen.progress,
    )
    screen.print_line(f"{result.table()}\n\n{result}")
    return 1 if result.failed else 0


def _repeat(seed: int, screen: Terminal) -> int:
    result = run_seed(seed)
    failure = result.failure
    if failure is None:
        idle = [name for name in ALL_PROPERTIES if name not in result.properties]
        screen.print_line(
            f"seed {seed}: {result.verdict}"
            + (f"\nnot exercised: {', '.join(idle)}" if idle else "")
        )
        screen.print_line(f"situations: {', '.join(result.situations)}")
        return 0
    screen.print_line(f"seed {seed}: {failure.violation}")
    found = minimize(seed, failure, CORRECT, screen.progress)
    screen.print_line(f"{found}\n\n{found.as_code()}")
    return 1
