"""Counts how the commands of an application ended in a hunt, and how long its runs were."""

from collections import Counter
from collections.abc import Collection, Iterable
from typing import Self

from msgspec import Struct, field

from raftcore.checks.format import counted
from raftcore.fuzz.application import SETUP_CLIENT
from raftcore.fuzz.sent_commands import SentCommand, sent_commands
from raftcore.statemachine.command_text import format_command
from raftcore.trace.trace import Trace

SUCCEEDED = "succeeded"
REFUSED = "refused"
RAISED = "raised"
UNKNOWN = "unknown"


class CommandCoverage(Struct):
    """What the clients have done in one or more runs.

    Attributes:
        outcomes: The number of commands by verb and outcome, without the setup.
        expected: The custom verbs that the setup does not use, so that clients should send them.
        runs: The number of runs.
        total_ms: The simulated time of all runs.
        longest_ms: The simulated time of the longest run.
        latest_ms: The latest time at which a command was sent.
        most_commands: The highest number of commands in a run.
    """

    outcomes: Counter[tuple[str, str]] = field(default_factory=Counter)
    expected: set[str] = field(default_factory=set)
    runs: int = 0
    total_ms: float = 0.0
    longest_ms: float = 0.0
    latest_ms: float = 0.0
    most_commands: int = 0

    @classmethod
    def of(cls, trace: Trace, verbs: Iterable[str], clients: Collection[str] | None = None) -> Self:
        """The coverage of one run that has these custom commands.

        If `clients` run programs, only they count. Other clients read as part of a fault.
        """
        run = cls(expected=set(verbs), runs=1, total_ms=trace.end_ms, longest_ms=trace.end_ms)
        for sent in sent_commands(trace):
            verb = format_command(sent.invoked.command).partition(" ")[0]
            run.latest_ms = sent.invoked.at_ms
            if sent.invoked.client == SETUP_CLIENT:
                run.expected.discard(verb)
            elif clients is None or sent.invoked.client in clients:
                run.outcomes[verb, _outcome(sent)] += 1
        run.most_commands = run.outcomes.total()
        return run

    def add(self, other: Self) -> None:
        self.outcomes += other.outcomes
        self.expected |= other.expected
        self.runs += other.runs
        self.total_ms += other.total_ms
        self.longest_ms = max(self.longest_ms, other.longest_ms)
        self.latest_ms = max(self.latest_ms, other.latest_ms)
        self.most_commands = max(self.most_commands, other.most_commands)

    def lines(self) -> list[str]:
        """A line for each command, and one about the lengths of the runs."""
        if not self.runs:
            return []
        lengths = (
            f"runs lasted {self.total_ms / self.runs / 1_000:,.1f} simulated seconds on average "
            f"and {self.longest_ms / 1_000:,.1f} at most, with up to "
            f"{counted(self.most_commands, 'command')}; none was sent after "
            f"{self.latest_ms / 1_000:,.1f} s"
        )
        return [*(f"{verb}: {self._counts(verb)}" for verb in self._verbs()), lengths]

    def warnings(self) -> list[str]:
        """A sentence for each command that never succeeded."""
        if self.runs and not self._verbs():
            return [
                (
                    "the clients sent no command, so the hunt has not tested them. Check if an "
                    "`except` in a client program hides a mistake"
                )
            ]
        return [
            f"the command {verb} never succeeded ({self._counts(verb)}), so the hunt has not "
            "tested its effect. Check the setup and what the clients send"
            for verb in self._verbs()
            if not self.outcomes[verb, SUCCEEDED]
        ]

    def _verbs(self) -> list[str]:
        return sorted(self.expected | {verb for verb, _ in self.outcomes})

    def _counts(self, verb: str) -> str:
        counts = {one: self.outcomes[verb, one] for one in (SUCCEEDED, REFUSED, RAISED, UNKNOWN)}
        if not any(counts.values()):
            return "never sent"
        return ", ".join(f"{count:,} {outcome}" for outcome, count in counts.items())


def _outcome(sent: SentCommand) -> str:
    if sent.result is None:
        return SUCCEEDED if sent.execution and sent.execution.changes else UNKNOWN
    if sent.result.ok:
        return SUCCEEDED
    return RAISED if sent.has_raised else REFUSED
