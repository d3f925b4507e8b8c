"""Why? and the status line agree with the servers' own state, in random runs with faults.

For a longer search, set REASON_RUNS to the number of runs.
"""

import os
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from random import Random

import pytest
from helpers.random_faults import (
    act_at_random,
    possible_actions,
    repair,
    restart_during_own_removal,
    resume_with_a_request,
)
from helpers.reason_claims import CLAIMS, Truth, parts_agree, unchecked_sentences, verdicts
from helpers.run_history import RunHistory

from raftcore import PRODUCTION, Cluster, Config, Rules
from raftcore.checks import can_win, why_no_leader, why_not_committed, why_pending, why_refused
from raftcore.consensus import election
from raftcore.consensus.state import NodeState
from raftcore.errors import ControlError
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.events import Event
from widgets.text.cluster_status import cluster_status

RUNS = int(os.environ.get("REASON_RUNS", "30"))


def texts(view: ClusterView) -> Iterator[str]:
    yield cluster_status(view).text
    yield why_no_leader(view)
    for leader in view.leaders:
        if leader.commit_index < leader.log.last_index:
            yield why_not_committed(view, leader.commit_index + 1, leader.id)


class Findings:
    """How often each kind of claim was made, and the first false example of each."""

    def __init__(self) -> None:
        self.seen: Counter[str] = Counter()
        self.false: dict[str, str] = {}
        self.history = RunHistory()

    @contextmanager
    def run(self, size: int, seed: int, config: Config) -> Iterator[tuple[Cluster, str]]:
        """A new cluster and its leader. Each refusal and drop is checked as it happens."""

        def check_refusal(event: Event, refused: object) -> None:
            truth = Truth(cluster, self.history, refused)
            truth.client = getattr(event, "target", "")
            self._check(cluster, truth, why_refused(event))

        self.history = RunHistory()
        with self.history.recording():
            cluster, leader = started(size, seed, config)
            self.history.on_refusal = check_refusal
            yield cluster, leader

    def watch(self, cluster: Cluster, duration_ms: float) -> None:
        """Run without any action, and check the claims. Elections are sampled more often."""
        until_ms = cluster.now_ms + duration_ms
        while cluster.now_ms < until_ms:
            view = cluster.view
            truth = Truth(cluster, self.history)
            for text in texts(view):
                self._check(cluster, truth, text)
            for operation in view.waiting[:1]:
                truth.client = operation.client
                self._check(cluster, truth, why_pending(view, operation))
            cluster.run_for(min(duration_ms, 10 if truth.asking() else 30))

    def ask_about_entry(self, cluster: Cluster, index: int, server: str) -> None:
        text = why_not_committed(cluster.view, index, server)
        self._check(cluster, Truth(cluster, self.history), text)

    def _check(self, cluster: Cluster, truth: Truth, text: str) -> None:
        for kind, is_true in verdicts(truth, text):
            self._note(cluster, kind, is_true, text)
        if not parts_agree(truth, text):
            self.false.setdefault(text, "its parts contradict each other")
        for sentence in unchecked_sentences(text):
            self.false.setdefault(sentence, "matches no claim")

    def _note(self, cluster: Cluster, kind: str, is_true: bool, text: str) -> None:
        self.seen[kind] += 1
        if not is_true and kind not in self.false:
            self.false[kind] = f"seed {cluster.scenario.seed}, {cluster.now_ms} ms: {text}"


def started(size: int, seed: int, config: Config) -> tuple[Cluster, str]:
    cluster = Cluster(size=size, seed=seed, config=config, checks=False)
    cluster.client().set("x", "1")
    cluster.run_for(200)
    assert cluster.leader
    return cluster, cluster.leader


