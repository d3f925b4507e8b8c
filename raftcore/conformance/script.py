"""The building blocks of named scenarios: faults, commands and expectations.

A scenario expects only what every correct Raft does, within a time limit that even bad luck does
not exceed. So it never expects a particular server to win an election, or a command to get a
particular index.

A held message stays in the network until the scenario releases it, and is known by its id. The Raft
under test is opaque if the lab can't read its messages and its log. A function named `why_not`
describes an expectation: it returns what is still missing as a sentence, or "" once it is met.
"""

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from functools import partial
from itertools import combinations, count, pairwise, permutations, takewhile
from random import Random

from msgspec import msgpack

from raftcore.checks.causes import (
    DEPOSED,
    NO_ANSWER,
    NO_LEADER,
    NOT_APPLIED,
    TOO_MANY_BYTES,
    TOO_MANY_MESSAGES,
)
from raftcore.checks.liveness.convergence import uncommitted_on_majority
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.forks import repeat_run
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.clients.sim_client import SubmittedCommand
from raftcore.errors import ControlError
from raftcore.nodes.diagnosis.causes import furthest_behind
from raftcore.nodes.errors import node_error
from raftcore.nodes.message_format import quoted
from raftcore.nodes.mit import MitRaft
from raftcore.trace.view import ClusterView, latest_leader_among
from raftcore.user_code.determinism import NONDETERMINISTIC, nondeterministic_node
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.basic_types import ClientId, Index, Role, ServerId
from raftcore.vocabulary.commands import Append, Get, Set
from raftcore.vocabulary.events import MessageDelivered, MessageSent, Synced
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.messages import AppendEntriesReply, Opaque, RequestVote, is_reply
from raftcore.vocabulary.step_rules import ProgressRule

NOT_DEPOSED = "Leader does not step down"
NOT_FOLLOWING = "Candidate does not follow"
NOT_SAVED = "Term is not saved"
NOT_COMPACTED = "Log is not compacted"
SLOW_BACKUP = "Leader backs up slowly"
WRONG_TIMER = "Wrong election timer"
GIVEN_UP = "Leader does not retry"

EXPECTATIONS = frozenset(
    {NO_LEADER, DEPOSED, NO_ANSWER, NOT_APPLIED, NOT_COMPACTED, SLOW_BACKUP, WRONG_TIMER, GIVEN_UP}
    | {TOO_MANY_MESSAGES, TOO_MANY_BYTES, NOT_DEPOSED, NOT_FOLLOWING, NOT_SAVED, NONDETERMINISTIC}
)
"""The names of the failures that a scenario's expectations detect, rather than the lab's checks.

Shrinking replays only the actions, without the expectations, so these failures can't be shrunk.
"""

LIMIT_MS = 20_000
"""How long an expectation waits: enough for 60 split votes, or 300 steps back of nextIndex."""

SLICE_MS = 5
"""Time passes in slices shorter than a message's delay, so a scenario can catch each message."""

MAX_BEFORE_COMMIT = 100
"""A scenario stops waiting if a leader has this many entries and nothing was ever committed.

Each retry of a client adds an entry, and sending them all again and again would take minutes.
"""

MAX_UNCOMMITTED = 300
"""The limit on a leader's uncommitted entries once something has been committed."""

SLOW_RATE = 0.1
"""The clock rate for a server that should not time out."""

SLOWEST_RATE = 0.01
"""The clock rate for a server that should not time out for many seconds."""

COMPACTION_MS = 1_000
"""How long a scenario waits for a server to compact its log after it was offered a snapshot."""

MAX_HELD = 40
"""The most messages that a scenario holds in one go, since each is an action of the run."""

TIMER_RULES = (
    ProgressRule.LEAVE_ELECTION_TIMER,
    ProgressRule.KEEP_ELECTION_TIMER,
    ProgressRule.START_ELECTION,
)
"""If a server has departed from one of these rules, that explains why it starts no election."""

Group = Sequence[ServerId]
Filter = Callable[[MessageSent], object]


