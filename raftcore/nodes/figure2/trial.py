"""Runs an MIT Raft briefly on three servers, to confirm that the lab can read its messages and log.

The applied commands serve as the reference: each must have the same index when it is applied, in
the messages that carry it, and in the saved log.

Many Rafts begin the saved log with a dummy element, here called a placeholder. The trial finds out
whether this Raft does, both with and without a snapshot.
"""

from collections import deque
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from math import inf

from msgspec import Struct
from msgspec.structs import replace

from raftcore.errors import RuleError
from raftcore.nodes import protocol
from raftcore.nodes.figure2.needs import Fields, checked_rules
from raftcore.nodes.figure2.rpcs import Request, note_reply, read_request, unknown_fields
from raftcore.nodes.protocol import OpaqueOutput, RunningNode
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.messages import AppendEntries, Opaque, RequestVote
from raftcore.vocabulary.node_format import CommandWithTerm
from raftcore.vocabulary.opaque_notes import first_commands, read_reply
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.step_rules import observed_rules_text

SERVERS = "S1", "S2", "S3"
TIMING = protocol.NodeConfig((150, 300), 50, pre_vote=False, check_quorum=False)
LATENCY_MS = 1.0
PATIENCE_MS = 2_000.0
"""How long the trial waits for each thing to happen. This is 6 s on the Raft's clock."""

PAPER_NAMES = {
    Fields.LAST_LOG: "the numbers LastLogIndex and LastLogTerm",
    Fields.VOTE_GRANTED: "the bool VoteGranted",
    Fields.LEADER_COMMIT: "the number LeaderCommit",
    Fields.SUCCESS: "the bool Success",
    Fields.LAST_INCLUDED: "the numbers LastIncludedIndex and LastIncludedTerm",
}


class Recognition(Struct, frozen=True):
    """What the trial has confirmed.

    Attributes:
        placeholders: How many placeholders precede the entries in the saved log, keyed by whether
            there is a snapshot. Empty if the log is not recognised.
        saves_commit: Whether a restarted server applies entries before it hears from a leader.
        unknown: The fields that are not recognised.
        problem: Why those fields are not recognised, or "".
        course_notes: What the lab accepts in this Raft, but the course's tests do not.
    """

    placeholders: dict[bool, int] = {}
    saves_commit: bool = False
    unknown: Fields = Fields.ALL
    problem: str = ""
    course_notes: tuple[str, ...] = ()

    @property
    def checked_rules(self) -> tuple[str, ...]:
        """The names of the rules for which steps are checked."""
        return checked_rules(self.unknown)

    def __str__(self) -> str:
        return "\n".join((self._summary(), *self.course_notes))

    def _summary(self) -> str:
        if not self.problem:
            verdict = "recognised"
        elif self.checked_rules:
            verdict = f"partly recognised, since {self.problem}"
        else:
            verdict = f"not recognised, since {self.problem}"
        visible_log = "the saved log" if self.placeholders else "what is applied"
        rules_text = observed_rules_text(self.checked_rules)
        return f"Figure 2 is {verdict}. The lab shows {visible_log}. {rules_text}"


def recognise(launch: Callable[[], RunningNode]) -> Recognition:
    """Run the trial. If the Raft fails in it, the result is that of the last complete part."""
    with ExitStack() as processes:
        trial = _Trial(launch, processes)
        recognition = Recognition(problem="a short trial run did not get its commands applied")
        with suppress(RuleError):
            trial.replicate()
            # In case the second part fails, assume saves_commit, with which the checks forbid less.
            recognition = _without_snapshots(trial.result(saves_commit=True))
            saves_commit = trial.compact_and_restart()
            recognition = trial.result(saves_commit)
        return replace(recognition, course_notes=tuple(trial.course_notes()))


def _without_snapshots(recognition: Recognition) -> Recognition:
    problems = (
        recognition.problem,
        "a short trial run failed in its part with a crash and snapshots",
    )
    problem = ", and ".join(filter(None, problems))
    return replace(recognition, unknown=recognition.unknown | Fields.LAST_INCLUDED, problem=problem)


class _Server:
    """One server of the trial: its process, its timer and its disk."""

    def __init__(self, node: RunningNode) -> None:
        self.node = node
        self.deadline_ms = inf
        self.state = protocol.OpaqueState(0, leads=False)
        self.disk = protocol.Bytes(b"", b"")
        self.saved_commands: list[CommandWithTerm | None] = []
        self.base_index = 0
        self.last_applied = 0

    def step(self, node_input: protocol.Input) -> OpaqueOutput:
        output = self.node.step(node_input)
        assert isinstance(output, OpaqueOutput)
        self.state = output.state
        for timer in output.timers or ():
            self.deadline_ms = inf if timer.after_ms is None else node_input.now_ms + timer.after_ms
        for record in output.save or ():
            snapshot = self.disk.snapshot if record.snapshot is None else record.snapshot
            self.disk = protocol.Bytes(record.state, snapshot)
        if self.state.mit and (change := self.state.mit.change):
            self.saved_commands[change.kept :] = [command for _, command in change.added]
            self.base_index = change.base[0]
        return output