def check_runs(seeds: range) -> Findings:
    findings = Findings()
    for seed in seeds:
        random = Random(seed)
        config = PRODUCTION if seed % 2 else Config()
        with findings.run(random.choice([2, 3, 3, 4, 5]), seed, config) as (cluster, _):
            for _ in range(12):
                if random.random() < 0.3:
                    repair(cluster)
                act_at_random(cluster, random)
                findings.watch(cluster, random.choice([3, 40, 400]))
    return findings


def check_missed_changes(findings: Findings, seeds: range) -> None:
    """A voter is replaced while another is cut off. Then servers crash, and all links work."""
    for seed in seeds:
        random = Random(seed)
        config = PRODUCTION if seed % 2 else Config()
        with findings.run(random.choice([3, 3, 4, 5]), seed, config) as (cluster, leader):
            unaware, replaced, *others = random.sample(cluster.followers, len(cluster.followers))
            new = cluster.create_server()
            cluster.isolate(unaware)
            cluster.change_membership([leader, unaware, new, *others])
            cluster.run_for(random.choice([30, 1_000, 1_000]))
            for name in (leader, replaced, *others[:-1]):
                cluster.crash(name)
            cluster.heal()
            findings.watch(cluster, 400)


def check_rare_waits(findings: Findings) -> None:
    """Stage what random faults seldom cause: lost answers, and partitions of several servers."""
    with findings.run(3, 0, Config()) as (cluster, leader):
        cluster.set_link(leader, "C1", up=False)
        cluster.submit("SET x 2", through=leader)
        findings.watch(cluster, 100)
        cluster.heal()
        findings.watch(cluster, 500)
        cluster.set_link(leader, "C1", loss=0.99)
        cluster.submit("GET x", through=leader)
        findings.watch(cluster, 200)
        cluster.partition(["C1"], cluster.server_ids)
        cluster.crash(leader)
        findings.watch(cluster, 500)
    with findings.run(3, 0, Config()) as (cluster, leader):
        down, voter = cluster.followers
        cluster.crash(down)
        cluster.set_link(voter, leader, up=False)
        write = cluster.submit("SET x 2", through=leader)
        cluster.run_for(2_000)
        cluster.heal()
        write.result()
        index = cluster.servers[leader].commit_index
        findings.ask_about_entry(cluster, index, voter)
        cluster.restart(down)
        cluster.run_until_converged()
        findings.ask_about_entry(cluster, index, leader)
    with findings.run(3, 0, Config()) as (cluster, leader):
        cluster.crash(leader)
        new_leader = cluster.run_until_elected()
        cluster.set_link("C1", new_leader, delay_ms=(0, 0))
        cluster.submit("GET x", through=new_leader)
        cluster.run_for(1)
        findings.watch(cluster, 5)
    # A refusal with a later term ends a candidacy, unless the candidate is waiting for its disk.
    with findings.run(3, 0, Config()) as (cluster, leader):
        candidate, voter = cluster.followers
        cluster.crash(leader)
        cluster.isolate(voter)
        cluster.time_out(voter)
        cluster.time_out(voter)
        cluster.run_for(30)
        cluster.crash(voter)
        cluster.restart(voter)
        cluster.heal()
        cluster.time_out(candidate)
        cluster.run_for(5)
        cluster.set_disk(candidate, sync_ms=200)
        cluster.take_snapshot(candidate)
        findings.watch(cluster, 60)
    with findings.run(5, 0, Config()) as (cluster, leader):
        cluster.partition(["S1", "S2"], ["S3", "S4"], ["S5"])
        findings.watch(cluster, 100)