class Script:
    """One run of a named scenario. The first violation or unmet expectation raises RuleError.

    Violations of the properties in `ignored` do not count.
    """

    def __init__(self, cluster: Cluster, rules: Rulebook, ignored: Collection[str]) -> None:
        self._ignored = ignored
        self.is_opaque = rules.is_opaque
        self.cluster = cluster
        self.servers = cluster.server_ids
        self._rules = rules
        self.is_mit = isinstance(rules.node_of(self.servers[0]), MitRaft)
        self.random = Random(f"named scenario {cluster.scenario.seed}")
        self._submitted: list[SubmittedCommand] = []
        self._client_numbers = count(31)  # `submit` uses the numbers up to 30
        self._held_ids: set[int] = set()
        self._after_slice: Callable[[], None] | None = None

    def others(self, *servers: ServerId) -> list[ServerId]:
        return [server for server in self.servers if server not in servers]

    # ---- time

    def run(self, duration_ms: float, until: Callable[[ClusterView], object] | None = None) -> bool:
        """Let this time pass. Returns True as soon as the condition holds."""
        cluster = self.cluster
        end_ms = cluster.now_ms + duration_ms
        while not (until and until(cluster.view)):
            if cluster.now_ms >= end_ms:
                return False
            cluster.run_for(SLICE_MS)
            for violation in cluster.violations:
                if violation.property not in self._ignored:
                    raise node_error(violation.sentence, violation.property)
            if self._after_slice:
                self._after_slice()
        return True

    def _wait(self, name: str, why_not: Callable[[ClusterView], str], servers: Group = ()) -> None:
        """Run until `why_not` returns "". At the time limit, raise the failure with this name.

        `servers` are those that must act, if they are not the largest connected group.
        """
        start_ms = self.cluster.now_ms
        self.run(LIMIT_MS, lambda view: not why_not(view) or self._never_commits(view))
        view = self.cluster.view
        if sentence := why_not(view):
            detail = uncommitted_on_majority(view) if name == NO_ANSWER else ""
            waited_s = (self.cluster.now_ms - start_ms) / 1_000
            error = node_error(f"after a wait of {waited_s:.3g} s, {sentence}{detail}", name)
            error.servers = tuple(servers)
            raise error

    def _never_commits(self, view: ClusterView) -> bool:
        """Whether a leader has so many uncommitted entries that waiting longer is pointless."""
        commit_index = self.cluster.totals.commit_index
        max_index = commit_index + MAX_UNCOMMITTED if commit_index else MAX_BEFORE_COMMIT
        return any(server.log.last_index > max_index for server in view.leaders)

    # ---- faults

    def make_unreliable(self, longest_delay_ms: float = 40) -> None:
        """Let all links between servers lose, repeat and reorder messages, until the next heal."""
        delay_ms = 10, longest_delay_ms
        for link in permutations(self.servers, 2):
            self.cluster.set_link(
                *link, delay_ms=delay_ms, loss=0.1, duplication=0.1, reordering=0.2
            )

    @contextmanager
    def slowing(self, *servers: ServerId, rate: float = SLOW_RATE) -> Iterator[None]:
        """Slow down the clocks of these servers. Expect nothing of them meanwhile."""
        for server in servers:
            self.cluster.set_clock_rate(server, rate)
        yield
        for server in servers:
            self.cluster.set_clock_rate(server, 1)

    def holding(self, is_wanted: Filter) -> AbstractContextManager[list[int]]:
        """Hold each message for which `is_wanted` is true. Yields their ids."""
        return self._holding(is_wanted, lambda message_id: message_id)

    def copying(self, is_wanted: Filter) -> AbstractContextManager[list[int]]:
        """Hold a copy of each such message while the original travels on. Yields their ids."""
        return self._holding(is_wanted, self._duplicate)

    @contextmanager
    def _holding(self, is_wanted: Filter, pick: Callable[[int], int]) -> Iterator[list[int]]:
        """`pick` maps the id of a wanted message to the id to hold: its own, or a new copy's."""
        cluster = self.cluster
        held_ids: list[int] = []
        seen_ids = set(self._held_ids)

        def hold_new_messages() -> None:
            for message_id, sent in sorted(cluster.view.messages.items()):
                is_new = message_id not in seen_ids and not sent.copy_of
                if is_new and len(held_ids) < MAX_HELD and is_wanted(sent):
                    seen_ids.add(message_id)
                    held_ids.append(pick(message_id))
                    cluster.hold_message(held_ids[-1])

        hold_new_messages()
        self._after_slice = hold_new_messages
        yield held_ids
        self._held_ids.update(held_ids)
        self._after_slice = None

    def release(self, held_ids: Iterable[int], then_ms: float = 100) -> None:
        """Deliver these held messages now, and let this time pass."""
        for message_id in held_ids:
            self.cluster.release_message(message_id)
        self.run(then_ms)

    def let_through(self, held_ids: Iterable[int], source: ServerId, target: ServerId) -> None:
        """Deliver only these held messages over a link that is down, and leave time for them."""
        self.cluster.set_link(source, target, up=True)
        self.release(held_ids, 0)
        self.cluster.set_link(source, target, up=False)
        self.run(50)

    def repeat(self, copies: Iterable[int], then_ms: float = 100) -> None:
        """Deliver a duplicate of each held message, and let time pass. The originals stay held."""
        self.release(map(self._duplicate, copies), then_ms)

    def _duplicate(self, message_id: int) -> int:
        """Duplicate a message, and return the duplicate's id, which is the highest so far."""
        self.cluster.duplicate_message(message_id)
        return max(self.cluster.view.messages)

    def reboot(self, *servers: ServerId) -> None:
        """Crash all these servers, and then restart them."""
        for server in servers:
            self.cluster.crash(server)
        for server in servers:
            self.cluster.restart(server)

    def compact(self, *servers: ServerId) -> None:
        """Offer these servers a snapshot of all that they have applied, and leave time for it."""
        offered_indexes = {
            server: self.cluster.view.servers[server].last_applied for server in servers
        }

        def have_compacted(view: ClusterView) -> bool:
            return all(
                view.servers[server].log.base_index >= offered_indexes[server] for server in servers
            )

        for server in servers:
            with suppress(ControlError):  # the server already has that snapshot
                self.cluster.take_snapshot(server)
        self.run(50)
        self.run(COMPACTION_MS, have_compacted)

    def compact_beyond(self, index: Index, server: ServerId, among: Group = ()) -> None:
        """Try to make a server's snapshot end after this index, unless it does already.

        A Raft may decline or postpone a snapshot, so more commands are committed until it takes
        one. `among` are the servers that must apply them, by default all.
        """
        for _ in range(2 * self.cluster.config.snapshot_every):
            if not self.has_compacted_beyond(index, server):
                self.compact(server)
            if self.has_compacted_beyond(index, server):
                return
            self.commit(1, among)

    def has_compacted_beyond(self, index: Index, server: ServerId) -> bool:
        return self.cluster.view.servers[server].log.base_index > index

    def recover(self) -> None:
        """End all faults, and expect all servers to apply a new command."""
        self.cluster.heal()
        for server in self.cluster.view.servers.values():
            if not server.alive:
                self.cluster.restart(server.id)
        self.commit()

    # ---- elections

    def leader(self, among: Group = ()) -> ServerId:
        """Expect these servers, or all, to follow one of them, and return it."""
        group = among or self.servers
        self._wait(NO_LEADER, partial(_why_no_leader, group))
        return _leader_name(group, self.cluster.view)

    def nominate(self, server: ServerId) -> list[int]:
        """Give a slowed server time to start an election. Returns its requests, which are held."""
        term = self.cluster.view.servers[server].current_term

        def asks_for_votes(sent: MessageSent) -> bool:
            is_request = sent.source == server and not is_reply(sent.message)
            return is_request and self.cluster.view.servers[server].current_term > term

        self.cluster.set_clock_rate(server, 1)
        with self.holding(asks_for_votes) as requests:
            self.run(2_000, lambda _: requests)
            self.run(SLICE_MS)
        self.cluster.set_clock_rate(server, SLOW_RATE)
        return requests

    def favour(self, server: ServerId, voters: Group) -> None:
        """Let these servers reach only this one, and give it time to win their votes.

        The scenario must not rely on the server winning. The next partition or heal ends the cuts.
        """
        for pair in combinations(voters, 2):
            self.cluster.cut(*pair)
        self.cluster.set_clock_rate(server, 3)
        self.run(2_000, lambda view: view.servers[server].role is Role.LEADER)
        self.cluster.set_clock_rate(server, 1)

    def expect_any_leader(self, among: Group) -> None:
        """Expect one of these servers to win an election, even if it does not stay."""
        sentence = f"none of {', '.join(among)} has become leader, although they form a majority"
        self._wait(NO_LEADER, lambda view: "" if _leader_name(among, view) else sentence)

    def expect_leader_stays(self, duration_ms: float, among: Group = ()) -> None:
        """Expect a leader of these servers, or of all, and then no other term."""
        if self.is_opaque:  # a server in the leader's term may not have heard from it yet
            self.leader(among)
            self.run(self.cluster.config.election_timeout_ms[1])
        leader = self.leader(among)
        term = self.cluster.view.servers[leader].current_term
        if self.run(duration_ms, lambda view: self.cluster.totals.term > term or not view.leader):
            raise node_error(
                f"the servers stopped following {leader}, the leader of term {term}, although no "
                "message was lost (§5.2)",
                DEPOSED,
            )

    def expect_candidate_follows(self, candidate: ServerId, leader: ServerId) -> None:
        """Connect a candidate to a leader. If their terms are equal, expect it to follow."""
        cluster = self.cluster
        term = cluster.view.servers[leader].current_term

        def has_later_term(view: ClusterView) -> bool:
            return any(server.current_term > term for server in view.servers.values())

        if cluster.view.servers[candidate].current_term != term:
            return
        cluster.mend(candidate, leader)
        with self.slowing(candidate):  # so that it does not time out before the first heartbeat
            self.run(500, lambda _: self._has_just_heard(candidate, leader))
            self.run(100)
        if has_later_term(cluster.view) or not self._has_just_heard(candidate, leader):
            return
        self.run(700, has_later_term)
        if not self._has_just_heard(candidate, leader):
            return
        server = cluster.view.servers[candidate]
        if server.current_term > term:
            problem = f"{candidate} lost the election of term {term} and started another one"
        elif server.role is Role.CANDIDATE and not self.is_opaque:
            problem = f"{candidate} is still a candidate in term {term}"
        else:
            return
        raise node_error(
            f"{problem}, although it kept hearing from {leader}, the leader of that term; a "
            "candidate that hears from the leader of its own term becomes a follower, and resets "
            "its election timer (§5.2)",
            NOT_FOLLOWING,
        )

    def _has_just_heard(self, server: ServerId, leader: ServerId) -> bool:
        """Whether a request has arrived within the usual time between two heartbeats."""
        since_ms = self.cluster.now_ms - 1.5 * self.cluster.config.heartbeat_ms
        recent = takewhile(lambda event: event.at_ms >= since_ms, reversed(self.cluster.trace))
        return any(
            (event.source, event.target) == (leader, server) and not is_reply(event.message)
            for event in recent
            if type(event) is MessageDelivered
        )

    def expect_deposed_by_reply(self, leader: ServerId) -> None:
        """If this leader is told of a later term, expect it to step down and then to time out.

        The server is left isolated. If no such reply comes, nothing is expected, since a follower
        need not answer a leader of an earlier term.
        """
        term = self.cluster.view.servers[leader].current_term

        def has_reply_of_later_term(view: ClusterView) -> bool:
            return any(
                isinstance(sent.message, AppendEntriesReply | Opaque)
                and sent.target == leader
                and sent.message.term > term
                for sent in view.messages.values()
            )

        def asks_for_votes(view: ClusterView) -> bool:
            return any(
                sent.source == leader and isinstance(sent.message, RequestVote | PreVote | Opaque)
                for sent in view.messages.values()
            )

        if not self.run(300, has_reply_of_later_term):
            return
        still_leads_text = (
            f"{leader} still leads in term {term}, although it got a reply with a later term"
        )
        self._wait(
            NOT_DEPOSED,
            lambda view: still_leads_text if view.servers[leader] in view.leaders else "",
        )
        self.cluster.isolate(leader)
        no_election_text = (
            f"{leader} has not asked for votes, although it has stepped down and is cut off"
        )
        self._wait(
            NO_LEADER,
            lambda view: "" if asks_for_votes(view) else no_election_text,
            servers=[leader],
        )

    def expect_message_to(self, crashed: ServerId) -> None:
        """Expect the others to keep trying to reach this server."""

        def why_not(view: ClusterView) -> str:
            if any(sent.target == crashed for sent in view.messages.values()):
                return ""
            return f"nobody sends to {crashed}, which is down; a leader retries indefinitely (§5.5)"

        self._wait(GIVEN_UP, why_not)

    def expect_timer_runs(self, message_id: int) -> None:
        """Expect an election from a server that hears only this request, which it must refuse."""
        sent = self.cluster.view.messages[message_id]
        if not self._times_out_despite([message_id], LIMIT_MS):
            server = self.cluster.view.servers[sent.target]
            explanations = [
                f". {departure.sentence}"
                for departure in server.departures
                if departure.rule in TIMER_RULES and departure.term == server.current_term
            ]
            raise node_error(
                f"{sent.target} started no election while it heard only {quoted(sent.message)}, "
                f"which it must refuse (Figure 2){explanations[-1] if explanations else ''}",
                WRONG_TIMER,
            )

    def expect_timer_is_reset(self, held_ids: Sequence[int]) -> None:
        """Expect no election from a follower that keeps hearing these requests of its leader.

        Pass everything that the leader sent for a while, since a Raft may have separate heartbeats.
        """
        sent = self.cluster.view.messages[held_ids[0]]
        term = self.cluster.view.servers[sent.target].current_term
        if getattr(sent.message, "term", 0) == term and self._times_out_despite(held_ids, 1_000):
            raise node_error(
                f"{sent.target} started an election although it kept hearing "
                f"{quoted(sent.message)}; each request of its leader must reset its election "
                "timer, even one that it can't use (Figure 2)",
                WRONG_TIMER,
            )

    def _times_out_despite(self, held_ids: Sequence[int], duration_ms: float) -> bool:
        """Isolate the receiver, and repeat these messages at each heartbeat until it times out."""
        cluster = self.cluster
        start_ms = self.cluster.now_ms
        first = cluster.view.messages[held_ids[0]]

        def asks_for_votes(view: ClusterView) -> bool:
            return any(
                sent.source == first.target
                and sent.at_ms > start_ms
                and isinstance(sent.message, RequestVote | PreVote)
                for sent in view.messages.values()
            )

        while cluster.now_ms < start_ms + duration_ms:
            cluster.set_link(first.source, first.target, up=True)
            self.repeat(held_ids, 0)
            cluster.isolate(first.target)
            if self.run(cluster.config.heartbeat_ms, asks_for_votes):
                return True
        return False

    def expect_saved_terms(self) -> None:
        """Expect each server to have its term on its disk. Call it only after an idle time."""
        if self.is_opaque or NOT_SAVED in self._ignored:  # the lab can't read opaque bytes
            return
        saved_terms = {
            event.server: event.current_term
            for event in self.cluster.trace
            if type(event) is Synced
        }
        for server in self.cluster.view.servers.values():
            if (term := saved_terms.get(server.id, 0)) < server.current_term:
                raise node_error(
                    f"{server.id} is in term {server.current_term}, but has saved term {term}; "
                    "save each new term (Figure 2)",
                    NOT_SAVED,
                )

    # ---- commands

    def submit(self, clients: int = 1, through: ServerId | None = None, padding: int = 0) -> None:
        """Give this many clients one command each. Every fifth is a read, unless it is padded."""
        for client in range(1, clients + 1):
            number = len(self._submitted) + 1
            key = f"k{number % 3}"
            is_read = number % 5 == 0 and not padding
            command = Get(key) if is_read else Append(key, f"{number};{'.' * padding}")
            self._submitted.append(
                simulation_of(self.cluster).submit(command, client=f"C{client}", through=through)
            )

    def add_clients(self, clients: int, leader: ServerId) -> list[ClientId]:
        """Submit one command from each new client without waiting. Returns the clients' names."""
        names = [f"C{next(self._client_numbers)}" for _ in range(clients)]
        for name in names:
            # An opaque node can't redirect a client to the leader, and a write would first have to
            # open a session at a server chosen by guessing. So send a read directly.
            if self.is_opaque:
                self.cluster.submit(Get(name.lower()), client=name, through=leader)
            else:
                self.cluster.submit("SET x 1", client=name)
        return names

    def commit(self, rounds: int = 1, among: Group = (), clients: int = 1) -> None:
        """Submit commands, and expect these servers, or all, to apply them."""
        self.leader(among)
        for _ in range(rounds):
            self.submit(clients)
            self._expect_answers()
        self.expect_applied(among)

    def _expect_answers(self) -> None:
        def why_not(view: ClusterView) -> str:
            if all(operation.answer is not None for operation in self._submitted):
                return ""
            leader = view.latest_leader
            if leader is None:
                state = "no server leads"
            elif self.is_opaque:
                state = f"leader {leader.id} has applied up to index {leader.last_applied}"
            else:
                state = (
                    f"the log of leader {leader.id} ends at index {leader.log.last_index}, and it "
                    f"has committed up to {leader.commit_index} and applied up to "
                    f"{leader.last_applied}"
                )
            return f"a client still has no answer, although a majority is connected: {state}"

        self._wait(NO_ANSWER, why_not)

    def expect_applied(self, among: Group = ()) -> None:
        """Expect an answer to each command, and these servers, or all, to apply them."""
        self._expect_answers()
        index = max(
            operation.answer.index for operation in self._submitted if operation.answer is not None
        )
        group = among or self.servers

        def needs_command(view: ClusterView) -> bool:
            """Whether the leader itself has not applied the commands.

            If it appends no no-op, only a new command lets it commit older entries (§5.4.2).
            """
            leader = _leader_name(group, view)
            return bool(leader) and view.servers[leader].last_applied < index

        why_not = partial(_why_not_applied, group, index)
        self._wait(NOT_APPLIED, lambda view: "" if needs_command(view) else why_not(view))
        if needs_command(self.cluster.view):
            self.submit()
            self._expect_answers()
            self._wait(NOT_APPLIED, why_not)

    # ---- limits

    def expect_messages(self, limit: float, before: int, when: str) -> None:
        """Expect at most this many messages between servers, apart from the first `before`."""
        message_count = self.cluster.totals.messages - before
        if message_count > limit:
            raise node_error(
                f"the servers sent {message_count:,} messages {when}, "
                f"but the limit is {limit:,.0f}",
                TOO_MANY_MESSAGES,
            )

    def expect_bytes(self, limit: int, when: str) -> None:
        """Expect all messages between servers to have at most this size, as MessagePack."""
        byte_count = sum(
            len(msgpack.encode(event.message))
            for event in self.cluster.trace
            if type(event) is MessageSent
            and event.source in self.servers
            and event.target in self.servers
        )
        if byte_count > limit:
            raise node_error(
                f"the servers sent {byte_count:,} bytes {when}, but the limit is {limit:,}",
                TOO_MANY_BYTES,
            )

    def expect_compacted(self, among: Group = ()) -> None:
        """Expect these servers, or all, to have dropped most entries that they have applied."""
        why_not = partial(_why_not_compacted, among or self.servers)
        if not self.run(COMPACTION_MS, lambda view: not why_not(view)):
            # Entries that are applied at once cause only one offer, which a Raft may have declined.
            self.commit(2 * self.cluster.config.snapshot_every, among)
        self._wait(NOT_COMPACTED, why_not)

    def expect_disks_shrink(self) -> None:
        """Overwrite one key with large values, and expect snapshots to free half of their space."""
        commands = 24
        size = 2_000
        for number in range(commands):
            command = Set("large", str(number).ljust(size, "."))
            self._submitted.append(simulation_of(self.cluster).submit(command))
            self._expect_answers()
        self.expect_applied()
        self.compact(*self.servers)

        def why_not(_view: ClusterView) -> str:
            for server in self.servers:
                disk_bytes = sum(map(len, self.cluster.files(server).values()))
                if disk_bytes > commands * size / 2:
                    return (
                        f"{server} still has {disk_bytes:,} bytes on its disk, although the store "
                        f"has offered a snapshot of {commands} commands that each set the same key "
                        f"to {size:,} bytes; drop a snapshot's entries from the saved log (§7)"
                    )
            return ""

        self._wait(NOT_COMPACTED, why_not)

    def expect_fast_backup(self, follower: ServerId, limit: int, since_ms: float) -> None:
        """Expect a leader to lower prevLogIndex for this follower at most `limit` times.

        Only opaque requests since `since_ms` count. Their field is recognised by its name, such as
        PrevLogIndex or prevIdx.
        """
        prev_indexes = []
        for event in self.cluster.trace:
            if type(event) is not MessageSent or type(event.message) is not Opaque:
                continue
            if event.target != follower or event.at_ms < since_ms:
                continue
            for name, value in event.message.body.items():
                if type(value) is int and re.fullmatch(r"(?i)pre\w*(index|idx)", name):
                    prev_indexes.append(value)
        distinct_indexes = dict.fromkeys(prev_indexes)
        rounds = sum(later < earlier for earlier, later in pairwise(distinct_indexes))
        if rounds > limit:
            raise node_error(
                f"the leader lowered its nextIndex for {follower} {rounds} times to repair one "
                f"conflict, but the limit is {limit}; that is safe, but the course's part C needs "
                "a leader that skips all missing entries, or a whole term, at each refusal (§5.3)",
                SLOW_BACKUP,
            )

    def expect_same_replay(self) -> None:
        """Expect each node to give the same outputs when the run so far is repeated."""
        repeat = partial(repeat_run, Cluster, self.cluster.scenario, self.cluster.now_ms)
        if sentence := nondeterministic_node(self._rules, repeat):
            raise node_error(sentence, NONDETERMINISTIC)


