"""Counts how the commands of an application ended in a hunt, and how long its runs were.

A hunt is a search for bugs with random runs, and an application is a user's own commands and client
programs. A command's "verb" is its first word, such as SET or TRANSFER.
"""

from collections import Counter
from collections.abc import Collection, Iterable
from typing import Self

from msgspec import Struct, field

from raftcore.cluster.state.program_state import ProgramState
from raftcore.formats.scenario import Scenario
from raftcore.fuzz.application import SETUP_CLIENT
from raftcore.fuzz.sent_commands import SentCommand, sent_commands
from raftcore.statemachine.command_text import format_command
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import StopWorkload
from raftcore.vocabulary.wording import counted, join_with_and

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

        If `clients` is given, only their commands count. Other clients only send probes, and the
        reads that belong to injected faults.
        """
        coverage = cls(expected=set(verbs), runs=1, total_ms=trace.end_ms, longest_ms=trace.end_ms)
        for command in sent_commands(trace):
            verb = _verb(command)
            if command.invoked.client == SETUP_CLIENT:
                coverage.expected.discard(verb)
            elif clients is None or command.invoked.client in clients:
                coverage.outcomes[verb, _outcome(command)] += 1
                coverage.latest_ms = command.invoked.at_ms
        coverage.most_commands = coverage.outcomes.total()
        return coverage

    def add_unfinished(
        self, trace: Trace, scenario: Scenario, programs: Collection[ProgramState]
    ) -> None:
        """Count the programs that had not finished at the end of this run, and their stuck verbs.

        A verb is stuck if it never succeeded after the faults, although it was expected to. It is
        expected to if an unfinished program still sent it then, or had succeeded with it more than
        once before. So a command that each client sends only at its start is not stuck.
        """
        running_programs = {
            program.client: program.name for program in programs if program.is_unfinished
        }
        stop_positions = (
            position
            for position, action in enumerate(scenario.actions)
            if type(action) is StopWorkload
        )
        stop_position = next(stop_positions, None)
        if not running_programs or stop_position is None:
            return
        # The faults end with the last action before the programs are stopped.
        healed_ms = scenario.actions[stop_position - 1].at_ms
        earlier_successes: Counter[tuple[str, str]] = Counter()
        expected_verbs: set[str] = set()
        successful_verbs: set[str] = set()
        program_clients = {program.client for program in programs}
        for command in sent_commands(trace):
            client = command.invoked.client
            if client not in program_clients:
                continue
            outcome = _outcome(command)
            is_after_faults = command.answer is None or command.answer.at_ms >= healed_ms
            if outcome == SUCCEEDED and is_after_faults:
                successful_verbs.add(_verb(command))
            elif outcome == SUCCEEDED and client in running_programs:
                earlier_successes[client, _verb(command)] += 1
            elif outcome != UNKNOWN and is_after_faults and client in running_programs:
                expected_verbs.add(_verb(command))
        expected_verbs.update(verb for (_, verb), count in earlier_successes.items() if count > 1)
        self.unfinished.update(set(running_programs.values()))
        for program in programs:
            if program.is_unfinished:
                self.waits.setdefault(program.name, str(program))
        self.stuck.update(expected_verbs - successful_verbs)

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
            stuck_text = ", ".join(
                f"{verb} in {counted(runs, 'run')}" for verb, runs in sorted(self.stuck.items())
            )
            lines.append(f"commands that no longer succeeded after the faults ended: {stuck_text}")
        return [*lines, lengths]

    def untested(self) -> list[str]:
        """A sentence for each command that was sent but never succeeded."""
        if self.runs and not self.outcomes:
            return [
                (
                    "the clients sent no command, so the hunt has not tested them. Check if an "
                    "`except` in a client program hides a mistake"
                )
            ]
        sent_verbs = sorted({verb for verb, _ in self.outcomes})
        return [
            f"the command {verb} never succeeded ({self._counts(verb)}), so the hunt has not "
            "tested its effect. Check the setup and what the clients send, or don't send it"
            for verb in sent_verbs
            if not self.outcomes[verb, SUCCEEDED]
        ]

    def unsent(self) -> str:
        """A sentence that names the custom commands that no client sent, or ""."""
        verbs = sorted(self.expected - {verb for verb, _ in self.outcomes})
        if not verbs:
            return ""
        return f"no client sent {join_with_and(verbs)}, so the hunt tested only the other commands"

    def _verbs(self) -> list[str]:
        return sorted(self.expected | {verb for verb, _ in self.outcomes})

    def _counts(self, verb: str) -> str:
        counts = {
            outcome: self.outcomes[verb, outcome]
            for outcome in (SUCCEEDED, REFUSED, RAISED, UNKNOWN)
        }
        if not any(counts.values()):
            return "never sent"
        return ", ".join(f"{count:,} {outcome}" for outcome, count in counts.items())


def _verb(command: SentCommand) -> str:
    return format_command(command.invoked.command).partition(" ")[0]


def _outcome(command: SentCommand) -> str:
    if command.result is None:
        # The client got no answer, but a command that changed the store must have succeeded.
        return SUCCEEDED if command.execution and command.execution.changes else UNKNOWN
    if command.result.ok:
        return SUCCEEDED
    return RAISED if command.has_raised else REFUSED
