"""The reasons are true: the rule that a reason states, applied to the state before, gives the
answer that the run has given.
"""

import re
from collections.abc import Callable
from typing import Any

import pytest
from helpers.course_seeds import SEEDS

from raftcore import FIGURE_2, Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.course.predictions import Prediction
from raftcore.course.predictions.bank.breaking import AVAILABILITY
from raftcore.course.predictions.bank.persistence import SLOW_MS
from raftcore.course.predictions.bank.safety import holders, majority_index
from raftcore.course.predictions.situations import running_groups
from raftcore.errors import ControlError
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.quorum import majority


def alive(view: ClusterView) -> list[ServerView]:
    return [server for server in view.servers.values() if server.alive]


def is_majority(view: ClusterView, count: int) -> bool:
    return count >= majority(len(view.servers))


def electable(view: ClusterView) -> list[str]:
    """The running servers whose log is at least as up to date as those of a majority that runs."""
    logs = {server.id: server.log.end for server in alive(view)}
    return [
        name
        for name, own in logs.items()
        if is_majority(view, sum(end <= own for end in logs.values()))
    ]


def can_replace_majority(view: ClusterView) -> bool:
    return not set(electable(view)) <= set(holders(view, majority_index(view)))


def waits_for_disk(view: ClusterView) -> bool:
    slow = [
        server.id
        for server in view.servers.values()
        if server.disk and server.disk.sync_ms >= SLOW_MS
    ]
    return view.leader in slow or not is_majority(view, len(view.servers) - len(slow))


def loses_x(view: ClusterView) -> bool:
    return is_majority(
        view,
        sum(
            server.disk is not None and server.disk.loses_writes for server in view.servers.values()
        ),
    )


def both_majorities_run(view: ClusterView) -> bool:
    names = {server.id for server in alive(view)}
    return all(
        len(names & set(voters)) >= majority(len(voters))
        for voters in view.configuration.voter_groups
    )


def end_of_receiver(view: ClusterView) -> int:
    """The last index of the server to which a message is held."""
    (held,) = view.held_ms
    return view.servers[view.messages[held].target].log.last_index


def leader_is_heard(view: ClusterView) -> bool:
    leader = view.latest_leader
    assert leader is not None
    return all((leader.id, server.id) not in view.cut_ms for server in alive(view))


def old_leader_has_follower(view: ClusterView) -> bool:
    """Whether another server is still in the term of the old leader."""
    old_term = min(leader.current_term for leader in view.leaders)
    return sum(server.current_term == old_term for server in view.servers.values()) > 1


YES: dict[str, Callable[[ClusterView], bool]] = {
    "Can the old leader still commit its newest entry?": old_leader_has_follower,
    "Does the client get an answer while these servers are crashed?": lambda view: is_majority(
        view, len(alive(view))
    ),
    "Will the leader keep its term when the network heals?": lambda view: view.config.pre_vote,
    "Will another server become the leader?": lambda view: not leader_is_heard(view),
    "A majority has this entry. Can it still be lost?": can_replace_majority,
    "Will the client have to wait for a slow disk?": waits_for_disk,
    "Can x be lost if all servers lose power now?": loses_x,
    "Can the change be completed while these servers are down?": both_majorities_run,
    "Will the old leader answer with an old value?": lambda view: any(
        server.clock_rate < 0.9 for server in view.servers.values()
    ),
    "Two servers lead. Does this violate Raft's rules?": lambda view: (
        len({server.current_term for server in view.leaders}) == 1
    ),
    "Will a majority follow a leader three seconds from now?": lambda view: (
        view.config.election_timeout_ms[0] > 2 * view.config.delay_ms[1]
    ),
}
"""When the answer is yes."""


@pytest.mark.parametrize("text", YES)
def test_the_rule_in_the_reason_predicts_the_run(text: str) -> None:
    asked = [Prediction(text, seed=seed) for seed in SEEDS]
    assert [one.answer.right for one in asked] == [
        "yes" if YES[text](one.view) else "no" for one in asked
    ]


RIGHT: dict[str, Callable[[ClusterView], object]] = {
    "Where will the follower's log end after the old message?": end_of_receiver,
    "Who can win the election?": lambda view: tuple(electable(view)),
    "How many votes does the next leader need?": lambda view: majority(len(view.servers)),
    "How many servers must store the next command before it is committed?": lambda view: majority(
        len(view.servers)
    ),
    "How many more servers may crash without stopping commits?": lambda view: (
        len(alive(view)) - majority(len(view.servers))
    ),
    "How many servers will soon believe that they lead?": lambda view: (
        1
        + any(
            is_majority(view, len(group)) and view.leader not in group
            for group in running_groups(view)
        )
    ),
    "How many entries will the log have after three more reads?": lambda view: (
        view.servers[view.leader or ""].log.last_index + 3 * (view.config.reads is ReadMode.LOG)
    ),
}


@pytest.mark.parametrize("text", RIGHT)
def test_the_answer_follows_from_the_rule(text: str) -> None:
    asked = [Prediction(text, seed=seed) for seed in SEEDS]
    assert [one.answer.right for one in asked] == [RIGHT[text](one.view) for one in asked]


MORE_SERVERS = "Will a cluster with four more servers usually have its first leader sooner?"


def test_a_bug_is_not_blamed_for_the_damage_that_its_trigger_does_to_a_disk() -> None:
    text = "Does this mistake break safety, or only availability?"
    assert Prediction(text, PLANTED_BUGS["37"].cluster()).answer.right == AVAILABILITY


