"""The cause of a step is what `node.step` was really given, as a spy on the servers has seen it."""

from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from copy import copy
from random import Random
from typing import Any

import pytest
from helpers.random_faults import act_at_random, repair
from helpers.seeds import seeds
from solutions.plain_raft import PlainRaft

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.consensus.node import RaftNode
from raftcore.consensus.node_io import DeadlineReached, ProposalBatch, Saved
from raftcore.errors import ConfigError, ControlError, RuleError
from raftcore.facts import bursts
from raftcore.facts.steps import Timeout, step_at, step_behind
from raftcore.nodes.adapter import NodeAdapter
from raftcore.server import Server
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.messages import ClientReply, RequestVoteReply, is_reply

WRONG_RULES = [bug.rules for bug in PLANTED_BUGS.values() if bug.rules]


class Spy:
    """Notes the stimulus of each event and message, and the state before each request."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.cluster: Cluster | None = None
        self.deliveries: dict[int, ev.Event] = {}
        self.stimuli: dict[int, Any] = {}
        self.states: dict[int, tuple] = {}
        self.objects: list[object] = []  # so that no id is used again
        receive = Server.receive

        def receive_copy(server: Server, stimulus: Any) -> None:
            stimulus = copy(stimulus)  # A duplicate is the same object as its original.
            self.objects.append(stimulus)
            self.deliveries[id(stimulus)] = self.cluster.trace[-1]
            receive(server, stimulus)

        monkeypatch.setattr(Server, "receive", receive_copy)
        for node_type in (RaftNode, NodeAdapter):
            monkeypatch.setattr(node_type, "step", self._noting(node_type.step))

    def _noting(self, step: Any) -> Any:
        def noting_step(node: Any, stimulus: Any, now_ms: float) -> Any:
            me = node.state
            state = me.current_term, me.voted_for, (me.log.last_term, me.log.last_index)
            ready = step(node, stimulus, now_ms)
            for output in (*ready.events, *(message for _, message in ready.send)):
                self.objects.append(output)
                self.stimuli[id(output)] = stimulus
                self.states[id(output)] = state
            return ready

        return noting_step

    def is_cause(self, cause: object, output: object) -> bool:
        stimulus = self.stimuli[id(output)]
        if isinstance(cause, Timeout | ev.Synced):
            return isinstance(stimulus, DeadlineReached if cause == Timeout() else Saved)
        stimuli = stimulus.requests if isinstance(stimulus, ProposalBatch) else [stimulus]
        return any(self.deliveries.get(id(part)) is cause for part in stimuli)


@pytest.fixture
def spy(monkeypatch: pytest.MonkeyPatch) -> Spy:
    return Spy(monkeypatch)


def run_with_waits(spy: Spy, seed: int, **raft: Any) -> Cluster:
    """A run in which messages often wait. With fixed delays, many things happen at one time."""
    random = Random(seed)
    config = Config() if "node" in raft else random.choice((FIGURE_2, Config(), PRODUCTION))
    config = config.replace(**random.choice(({"delay_ms": (25, 25)}, {})))
    cluster = spy.cluster = Cluster(random.choice((3, 5)), seed, config, checks=False, **raft)
    with suppress(RuleError):  # A wrong rule may end the run.
        for name in random.sample(cluster.server_ids, 2):
            cluster.set_disk(name, sync_ms=random.choice((10, 40)))
            other = random.choice([other for other in cluster.server_ids if other != name])
            cluster.set_link(other, name, duplication=0.3, reordering=0.2)
        for _ in range(8):
            cluster.run_for(random.choice((20, 100, 300)))
            name = random.choice((cluster.leader or "S1", *cluster.server_ids))
            with suppress(ControlError, ConfigError):
                act_at_random(cluster, random)
            with suppress(ControlError):
                cluster.pause(name)
                cluster.run_for(random.choice((30, 120, 400)))
                cluster.resume(name)
            if random.random() < 0.4:
                repair(cluster)
    return cluster


def runs(spy: Spy, kind: str) -> Iterator[Cluster]:
    for seed in seeds(6, weekly=60):
        if kind == "wrong rules":
            yield run_with_waits(spy, seed, rules=Random(seed).choice(WRONG_RULES))
        elif kind == "another Raft":
            yield run_with_waits(spy, seed, node=PlainRaft)
        else:
            yield run_with_waits(spy, seed)


KINDS = ["Raft", "wrong rules", "another Raft"]
UNKNOWN_PER_KNOWN = {"Raft": 0.25, "wrong rules": 0.5, "another Raft": 3}
"""For messages that have waited. The events of another Raft reveal the least."""


@pytest.mark.parametrize("kind", KINDS)
def test_a_cause_is_the_true_one_and_is_seldom_unknown(spy: Spy, kind: str):
    counts: Counter[tuple[bool, bool]] = Counter()
    for cluster in runs(spy, kind):
        for position, event in enumerate(cluster.trace):
            if id(event) not in spy.stimuli:
                continue
            step = step_at(cluster.trace, position)
            assert (step.server, position in step.positions) == (event.server, True)
            assert step.cause is None or spy.is_cause(step.cause, event), (cluster, position)
            delivery = spy.deliveries.get(id(spy.stimuli[id(event)]))
            if isinstance(delivery, ev.MessageDelivered):
                counts[delivery.at_ms < event.at_ms, step.cause is not None] += 1
    assert counts[False, False] < counts[False, True] / 50
    assert counts[True, False] < counts[True, True] * UNKNOWN_PER_KNOWN[kind]


@pytest.mark.parametrize("kind", KINDS)
def test_a_reply_leads_to_its_request_and_to_the_state_that_decided(spy: Spy, kind: str):
    counts: Counter[bool] = Counter()
    for cluster in runs(spy, kind):
        for position, event in enumerate(cluster.trace):
            if not isinstance(event, ev.MessageDelivered) or not is_reply(event.message):
                continue
            if isinstance(event.message, ClientReply):
                continue
            step = step_behind(cluster.trace, position)
            counts[step is not None] += 1
            if step:
                term, vote, log_end = spy.states[id(event.message)]
                assert spy.is_cause(step.cause, event.message), (cluster, position)
                assert (step.before.current_term, step.before.log.end) == (term, log_end)
                # No event shows that a wrong rule has cleared a vote within its term.
                assert step.before.voted_for == vote or (kind, vote) == ("wrong rules", None)
    assert counts[False] < counts[True] * UNKNOWN_PER_KNOWN[kind] / 10


def refuse_without_reason(me: Any, request: Any) -> RequestVoteReply:
    return RequestVoteReply(me.current_term, me.id, False)


def cluster_with_three_waiting_requests() -> Cluster:
    """S2 resumes, and refuses S1's requests of terms 1, 2 and 3 without any event for that."""
    cluster = Cluster(
        3, 0, FIGURE_2, Rules(answer_request_vote=refuse_without_reason), checks=False
    )
    cluster.pause("S2")
    for _ in range(3):
        cluster.time_out("S1")
        cluster.run_for(40)
    cluster.resume("S2")
    cluster.run_for(5)
    return cluster