@pytest.mark.slow
def test_each_kind_of_reason_occurs_and_is_true() -> None:
    findings = check_runs(range(RUNS))
    check_missed_changes(findings, range(RUNS // 3))
    check_rare_waits(findings)
    with findings.run(3, 0, Config()) as (cluster, leader):
        cluster.set_link(leader, cluster.followers[0], up=False)
        findings.watch(cluster, 500)
    with findings.run(3, 0, Config()) as (cluster, leader):
        deaf, other = cluster.followers
        cluster.set_link(leader, deaf, up=False)
        cluster.set_link(other, deaf, up=False)
        findings.watch(cluster, 500)
    assert not findings.false
    assert set(findings.seen) == set(CLAIMS)


def test_a_reply_that_the_client_will_ignore_is_not_why_it_waits() -> None:
    """In this run, a request for a session is refused after the session has been opened."""
    seed = 202701110022
    assert not check_runs(range(seed, seed + 1)).false


def test_the_parts_of_an_answer_agree_after_a_missed_membership_change() -> None:
    findings = Findings()
    check_missed_changes(findings, range(4))
    assert not findings.false
    assert findings.seen["<SS> can win"]


@pytest.mark.slow
def test_can_win_names_the_next_leader_right_after_each_kind_of_action() -> None:
    elections = 0
    for seed in range(12):
        start, _ = started(3, seed, PRODUCTION if seed % 4 else Config())
        for number in range(len(possible_actions(start, Random(seed)))):
            cluster = start.fork()
            with suppress(ControlError):
                possible_actions(cluster, Random(seed))[number]()
            if named := can_win(cluster.view):
                elections += 1
                assert next_elected(cluster) in named, f"seed {seed}, action {number}"
    assert elections


def next_elected(cluster: Cluster) -> str | None:
    term = cluster.view.last_elected_term
    cluster.run_until(lambda: cluster.view.last_elected_term > term)
    return cluster.view.last_elected


@pytest.mark.parametrize("size", [2, 3])
def test_a_removed_candidate_has_a_timer_but_no_vote(size: int) -> None:
    findings = Findings()
    with findings.run(size, 1, Config()) as (cluster, old):
        restart_during_own_removal(cluster, old)
        cluster.set_timers(dict.fromkeys(cluster.server_ids, 250.0) | {old: 10})
        for _ in range(100):
            findings.watch(cluster, 1)
    assert cluster.view.last_elected == old
    assert findings.seen["<S> is a candidate in term <N>"]
    assert not findings.false


def test_can_win_allows_for_entries_that_are_sent_after_a_sync() -> None:
    for seed in range(8):
        cluster, leader = started(3, seed, PRODUCTION)
        resume_with_a_request(cluster, leader, cluster.followers[0])
        named = can_win(cluster.view)
        assert named is None or cluster.run_until_elected() in named


def forget_own_vote(me: NodeState) -> None:
    election.start_election(me)
    me.votes = set()


@pytest.mark.parametrize(
    "rules",
    [
        Rules(start_election=forget_own_vote),
        Rules(handle_request_vote_reply=lambda _me, _reply: None),
        Rules(handle_pre_vote_reply=lambda _me, _reply: None),
        Rules(start_election=lambda _me: None),
    ],
)
def test_a_stuck_custom_rule_gets_no_promise_and_no_voter_is_blamed(rules: Rules) -> None:
    cluster = Cluster(size=2, seed=1, config=PRODUCTION, rules=rules, checks=False)
    for _ in range(50):
        cluster.run_for(30)
        text = why_no_leader(cluster.view)
        assert cluster.leader is None
        assert "about to" not in text
        truth = Truth(cluster, RunHistory())
        if not cluster.view.messages and not any(map(truth.is_syncing, cluster.servers)):
            assert "not answered" not in text


def test_the_cause_of_a_refusal_is_not_what_the_voter_heard_afterwards() -> None:
    findings = Findings()
    with findings.run(5, 1, PRODUCTION) as (cluster, leader):
        candidate, voter, third, down = cluster.followers
        cluster.isolate(leader)
        for name in (voter, third, down):
            cluster.crash(name)
        cluster.restart(voter)
        cluster.restart(third)
        cluster.time_out(candidate)
        findings.watch(cluster, 30)
        cluster.mend(leader, voter)
        findings.watch(cluster, 100)
    assert cluster.view.servers[voter].leader == leader
    assert voter in cluster.view.servers[candidate].denied
    assert not findings.false
