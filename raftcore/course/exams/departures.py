"""Finds the departures in a run: the calls in which a changed rule does not do what Raft does.

Each call is first tried on two copies of the state, with the changed rule and with Raft's own, and
their effects are compared as in an exercise (user_code/rules/comparison.py). So the run stays the
same.
"""

from bisect import bisect_left
from collections.abc import Callable
from collections.abc import Set as AbstractSet
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from raftcore.checks.violation import Violation
from raftcore.cluster.api.cluster import Cluster
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.course.exams.situation_text import describe_situation
from raftcore.facts.departures import RuleDeparture
from raftcore.facts.rule_effects import LOG_TERMS, NEXT_INDEX, ROLE, TIMER, Effects
from raftcore.formats.scenario import Scenario
from raftcore.fuzz.runner import replay, with_long_timeout
from raftcore.trace.trace import Trace
from raftcore.user_code.rulebook import RAFT, Rulebook
from raftcore.user_code.rules.comparison import RuleCall
from raftcore.user_code.rules.departure_text import in_code_names, in_paper_names
from raftcore.user_code.rules.guard import guarded
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, Index, ServerId
from raftcore.vocabulary.events import EntriesAppended, RoleChanged
from raftcore.vocabulary.membership import Configuration

QUORUM_USERS = "start_election", "handle_request_vote_reply", "advance_commit_index"
"""A changed `is_quorum` is watched in these rules, where it decides an election or a commit."""


class DepartureNote(NamedTuple):
    """A call of `rule`, for the story of a run.

    Attributes:
        position: How many events of the trace come before it.
        text: The values that decide it, and what each of the rules does.
        last_index: Where the server's log ends before the call; 0 if the rule gets no log.
        call_count: How many calls of watched rules the run has made, this one included.
        is_detail: Whether two correct rules may differ like this, as in how far nextIndex goes
            back after a refusal.
        is_about_timer: Whether only the election timer differs, which is never unsafe.
    """

    at_ms: float
    position: int
    server: ServerId
    rule: str
    text: str
    last_index: Index
    call_count: int
    is_detail: bool
    is_about_timer: bool


class Departures:
    """The departures of a run up to `end_ms`. Details count only if it has no other departure.

    Attributes:
        all: The departures, in the order of time.
    """

    def __init__(self, scenario: Scenario, rules: Rules, end_ms: float) -> None:
        self._scenario = scenario
        self._rules = rules
        watcher = _Watcher(rules)
        with Cluster.from_scenario(scenario, watcher.rulebook(scenario)) as cluster:
            watcher.cluster = cluster
            with suppress(Exception):  # After the harm, even a correct rule may fail.
                cluster.run_to(end_ms)
            notes = [note for note in watcher.notes if not note.is_detail] or watcher.notes
            self.all = [_place(note, cluster.trace) for note in notes]

    def first_of_each_rule(self) -> list[DepartureNote]:
        """Each rule's first departure, of those that affect more than a timer if it has any."""
        first_by_rule: dict[str, DepartureNote] = {}
        for departure in sorted(self.all, key=lambda note: note.is_about_timer):
            first_by_rule.setdefault(departure.rule, departure)
        return list(first_by_rule.values())

    def decisive(self, harm: Violation) -> DepartureNote | None:
        """The departure after which it is too late: Raft's own rules no longer avoid the harm."""

        def has_harm_after(note: DepartureNote) -> bool:
            rulebook = _Watcher(self._rules, note.call_count).rulebook(self._scenario)
            return replay(self._scenario, rulebook, harm.property, harm.at_ms) is not None

        position = bisect_left(self.all, True, key=has_harm_after)
        if position == len(self.all) or self.all[position].is_about_timer:
            return None  # A timer only sets the scene for an unsafe step.
        return self.all[position]