class _Trial:
    """A minimal simulator with a reliable network, which records what the Raft sends and saves."""

    def __init__(self, launch: Callable[[], RunningNode], processes: ExitStack) -> None:
        self._launch = launch
        self._processes = processes
        self._servers: dict[ServerId, _Server] = {}
        self._in_flight: deque[tuple[ServerId, protocol.OnMessage]] = deque()
        self._now_ms = 0.0
        self._steps_left = 50_000
        self._unknown = Fields.NONE
        self._problems: list[str] = []
        self._applied_indexes: dict[CommandWithTerm, Index] = {}
        self._requests: dict[str, Request | None] = {}
        """Maps each label to the latest request that had it, or None if that was not recognised."""
        self._sent_indexes: set[tuple[CommandWithTerm, Index]] = set()
        """Each command that was sent in an AppendEntries, with its index there."""
        self._placeholders: set[tuple[bool, int]] = set()
        """Each observed pair of "there is a snapshot" and the number of placeholders in the log."""
        self._elects_slowly = False
        self._has_sent_no_op = False

    def replicate(self) -> None:
        """Elect a leader, and commit enough commands to show the order of the saved log."""
        for name in SERVERS:
            self._start(name, None)
        has_asked = self._run_until(lambda: self._requests)
        self._elects_slowly = not has_asked and self._steps_left > 0
        self._commit()
        self._commit()

    def compact_and_restart(self) -> bool:
        """Compact the logs while a follower is down, let it catch up, and restart it alone.

        Returns whether it then applies entries without a leader, having saved its commit index.
        """
        follower = next(name for name in SERVERS if name != self._leader())
        disk = self._servers.pop(follower).disk
        index = self._commit()
        self._commit()
        for name, server in self._servers.items():
            snapshot = Snapshot(index, server.state.current_term, data=b"trial")
            self._step(name, protocol.OnSnapshot(self._now_ms, snapshot))
        self._commit()
        self._start(follower, disk)
        self._commit()
        self._commit()
        disk = self._servers[follower].disk
        self._servers.clear()
        self._in_flight.clear()
        self._start(follower, disk)
        return self._run_until(lambda: self._servers[follower].last_applied)

    def result(self, saves_commit: bool) -> Recognition:
        """Judge what has been observed so far."""
        placeholders = dict(self._placeholders)
        if not placeholders:
            self._give_up(Fields.LOG, "its entries were not found in what it saves with labgob")
        is_consistent = len(placeholders) == len(self._placeholders)  # one count for each key
        is_plausible = set(placeholders.values()) <= {0, 1}
        if not is_consistent or not is_plausible:
            self._give_up(Fields.LOG, "its saved entries are not at the indexes that it applies")
        if any(
            self._applied_indexes.get(command, index) != index
            for command, index in self._sent_indexes
        ):
            problem = "it sends entries with other indexes than it applies"
            self._give_up(Fields.LOG | Fields.ENTRIES, problem)
        if sum(type(request) is RequestVote for request in self._requests.values()) != 1:
            self._give_up(Fields.VOTE_GRANTED, "it is unclear which of its RPCs is RequestVote")
        if Fields.LOG in self._unknown:
            placeholders = {}
        return Recognition(placeholders, saves_commit, self._unknown, ", and ".join(self._problems))

    def _give_up(self, fields: Fields, problem: str) -> None:
        """Note that these fields are not recognised. Only the first reason is kept."""
        if fields not in self._unknown:
            self._unknown |= fields
            self._problems.append(problem)

    def _start(self, name: ServerId, disk: protocol.Bytes | None) -> None:
        server = _Server(self._launch())
        self._servers[name] = server
        self._processes.callback(server.node.close)
        server.disk = disk or server.disk
        peers = [peer for peer in SERVERS if peer != name]
        seed = 123_456_789 * (SERVERS.index(name) + 1)
        saved = protocol.Saved(0, None, None, [], disk)
        self._step(name, protocol.OnStart(self._now_ms, name, peers, seed, TIMING, saved))

    def course_notes(self) -> Iterator[str]:
        """Yield a sentence for each behaviour that Raft allows but the course's tests do not."""
        first_index = min(self._applied_indexes.values(), default=1)
        if first_index > 1 and self._has_sent_no_op:
            yield (
                f"Its leader appends a no-op, so the first command has index {first_index}. The "
                "paper allows that (§8), but the course's tests expect index 1, and will fail."
            )
        if self._elects_slowly:
            yield (
                "In a trial, no server started an election within 6 s on its clock. The lab's "
                "scenarios wait longer, but the course's tests expect a leader within about 5 s."
            )

    def _leader(self) -> ServerId:
        return next((name for name, server in self._servers.items() if server.state.leads), "")

    def _commit(self) -> Index:
        """Give a leader commands until one is applied, and return its index."""
        for _ in range(3):
            if self._run_until(self._leader) and (index := self._submit(self._leader())):
                return index
        raise RuleError("no command was applied")

    def _submit(self, leader: ServerId) -> Index:
        """Submit a command, and wait for all servers. Returns its index; 0 if it wasn't applied."""
        term = self._servers[leader].state.current_term
        servers = self._servers.values()
        command = CommandWithTerm("C1", len(self._applied_indexes), 0, self._now_ms, None, term)
        self._step(leader, protocol.OnCommand(self._now_ms, command))

        def is_applied_everywhere() -> bool:
            index = self._applied_indexes.get(command)
            return index is not None and all(server.last_applied >= index for server in servers)

        self._run_until(is_applied_everywhere)
        return self._applied_indexes.get(command, 0)

    def _run_until(self, is_done: Callable[[], object]) -> bool:
        """Deliver messages and fire timers for up to PATIENCE_MS. Returns whether `is_done`."""
        end_ms = self._now_ms + PATIENCE_MS
        while not is_done() and self._steps_left:
            self._steps_left -= 1
            due_ms, name = min((server.deadline_ms, name) for name, server in self._servers.items())
            if self._next_arrival_ms() <= min(due_ms, end_ms):
                target, arrival = self._in_flight.popleft()
                if target in self._servers:
                    self._step(target, arrival)
            elif due_ms <= end_ms:
                self._servers[name].deadline_ms = inf
                self._step(name, protocol.OnTimer(due_ms, "clock"))
            else:
                break
        return bool(is_done())

    def _next_arrival_ms(self) -> float:
        """When the next message arrives; infinity if none is in flight."""
        if not self._in_flight:
            return inf
        _, arrival = self._in_flight[0]
        return arrival.now_ms

    def _step(self, name: ServerId, node_input: protocol.Input) -> None:
        server = self._servers[name]
        self._now_ms = node_input.now_ms
        output = server.step(node_input)
        for send in output.send or ():
            if None in first_commands(send.message):  # an entry without a command
                self._has_sent_no_op = True
            arrival = protocol.OnMessage(self._now_ms + LATENCY_MS, name, send.message)
            self._in_flight.append((send.target, arrival))
            self._read(send.message, name)
        for apply in output.apply or ():
            if command := apply.command:
                self._applied_indexes[command] = apply.index
                server.last_applied = apply.index
            if command and command in server.saved_commands and apply.index > server.base_index:
                earlier_entry_count = apply.index - server.base_index - 1
                placeholder_count = server.saved_commands.index(command) - earlier_entry_count
                self._placeholders.add((server.base_index > 0, placeholder_count))

    def _read(self, message: Opaque, sender: ServerId) -> None:
        if message.is_reply:
            if request := self._requests.get(message.label.removesuffix(" reply")):
                note_reply(message, request)
                self._note_missing(message, unknown_fields(message, read_reply(message, sender)))
            return
        request = read_request(message, sender)
        self._requests[message.label] = request
        unknown = unknown_fields(message, request)
        if request is None:
            self._give_up(unknown, f"the fields of its {message.label} differ from the paper's")
            return
        self._note_missing(message, unknown)
        if isinstance(request, AppendEntries):
            commands = enumerate(first_commands(message), request.prev_log_index + 1)
            self._sent_indexes |= {(command, index) for index, command in commands if command}
        elif isinstance(request, RequestVote) and request.term <= 1:
            self._confirm_own_term(message.label, request, self._servers[sender].state)
            if request.last_log_index > 0:  # some Rafts send the length of the log
                problem = f"the last index in its {message.label} is not 0 for an empty log"
                self._give_up(Fields.LAST_LOG, problem)

    def _confirm_own_term(
        self, label: str, request: RequestVote, state: protocol.OpaqueState
    ) -> None:
        """Give up on votes unless the request has its sender's term, which rules out a pre-vote."""
        if 0 < request.term <= state.current_term:
            return
        if state.mit and state.mit.is_locked:
            problem = f"it waits while it holds its lock, so GetState can't confirm its {label}"
        else:
            problem = f"its {label} may be a pre-vote"
        self._give_up(Fields.VOTE_GRANTED, problem)

    def _note_missing(self, message: Opaque, fields: Fields) -> None:
        if fields:
            self._give_up(fields, f"its {message.label} lacks {PAPER_NAMES[fields]}")
