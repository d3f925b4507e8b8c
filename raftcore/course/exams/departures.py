"""Finds the departures in a run: the calls in which a changed rule does not do what Raft does.

Each call is first tried on two copies of the state, with the changed rule and with Raft's own, and
their effects are compared as in an exercise (user_code/comparison.py). So the run stays the same.
"""

from bisect import bisect_left
from collections.abc import Callable
from collections.abc import Set as AbstractSet
from contextlib import suppress
from functools import partial
from math import inf
from typing import Any, NamedTuple

from raftcore.checks.violation import Violation
from raftcore.cluster.cluster import Cluster
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.course.exams.departure_text import (
    LOG_TERMS,
    NEXT_INDEX,
    ROLE,
    describe_decisions,
    describe_situation,
)
from raftcore.fuzz.runner import replay, with_long_timeout
from raftcore.trace.trace import Trace
from raftcore.user_code.comparison import RuleCall, differences
from raftcore.user_code.difference_text import difference_text
from raftcore.user_code.effects import Effects
from raftcore.user_code.guard import guarded
from raftcore.user_code.rulebook import RAFT, Rulebook
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, Index, ServerId
from raftcore.vocabulary.events import EntriesAppended, RoleChanged
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.scenario import Scenario

QUORUM_USERS = "start_election", "handle_request_vote_reply", "advance_commit_index"
"""A changed `is_quorum` is watched in these rules, where it decides an election or a commit."""


class Departure(NamedTuple):
    """A call of `rule`.

    Attributes:
        position: How many events of the trace come before it.
        text: The values that decide it, and what each of the rules does.
        last_index: Where the server's log ends before the call; 0 if the rule gets no log.
    """

    at_ms: float
    position: int
    server: ServerId
    rule: str
    text: str
    last_index: Index


class Departures:
    """The departures of a run up to `end_ms`.

    Correct rules may differ in details, such as how far nextIndex goes back after a refusal. These
    count only if the run has no other departure.

    Attributes:
        all: The departures, in the order of time.
    """

    def __init__(self, scenario: Scenario, rules: Rules, end_ms: float) -> None:
        self._scenario = scenario
        self._rules = rules
        self._counts_details = False
        self.all = self._record(end_ms)
        if not self.all:
            self._counts_details = True
            self.all = self._record(end_ms)

    def first_of_each_rule(self) -> list[Departure]:
        first_by_rule: dict[str, Departure] = {}
        for departure in self.all:
            first_by_rule.setdefault(departure.rule, departure)
        return list(first_by_rule.values())

    def decisive(self, harm: Violation) -> Departure | None:
        """The departure after which it is too late: Raft's own rules no longer avoid the harm."""

        def has_harm_after(position: int) -> bool:
            watcher = _Watcher(self._rules, self._counts_details, limit=position + 1)
            rulebook = watcher.rulebook(self._scenario)
            return replay(self._scenario, rulebook, harm.property, harm.at_ms) is not None

        position = bisect_left(range(len(self.all)), True, key=has_harm_after)
        return self.all[position] if position < len(self.all) else None

    def _record(self, end_ms: float) -> list[Departure]:
        watcher = _Watcher(self._rules, self._counts_details)
        with Cluster.from_scenario(self._scenario, watcher.rulebook(self._scenario)) as cluster:
            watcher.cluster = cluster
            with suppress(Exception):  # After the harm, even a correct rule may fail.
                cluster.run_to(end_ms)
            return [_place(departure, cluster.trace) for departure in watcher.departures]


class _Watcher:
    """Follows the changed rules until they have departed `limit` times, and then Raft's own."""

    def __init__(self, rules: Rules, counts_details: bool, limit: float = inf) -> None:
        self.departures: list[Departure] = []
        self.cluster: Cluster | None = None
        self._rules = rules
        self._guarded_rules = guarded(rules)
        self._counts_details = counts_details
        self._limit = limit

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
        if len(self.departures) >= self._limit:
            self._rules = RAFT
        elif decisions := self._compare(server, name, arguments):
            self.departures.append(self._departure(server, name, arguments, decisions))
        return getattr(self._rules, name)(*arguments)

    def _departure(
        self, server: ServerId, name: str, arguments: tuple[Any, ...], decisions: str
    ) -> Departure:
        me = arguments[0]
        at_ms = self.cluster.now_ms if self.cluster else 0.0
        position = len(self.cluster.trace) if self.cluster else 0
        last_index = 0
        if isinstance(me, NodeState):
            position += len(me.events)  # The trace gets the events of a step only at its end.
            last_index = me.log.last_index
        situation = describe_situation(server, name, arguments)
        text = f"{situation} The changed {self._describe_rule(name)} {decisions}"
        return Departure(at_ms, position, server, name, text, last_index)

    def _describe_rule(self, name: str) -> str:
        """The rule that decides a call, by its name if several are changed."""
        if len(self._rules.custom) == 1:
            return "rule"
        suspects = [name, "is_quorum"] if name in QUORUM_USERS else [name]
        return " or ".join(rule for rule in suspects if rule in self._rules.custom)

    def _compare(self, server: ServerId, name: str, arguments: tuple[Any, ...]) -> str:
        """What the changed rule and Raft's own would do in this call; "" if they do the same."""
        expected = _try_rule(RAFT, name, arguments)
        actual = _try_rule(self._guarded_rules, name, arguments)
        if "raised" in expected or "raised" in actual:
            return ""
        effects = [effect for effect in differences(expected, actual) if effect in actual]
        # Figure 2 prescribes only the first nextIndex.
        is_next_index_free = name != "start_leading" and not self._counts_details
        if is_next_index_free and NEXT_INDEX in effects:
            effects.remove(NEXT_INDEX)
        decisions = describe_decisions(server, arguments, expected, actual, effects)
        if decisions or not self._counts_details:
            return decisions
        if expected["returned"] != actual["returned"]:  # such as the hints in a refusal
            effects.append("returned")
        if not effects:
            return ""
        return f"{difference_text(arguments[-1], expected, actual, effects[0])}."


def _place(departure: Departure, trace: Trace) -> Departure:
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


def _try_rule(rules: Rules, name: str, arguments: tuple[Any, ...]) -> Effects:
    """The effects that a rule would have, with the whole log, each nextIndex, and a win."""
    rule: Callable[..., Any] = getattr(rules, name)
    if not isinstance(arguments[0], NodeState):
        return RuleCall(arguments).try_on_copy(rule)
    more_effects: dict[str, Any] = {}

    def call_and_look(me: NodeState, *request: Any) -> Any:
        me.quorum_rule = rules.is_quorum
        answer = rule(me, *request)
        has_won = me.role is CANDIDATE and me.is_quorum(me.votes)
        more_effects[ROLE] = LEADER if has_won else me.role
        more_effects[LOG_TERMS] = [entry.term for entry in me.log.entries]
        more_effects[NEXT_INDEX] = {peer: me.progress[peer].next_index for peer in me.progress}
        return answer

    effects = RuleCall(arguments).try_on_copy(call_and_look)
    return effects | more_effects
