"""Why? states only causes that the run has, and names enough of them, each once."""

import re
from collections.abc import Iterator
from functools import cache
from itertools import combinations, product
from random import Random

import pytest
from helpers.explained_runs import ask_s1, led_by_s1
from helpers.mentions import Mentions

from raftcore import FIGURE_2, PRODUCTION, Cluster, Rules
from raftcore.checks import why_no_leader, why_not_committed, why_pending
from raftcore.trace.view import ClusterView

NAMES = r"(S\d(?:(?:, | and )S\d)*)"

# Correct solutions, which the lab can't tell from wrong ones.
OWN_VOTE = Rules(answer_request_vote=lambda me, ask: Rules().answer_request_vote(me, ask))
OWN_APPEND = Rules(answer_append_entries=lambda me, ask: Rules().answer_append_entries(me, ask))


def names(text: str) -> list[str]:
    return re.findall(r"S\d", text)


def answers(view: ClusterView) -> Iterator[str]:
    yield why_no_leader(view)
    for operation in view.waiting:
        yield why_pending(view, operation)
    for server in view.servers.values():
        if server.commit_index < server.log.last_index:
            yield why_not_committed(view, server.commit_index + 1, server.id)


def add_fault(cluster: Cluster, random: Random, *, may_crash: bool) -> None:
    running = [name for name, server in cluster.view.servers.items() if server.alive]
    one = random.choice([cluster.leader or running[0], *running])
    others = random.sample([name for name in cluster.server_ids if name != one], 2)
    faults = [
        lambda: cluster.isolate(one),
        lambda: [cluster.time_out(name) for name in cluster.followers[:1] if name in running],
        lambda: [cluster.set_link(one, other, up=False) for other in others],
        lambda: [cluster.set_link(other, one, up=False) for other in others],
        lambda: cluster.set_link(one, others[0], delay_ms=random.choice([100, 2_000])),
    ]
    if may_crash and len(running) > 1:
        faults += [lambda: cluster.crash(one)] * 2
    random.choice(faults)()


@cache
def random_answers(*, may_crash: bool) -> list[tuple[int, str]]:
    """The answers in runs with more and more faults, each with the size of its cluster."""
    texts = set()
    for seed in range(40):
        random = Random(seed)
        size = random.choice([3, 4, 5])
        cluster = Cluster(size, seed, FIGURE_2, random.choice([Rules(), OWN_VOTE]), checks=False)
        cluster.client().set("x", 1)
        for _ in range(4):
            cluster.submit("SET x 2", client=random.choice(["C1", "C2"]), through=cluster.leader)
            cluster.run_for(random.choice([0, 30]))
            add_fault(cluster, random, may_crash=may_crash)
            for gap_ms in (25, random.choice([20, 200, 400])):
                cluster.run_for(gap_ms)
                texts.update((size, text) for text in answers(cluster.view))
    return sorted(texts)


def named_links(text: str) -> list[set[str]]:
    """The pairs of servers whose link the text calls faulty."""
    pairs = []
    faults = "(?:is|are) cut off from|can't send to|ha(?:s|ve) a link to"
    for match in re.finditer(rf"{NAMES} (?:{faults}) {NAMES}(?! (?:is|are|has|have) )", text):
        pairs += product(names(match[1]), names(match[2]))
    for match in re.finditer(
        r"(\(?S\d(?:[ ,()]|and|S\d)*) are (?:separated|cut off from each)", text
    ):
        groups = re.findall(r"\(.*?\)", match[1]) or names(match[1])
        for group, other_group in combinations(groups, 2):
            pairs += product(names(group), names(other_group))
    return [set(pair) for pair in pairs]


def test_the_faults_before_a_so_are_enough_to_leave_no_majority() -> None:
    count = 0
    for size, text in random_answers(may_crash=True):
        match = re.search(r"([^.]*), so (no leader can|S\d can't) get a majority", text)
        if not match:
            continue
        count += 1
        crashed = names(" ".join(re.findall(rf"{NAMES} ha(?:s|ve) crashed", match[1])))
        running = {f"S{number + 1}" for number in range(size)}.difference(crashed)
        links = named_links(match[1])
        for leader in names(match[2]) or running:
            followers = [name for name in running if {leader, name} not in links]
            assert 2 * len(followers) <= size, f"{leader} would have {followers}: {text}"
    assert count > 50


def test_no_server_is_named_twice_in_a_list_and_no_link_twice_in_an_answer() -> None:
    for _, text in random_answers(may_crash=True) + random_answers(may_crash=False):
        assert not re.search(r"(S\d) and \1\b", text), text
        links = named_links(text)
        assert all(links.count(link) == 1 for link in links), text


def test_no_crash_is_blamed_in_a_run_without_one() -> None:
    texts = [text for _, text in random_answers(may_crash=False)]
    assert any("needs a new leader" in text for text in texts)
    assert not [text for text in texts if "crash" in text]


def test_the_entry_of_a_deposed_leader_needs_a_new_leader() -> None:
    cluster = Cluster(size=3, seed=1, config=FIGURE_2, rules=OWN_VOTE)
    cluster.client().set("x", 1)
    leader, followers = cluster.leader, cluster.followers
    for follower in followers:
        cluster.set_link(follower, leader, up=False)
    cluster.submit("SET x 2", through=leader)
    cluster.run_for(100)
    cluster.time_out(followers[0])
    cluster.heal()
    cluster.run_until(lambda: not cluster.view.leaders)
    text = why_not_committed(cluster.view, cluster.servers[leader].last_index, leader)
    assert "needs a new leader" in text
    assert "crash" not in text