def replies_of_s2(cluster: Cluster) -> list[int]:
    events = enumerate(cluster.trace)
    return [at for at, event in events if type(event) is ev.MessageSent and event.source == "S2"]


def test_replies_that_look_alike_answer_the_requests_in_their_order():
    cluster = cluster_with_three_waiting_requests()
    steps = [step_behind(cluster.trace, position) for position in replies_of_s2(cluster)]
    assert [(step.before.current_term, step.message.term) for step in steps] == [
        (0, 1),
        (1, 2),
        (2, 3),
    ]


def test_the_cause_is_unknown_after_a_wait_that_is_too_long_to_search(
    monkeypatch: pytest.MonkeyPatch,
):
    monkeypatch.setattr(bursts, "MAX_EVENTS", 10)
    cluster = cluster_with_three_waiting_requests()
    trace = cluster.trace
    changes = [at for at, event in enumerate(trace) if type(event) is ev.RoleChanged]
    steps = [step_at(trace, position) for position in changes if trace[position].server == "S2"]
    assert {step.cause for step in steps} == {None}
    assert {step_behind(trace, position) for position in replies_of_s2(cluster)} == {None}


def test_each_event_of_a_server_has_a_step_even_its_creation(spy: Spy):
    cluster = run_with_waits(spy, seed=0)
    repair(cluster)
    cluster.run_for(1_000)
    cluster.add_server()
    assert any(type(event) is ev.Created for event in cluster.trace)
    for position, event in enumerate(cluster.trace):
        if isinstance(event, ev.ServerEvent):
            step = step_at(cluster.trace, position)
            assert step.events[position - step.positions.start] is event