def test_the_end_of_a_wait_is_not_reported_as_the_time_of_an_election() -> None:
    answer = Prediction("Which election timeouts elect a first leader soonest?", seed=1).answer
    assert "more than 1,500 ms (100 to 102 ms)" in answer.reason


def test_two_clusters_that_elect_nobody_are_not_compared() -> None:
    cluster = Cluster(4, config=FIGURE_2.replace(election_timeout_ms=(150, 150)))
    with pytest.raises(ControlError, match="elects a leader"):
        Prediction(MORE_SERVERS, cluster)


@pytest.mark.parametrize("seed, right", [(1, "yes"), (5, "no")])
def test_the_times_in_the_reason_show_which_cluster_is_faster(seed: int, right: str) -> None:
    answer = Prediction(MORE_SERVERS, seed=seed).answer
    small_ms, large_ms = map(int, re.findall(r"(\d+) ms", answer.reason))
    assert answer.right == right
    assert large_ms < small_ms if right == "yes" else large_ms > small_ms


@pytest.mark.parametrize("seed, right", [(1, "no"), (5, "yes")])
def test_the_time_in_the_reason_shows_whether_the_lease_holds(seed: int, right: str) -> None:
    answer = Prediction("Will the old leader answer with an old value?", seed=seed).answer
    (passed_ms,) = map(int, re.findall(r"(\d+) ms", answer.reason))
    assert (answer.right, passed_ms < 136) == (right, right == "yes")


@pytest.mark.parametrize(
    "text",
    [
        "Will the next leader have the newest entry of the old one?",
        "Will another server become the leader?",
        "Can x be lost if all servers lose power now?",
        "Can the old leader still commit its newest entry?",
        "Will the leader keep its term when the network heals?",
        "A majority has this entry. Can it still be lost?",
        "Will the client have to wait for a slow disk?",
        "Will the cluster have another leader after this change of the membership?",
        "Will this transfer of the leadership succeed?",
    ],
)
def test_a_reason_that_argues_for_one_answer_is_not_given_for_the_other(text: str) -> None:
    answers = [Prediction(text, seed=seed).answer for seed in range(1, 6)]
    for_yes = {answer.reason for answer in answers if answer.right == "yes"}
    for_no = {answer.reason for answer in answers if answer.right == "no"}
    assert for_yes
    assert for_no
    assert for_yes.isdisjoint(for_no)


def test_a_right_answer_about_a_snapshot_gets_no_objection() -> None:
    answer = Prediction("What will the leader send to the server that returns?", seed=1).answer
    assert answer.right not in answer.why


@pytest.mark.parametrize("seed", SEEDS)
def test_the_commands_in_the_question_give_the_number_of_keys(seed: int) -> None:
    answer = Prediction("How many keys will the leader's snapshot have?", seed=seed).answer
    last_verbs = {key: verb for verb, key in re.findall(r"(SET|DELETE) (\w)", answer.facts)}
    assert answer.right == list(last_verbs.values()).count("SET")


@pytest.mark.parametrize("seed", [1, 9, 18])  # The last two begin with a split vote.
def test_the_times_in_the_question_give_the_time_without_a_leader(seed: int) -> None:
    answer = Prediction("For how many milliseconds will there be no leader?", seed=seed).answer
    times_ms = [int(number) for number in re.findall(r"(\d+) ms", answer.facts)]
    first_timeout_ms = min(times_ms[:4])
    retry_ms = sum(times_ms[5:])
    round_trip_ms = 30
    assert answer.is_right(first_timeout_ms + retry_ms + round_trip_ms)


@pytest.mark.parametrize(
    "text",
    [
        "How many servers will soon believe that they lead?",
        "Will another server become the leader?",
    ],
)
def test_a_question_whose_answer_depends_on_check_quorum_says_whether_it_is_on(text: str) -> None:
    facts = set()
    for check_quorum in (False, True):
        cluster = Cluster(3, config=FIGURE_2.replace(check_quorum=check_quorum))
        cluster.run_for(500)
        facts.add(Prediction(text, cluster).answer.facts)
    assert len(facts) == 2


@pytest.mark.parametrize(
    "text, claim, is_true",
    [
        (
            "Who adds a command to its log if a client asks it?",
            "replaced",
            lambda right: len(right) > 1,
        ),
        ("How many servers will soon believe that they lead?", "old one", lambda right: right > 1),
        (
            "Which group of servers can still commit commands?",
            "No group",
            lambda right: "none" in right,
        ),
        (
            "Will the leader keep its term when the network heals?",
            "steps down",
            lambda right: right == "no",
        ),
    ],
)
def test_a_reason_describes_a_situation_only_if_the_run_has_it(
    text: str, claim: str, is_true: Callable[[Any], bool]
) -> None:
    answers = [Prediction(text, seed=seed).answer for seed in range(1, 11)]
    truths = [is_true(answer.right) for answer in answers]
    assert set(truths) == {True, False}
    assert [claim in answer.reason for answer in answers] == truths


@pytest.mark.parametrize("check_quorum", [False, True])
@pytest.mark.parametrize("is_heard", [False, True])
def test_check_quorum_is_the_reason_if_it_replaces_a_leader_that_is_heard(
    check_quorum: bool, is_heard: bool
) -> None:
    cluster = Cluster(seed=8, config=FIGURE_2, check_quorum=check_quorum)
    cluster.run_for(400)
    for follower in cluster.followers:
        source, target = (follower, "S2") if is_heard else ("S2", follower)
        cluster.set_link(source, target, up=False)
    answer = Prediction("Will another server become the leader?", cluster).answer
    assert ("check quorum" in answer.reason) == (check_quorum and is_heard)
