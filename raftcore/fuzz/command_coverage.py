"""Counts how the commands of an application ended in a hunt, and how long its runs were."""

from collections import Counter
from collections.abc import Collection, Iterable
from typing import Self

from msgspec import Struct, field

from raftcore.cluster.program_state import ProgramState
from raftcore.fuzz.application import SETUP_CLIENT
from raftcore.fuzz.sent_commands import SentCommand, sent_commands
from raftcore.statemachine.command_text import format_command
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import StopWorkload
from raftcore.vocabulary.scenario import Scenario
from raftcore.vocabulary.wording import counted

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
        unfinished: For each program, the number of runs that ended before it did.
        waits: For each of those programs, where it waited at the end of the first such run.
        stuck: For each verb of those programs, the number of runs in which it no longer succeeded
            after the faults.
    """

    outcomes: Counter[tuple[str, str]] = field(default_factory=Counter)
    expected: set[str] = field(default_factory=set)
    runs: int = 0
    total_ms: float = 0.0
    longest_ms: float = 0.0
    latest_ms: float = 0.0
    most_commands: int = 0
    unfinished: Counter[str] = field(default_factory=Counter)
    waits: dict[str, str] = field(default_factory=dict)
    stuck: Counter[str] = field(default_factory=Counter)

    @classmethod
    def of(cls, trace: Trace, verbs: Iterable[str], clients: Collection[str] | None = None) -> Self:
        """The coverage of one run that has these custom commands.

        If `clients` run programs, only they count. Other clients read as part of a fault.
        """
        run = cls(expected=set(verbs), runs=1, total_ms=trace.end_ms, longest_ms=trace.end_ms)
        for sent in sent_commands(trace):
            verb = _verb(sent)
            run.latest_ms = sent.invoked.at_ms
            if sent.invoked.client == SETUP_CLIENT:
                run.expected.discard(verb)
            elif clients is None or sent.invoked.client in clients:
                run.outcomes[verb, _outcome(sent)] += 1
        run.most_commands = run.outcomes.total()
        return run

    def add_unfinished(
        self, trace: Trace, scenario: Scenario, programs: Collection[ProgramState]
    ) -> None:
        """Count the programs that this run has stopped, and their commands that got stuck.

        A command counts if it only failed after the faults, or if it is no longer sent although a
        client had repeated it. One that each client sends once, at its start, does not count.
        """
        running = {program.client: program.name for program in programs if program.is_unfinished}
        stops = (place for place, one in enumerate(scenario.actions) if type(one) is StopWorkload)
        stop = next(stops, None)
        if not running or stop is None:
            return
        healed_ms = scenario.actions[stop - 1].at_ms
        earlier: Counter[tuple[str, str]] = Counter()
        expected: set[str] = set()
        succeeded: set[str] = set()
        for sent in sent_commands(trace):
            client = sent.invoked.client
            outcome = _outcome(sent)
            is_after_faults = sent.answer is None or sent.answer.at_ms >= healed_ms
            if outcome == SUCCEEDED and is_after_faults:
                succeeded.add(_verb(sent))
            elif outcome == SUCCEEDED and client in running:
                earlier[client, _verb(sent)] += 1
            elif outcome != UNKNOWN and is_after_faults and client in running:
                expected.add(_verb(sent))
        expected.update(verb for (_, verb), count in earlier.items() if count > 1)
        self.unfinished.update(set(running.values()))
        for program in programs:
            if program.is_unfinished:
                self.waits.setdefault(program.name, str(program))
        self.stuck.update(expected - succeeded)

    def add(self, other: Self) -> None:
        self.unfinished += other.unfinished
        self.waits = other.waits | self.waits
        self.stuck += other.stuck
        self.outcomes += other.outcomes
        self.expected |= other.expected
        self.runs += other.runs
        self.total_ms += other.total_ms
        self.longest_ms = max(self.longest_ms, other.longest_ms)
        self.latest_ms = max(self.latest_ms, other.latest_ms)
        self.most_commands = max(self.most_commands, other.most_commands)

    def lines(self) -> list[str]:
        """Lines about the commands, the unfinished programs, and the lengths of the runs."""
        if not self.runs:
            return []
        lengths = (
            f"runs lasted {self.total_ms / self.runs / 1_000:,.1f} simulated seconds on average "
            f"and {self.longest_ms / 1_000:,.1f} at most, with up to "
            f"{counted(self.most_commands, 'command')}; none was sent after "
            f"{self.latest_ms / 1_000:,.1f} s"
        )
        lines = [f"{verb}: {self._counts(verb)}" for verb in self._verbs()]
        for name, runs in sorted(self.unfinished.items()):
            lines.append(
                f"{name} had not finished at the end of {counted(runs, 'run')}; "
                f"in the first, {self.waits[name]}"
            )
        if self.stuck:
            stuck = ", ".join(
                f"{verb} in {counted(runs, 'run')}" for verb, runs in sorted(self.stuck.items())
            )
            lines.append(f"commands that no longer succeeded after the faults ended: {stuck}")
        return [*lines, lengths]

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


def _verb(sent: SentCommand) -> str:
    return format_command(sent.invoked.command).partition(" ")[0]


def _outcome(sent: SentCommand) -> str:
    if sent.result is None:
        return SUCCEEDED if sent.execution and sent.execution.changes else UNKNOWN
    if sent.result.ok:
        return SUCCEEDED
    return RAISED if sent.has_raised else REFUSED