def test_a_refusal_is_a_reason_only_until_the_follower_has_caught_up() -> None:
    cluster = Cluster(size=3, seed=1, config=FIGURE_2, rules=OWN_APPEND)
    cluster.client().set("x", 1)
    leader, (follower, other) = cluster.leader, cluster.followers
    cluster.crash(follower)
    cluster.client().set("x", 2)
    cluster.restart(follower)
    cluster.crash(other)
    index = cluster.servers[leader].last_index + 1
    cluster.submit("SET x 3", through=leader)
    cluster.run_until(lambda: cluster.view.servers[follower].refusal)
    cluster.run_until(lambda: cluster.servers[leader].last_index == index)
    assert f"{follower} has refused" in why_not_committed(cluster.view, index)
    cluster.run_until(lambda: cluster.servers[leader].commit_index == index)
    cluster.submit("SET x 4", client="C2", through=leader)
    cluster.run_until(lambda: cluster.view.servers[leader].synced_index > index)
    assert "refused" not in why_not_committed(cluster.view, index + 1)


def test_two_crashes_and_a_cut_are_all_named_when_one_crashed_server_is_asked_about() -> None:
    cluster = led_by_s1()
    cluster.isolate("S2")
    cluster.crash("S3", "S4")
    assert why_not_committed(cluster.view, 1, "S3") == Mentions(
        "S3 and S4 have crashed … S2 is cut off from S1 and S5, so no leader can get a majority"
    )


def test_the_cut_links_of_one_sender_share_a_clause() -> None:
    cluster = led_by_s1()
    for follower in ("S2", "S3", "S4"):
        cluster.set_link("S1", follower, up=False)
    ask_s1(cluster)
    text = why_not_committed(cluster.view, 2, "S1")
    assert text.startswith("S1 can't send to S2, S3 and S4 (cut links). ")


@pytest.mark.parametrize("asks_again", [False, True])
def test_a_refused_pre_vote_counts_only_in_its_own_round(*, asks_again: bool) -> None:
    """The refusal takes so long that it may arrive during the candidate's next round."""
    cluster = led_by_s1(3, PRODUCTION)
    cluster.set_link("S2", "S3", delay_ms=60)
    cluster.set_link("S3", "S2", delay_ms=60)
    cluster.isolate("S1")
    cluster.time_out("S2")
    cluster.run_for(100)
    if asks_again:
        cluster.time_out("S2")
    cluster.run_for(30)
    reason = "has not answered yet" if asks_again else "refused after leading, hearing from"
    assert why_no_leader(cluster.view) == Mentions(f"S2 is asking for pre-votes … S3 {reason}")


@pytest.mark.parametrize("first", ["S2", "S5"])
def test_heartbeats_are_cited_only_if_the_next_candidate_can_hear_them(first: str) -> None:
    """S2, S3 and S4 can't hear the leader. S5 hears it, so its timer will be restarted."""
    cluster = led_by_s1()
    for follower in ("S2", "S3", "S4"):
        cluster.set_link("S1", follower, up=False)
    cluster.set_timers({"S2": 100, "S3": 140, "S4": 140, "S5": 140} | {first: 90})
    text = why_no_leader(cluster.view)
    assert "heartbeats" not in text
    assert text == Mentions("S2 … election timer is set to run out")
    assert ("S2 does not hear S1" in text) == (first == "S5")


def test_heartbeats_are_cited_if_only_the_replies_to_them_are_cut() -> None:
    cluster = led_by_s1(config=PRODUCTION)
    for follower in cluster.followers:
        cluster.set_link(follower, "S1", up=False)
    cluster.submit("SET x 1", through="S1")
    text = why_pending(cluster.view, cluster.view.pending["C1"])
    assert "S1's heartbeats can still restart election timers" in text


def test_a_commit_without_a_majority_is_not_called_committed() -> None:
    rules = Rules(advance_commit_index=lambda me: me.commit_to(me.synced_index))
    cluster = Cluster(size=3, seed=1, config=FIGURE_2, rules=rules, checks=False)
    leader = cluster.run_until_converged()
    for follower in cluster.followers:
        cluster.crash(follower)
    cluster.client().set("x", 1)
    text = why_not_committed(cluster.view, cluster.servers[leader].last_index)
    assert text == Mentions(f"{leader} counts … as committed, but only {leader} has stored it")
    assert "can't commit" not in why_no_leader(cluster.view)


def test_confirmations_that_a_rule_ignores_are_told_from_missing_ones() -> None:
    rules = Rules(handle_append_entries_reply=lambda _me, _reply: None)
    cluster = Cluster(size=3, seed=1, rules=rules, checks=False)
    cluster.run_until_elected()
    cluster.run_for(100)
    text = why_not_committed(cluster.view, 1)
    assert text == Mentions("confirmation from S1, S2 and S3, but its matchIndex for … is below 1")


def test_a_commit_without_a_majority_does_not_make_the_next_leader_delete_its_entry() -> None:
    rules = Rules(advance_commit_index=lambda me: me.commit_to(me.synced_index))
    cluster = Cluster(size=3, seed=1, rules=rules, checks=False, client_sessions=False)
    old_leader = cluster.run_until_converged()
    cluster.isolate(old_leader)
    cluster.submit("SET x 1", through=old_leader)
    cluster.run_until(lambda: cluster.leader not in (None, old_leader))
    [follower] = set(cluster.followers) - {old_leader}
    cluster.crash(cluster.leader)
    text = why_not_committed(cluster.view, 2, follower)
    assert text == Mentions(f"{old_leader} counts index 2 as committed … differs")
    assert "delete" not in text