class _Watcher:
    """Notes each departure, or else follows Raft's own rules once `max_calls` calls were made."""

    def __init__(self, rules: Rules, max_calls: int | None = None) -> None:
        self.notes: list[DepartureNote] = []
        self.cluster: Cluster | None = None
        self._rules = rules
        self._guarded_rules = guarded(rules)
        self._max_calls = max_calls
        self._call_count = 0

    def rulebook(self, scenario: Scenario) -> Rulebook:
        servers = [f"S{number}" for number in range(1, scenario.size + 1)]
        return with_long_timeout({server: self._rules_of(server) for server in servers})

    def _rules_of(self, server: ServerId) -> Rules:
        names = set(self._rules.custom)
        if "is_quorum" in names:
            names.update(QUORUM_USERS)
        functions: dict[str, Any] = {
            name: self._is_quorum if name == "is_quorum" else partial(self._call, server, name)
            for name in names
        }
        return Rules(**functions)

    def _is_quorum(self, configuration: Configuration, servers: AbstractSet[ServerId]) -> bool:
        return self._rules.is_quorum(configuration, servers)

    def _call(self, server: ServerId, name: str, *arguments: Any) -> Any:
        self._call_count += 1
        if self._max_calls is None:
            self._compare(server, name, arguments)
        elif self._call_count > self._max_calls:
            self._rules = RAFT
        return getattr(self._rules, name)(*arguments)

    def _compare(self, server: ServerId, name: str, arguments: tuple[Any, ...]) -> None:
        me = arguments[0]
        call = RuleCall(arguments)
        departure = RuleDeparture(
            call.request, _try_rule(call, RAFT, name), _try_rule(call, self._guarded_rules, name)
        )
        decisions, is_detail = _describe_decisions(server, name, me, departure)
        if not decisions:
            return
        # A run may call rules while its cluster is still being built.
        at_ms = self.cluster.now_ms if self.cluster else 0.0
        position = len(self.cluster.trace) if self.cluster else 0
        last_index = 0
        if isinstance(me, NodeState):
            position += len(me.events)  # The trace gets the events of a step only at its end.
            last_index = me.log.last_index
        situation = describe_situation(server, name, me, call.request)
        text = f"{situation} The changed {self._describe_rule(name)} {decisions}"
        is_about_timer = departure.effects() == [TIMER]
        self.notes.append(
            DepartureNote(
                at_ms,
                position,
                server,
                name,
                text,
                last_index,
                self._call_count,
                is_detail,
                is_about_timer,
            )
        )

    def _describe_rule(self, name: str) -> str:
        """The rule that decides a call, by its name if several are changed."""
        if len(self._rules.custom) == 1:
            return "rule"
        suspects = [name, "is_quorum"] if name in QUORUM_USERS else [name]
        return " or ".join(rule for rule in suspects if rule in self._rules.custom)


def _describe_decisions(
    server: ServerId, rule: str, me: Any, departure: RuleDeparture
) -> tuple[str, bool]:
    """What the two rules do, or "" if they do the same; and whether that is only a detail."""
    _, expected, actual = departure
    if "raised" in expected or "raised" in actual:
        return "", False
    effects = departure.effects()
    # Figure 2 prescribes only the first nextIndex.
    prescribed = [effect for effect in effects if effect != NEXT_INDEX or rule == "start_leading"]
    if decisions := in_paper_names(server, me, departure, prescribed):
        return decisions, False
    if decisions := in_paper_names(server, me, departure, effects):
        return decisions, True
    if expected["returned"] != actual["returned"]:  # such as the hints in a refusal
        effects.append("returned")
    return f"{in_code_names(departure, effects[0])}." if effects else "", True


def _place(departure: DepartureNote, trace: Trace) -> DepartureNote:
    """Move a departure behind what led to it, where the trace records that only after the call."""
    position = departure.position
    events = trace[position : trace.position_at(departure.at_ms)]
    server = trace.view_after(position).servers[departure.server]
    has_unrecorded_entries = departure.last_index > server.log.last_index
    for next_position, event in enumerate(events, position + 1):
        if isinstance(event, RoleChanged) and departure.rule == "start_leading":
            return departure._replace(position=next_position)
        if isinstance(event, EntriesAppended) and has_unrecorded_entries:
            return departure._replace(position=next_position)
    return departure


def _try_rule(call: RuleCall, rules: Rules, name: str) -> Effects:
    """The effects that a rule would have, with the whole log, each nextIndex, and a win."""
    rule: Callable[..., Any] = getattr(rules, name)
    more_effects: dict[str, Any] = {}

    def call_and_look(me: Any, *request: Any) -> Any:
        if not isinstance(me, NodeState):
            return rule(me, *request)
        me.quorum_rule = rules.is_quorum
        answer = rule(me, *request)
        has_won = me.role is CANDIDATE and me.is_quorum(me.votes)
        more_effects[ROLE] = LEADER if has_won else me.role
        more_effects[LOG_TERMS] = [entry.term for entry in me.log.entries]
        more_effects[NEXT_INDEX] = {peer: me.progress[peer].next_index for peer in me.progress}
        return answer

    return call.try_on_copy(call_and_look) | more_effects