def _leader_name(group: Group, view: ClusterView) -> ServerId:
    """The name of the group's latest leader, or "". If a term has two, the higher name wins."""
    leader = latest_leader_among(view, sorted(group, reverse=True))
    return leader.id if leader else ""


def _why_no_leader(group: Group, view: ClusterView) -> str:
    if not (name := _leader_name(group, view)):
        term = max(view.servers[other].current_term for other in group)
        if len(group) == 1:
            return f"{group[0]} is in term {term} and does not lead"
        return (
            f"there is no leader among {', '.join(group)}, although no message between them is "
            f"lost; their latest term is {term}"
        )
    leader = view.servers[name]
    followers = view.followers_of(leader)
    for server in group:
        if server not in followers and leader.known < Known.FIGURE_2:
            return f"{server} is not in term {leader.current_term}, which {name} leads"
        if server not in followers:
            return f"{server} does not follow {name}, the leader of term {leader.current_term}"
    return ""


def _why_not_applied(group: Group, index: int, view: ClusterView) -> str:
    if all(view.servers[name].last_applied >= index for name in group):
        return ""
    server = view.servers[furthest_behind(view, group)]
    log = f"its log ends at {server.log.last_index}, and " if server.known >= Known.FIGURE_2 else ""
    return (
        f"{server.id} has not caught up: index {index} is committed, but {log}it has "
        f"applied up to {server.last_applied}"
    )


def _why_not_compacted(group: Group, view: ClusterView) -> str:
    interval = view.config.snapshot_every
    for name in group:
        server = view.servers[name]
        entry_count = server.last_applied - server.log.base_index
        if entry_count > 2 * interval:
            return (
                f"{server.id} has {entry_count} applied entries that are not in a snapshot, "
                f"although the store offers a snapshot after every {interval} (§7)"
            )
    return ""
