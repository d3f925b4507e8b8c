"""Why? offers an extension only if it ends the wait in the fork that the offer makes."""

import re
from itertools import permutations
from random import Random

import pytest
from helpers.samples import sample
from helpers.waiting import wait_until

from raftcore import PRODUCTION, Cluster
from raftcore.actions import Heal, SetLink
from widgets import Lab
from widgets.play.player_commands import handle_command

ABOUT_LEADER = {"type": "AskAboutLeader"}
ABOUT_CLIENT = {"type": "AskAboutClient", "client": "C1"}


def with_deaf_leader(seed=4, size=3, **settings):
    cluster = Cluster(size=size, seed=seed, **settings)
    deaf = cluster.run_until_converged()
    cluster.client("C1").set("x", 0)
    for follower in cluster.followers:
        cluster.set_link(follower, deaf, up=False)
    write = cluster.submit("SET x 1", client="C1")
    cluster.run_for(500)
    return cluster, deaf, write


def answer_to(question, lab):
    player = lab._player
    handle_command(player, question)
    return settled_answer(player)


def settled_answer(player):
    player.flush()
    wait_until(lambda: player._open_trial is None)
    return player.why


def take_offer(lab):
    """Returns the run that was asked about, and the fork. Neither has run since."""
    lab.speed = 1e-3
    handle_command(lab._player, {"type": "TakeOffer"})
    wait_until(lambda: lab.playing)
    lab.pause()
    assert lab._player.playhead.is_comparing
    return lab.runs


def claimed_times(text):
    """The moment of the forks, the time within which the wait ends, and the time without."""
    claim = text[text.index("Tried in forks") :]
    return [float(number.replace(",", "")) for number in re.findall(r"([\d,]+) ms", claim)]


@pytest.mark.parametrize("seed, size", [(4, 3), (8, 5), (2, 3)])
def test_a_deaf_leader_needs_check_quorum_and_must_not_disrupt_its_successor(seed, size):
    cluster, deaf, _ = with_deaf_leader(seed, size)
    with Lab(cluster, playing=False) as lab:
        answer = answer_to(ABOUT_LEADER, lab)
        assert answer.offer == "What if check-quorum and pre-vote?"
        assert len(lab.runs) == 1
        at_ms, within_ms, _ = claimed_times(answer.answer)
        original, fork = take_offer(lab)
        fork.run_to(at_ms + within_ms + 1)
        successor = max(fork.view.leaders, key=lambda leader: leader.current_term)
        for run in (original, fork):
            run.run_for(5_000)
        assert original.leader == deaf
        assert fork.leader == successor.id != deaf
        assert fork.servers[fork.leader].term == successor.current_term


def test_an_entry_of_a_deaf_leader_is_committed_with_check_quorum():
    cluster, deaf, _ = with_deaf_leader()
    index = cluster.servers[deaf].commit_index + 1
    with Lab(cluster, playing=False) as lab:
        answer = answer_to({"type": "AskAboutEntry", "server": deaf, "index": index}, lab)
        assert "check-quorum" in answer.offer
        at_ms, within_ms, _ = claimed_times(answer.answer)
        _, fork = take_offer(lab)
        fork.run_to(at_ms + within_ms + 1)
        assert max(server.commit_index for server in fork.servers.values()) >= index


@pytest.mark.parametrize("seed", sample(range(60), every=4))
def test_what_an_offer_says_about_a_client_comes_true(seed):
    random = Random(seed)
    cluster = Cluster(size=random.choice([3, 5]), seed=seed, check_quorum=random.random() < 0.3)
    leader = cluster.run_until_converged()
    for source, target in permutations(cluster.server_ids, 2):
        if random.random() < (0.85 if target == leader else 0.1):
            cluster.set_link(source, target, up=False)
    cluster.submit("SET x 1", client="C1")
    cluster.run_for(10)
    asked_ms = cluster.now_ms
    plain, with_all = cluster.fork(), cluster.fork()
    with_all.set_config(check_quorum=True, pre_vote=True)

    def is_answered(run, at_ms):
        run.run_to(at_ms)
        return "C1" not in run.view.pending

    with Lab(cluster, playing=False) as lab:
        answer = answer_to(ABOUT_CLIENT, lab)
        is_stuck = not is_answered(plain, asked_ms + 3_000)
        if not answer.offer:
            assert not is_stuck or not is_answered(with_all, asked_ms + 3_000)
            return
        _, within_ms, without_ms = claimed_times(answer.answer)
        assert (is_stuck, without_ms) == (True, 3_000)
        _, fork = take_offer(lab)
        assert is_answered(fork, asked_ms + within_ms)


def test_nothing_is_offered_where_no_extension_helps_or_is_needed():
    no_majority = Cluster(size=3, seed=1)
    no_majority.crash("S1", "S2")
    will_elect = Cluster(size=3, seed=1)
    protected, *_ = with_deaf_leader(config=PRODUCTION)
    for cluster in (no_majority, will_elect, protected):
        with Lab(cluster, playing=False) as lab:
            assert answer_to(ABOUT_LEADER, lab).offer == ""
            handle_command(lab._player, {"type": "TakeOffer"})
            assert "Why?" in lab.notice
            assert len(lab.runs) == 1


def test_an_offer_stays_while_time_passes_and_goes_with_the_next_action():
    cluster, *_ = with_deaf_leader()
    with Lab(cluster, playing=False) as lab:
        answer = answer_to(ABOUT_LEADER, lab)
        cluster.run_for(4_000)
        later_answer = settled_answer(lab._player)
        assert claimed_times(later_answer.answer) == claimed_times(answer.answer)
        cluster.crash(*cluster.followers)
        assert settled_answer(lab._player).offer == ""


def test_a_search_that_has_failed_is_repeated_later():
    cluster = Cluster(size=3, seed=4)
    deaf = cluster.run_until_converged()
    for follower in cluster.followers:
        cluster.set_link(follower, deaf, up=False)
    first, second = cluster.followers
    cluster.cut(first, second)
    for source, target in ((first, second), (second, first)):
        cluster.act(SetLink(cluster.now_ms + 3_500, source, target, up=True))
    with Lab(cluster, playing=False) as lab:
        assert answer_to(ABOUT_LEADER, lab).offer == ""
        cluster.run_for(4_000)
        assert "check-quorum" in settled_answer(lab._player).offer


def test_nothing_is_given_away_and_no_code_of_the_user_runs_unseen():
    calls = []

    def note(store):
        calls.append(store)

    hidden, *_ = with_deaf_leader()
    with Lab(hidden, playing=False, hide_fates=True) as lab:
        answer = answer_to(ABOUT_LEADER, lab)
        assert (answer.offer, "quorum" in answer.answer) == ("", False)
        handle_command(lab._player, {"type": "CoverFates", "is_covered": False})
        assert settled_answer(lab._player).offer
    with_code, *_ = with_deaf_leader(commands=[note])
    with_code.submit("NOTE", client="C2")
    with Lab(with_code, playing=False) as lab:
        assert answer_to(ABOUT_LEADER, lab).offer == ""
    assert calls == []


def test_an_offer_is_never_about_a_later_moment_or_a_fault_that_is_over():
    cluster, *_ = with_deaf_leader()
    cluster.act(Heal(cluster.now_ms + 1_000))
    with Lab(cluster, playing=False) as lab:
        assert answer_to(ABOUT_LEADER, lab).offer == ""
    cluster, *_ = with_deaf_leader()
    cluster.act(Heal(cluster.now_ms + 5_000))
    with Lab(cluster, playing=False) as lab:
        answer_to(ABOUT_LEADER, lab)
        for _ in range(3):
            lab.shown_ms -= 100
            assert claimed_times(settled_answer(lab._player).answer)[0] == round(lab.shown_ms)
        cluster.run_for(5_100)
        lab.shown_ms = cluster.now_ms
        assert settled_answer(lab._player).offer == ""


def test_the_answer_about_a_finished_command_offers_nothing_for_the_next_one():
    cluster, deaf, write = with_deaf_leader()
    with Lab(cluster, playing=False) as lab:
        assert answer_to(ABOUT_CLIENT, lab).offer
        cluster.heal()
        write.result()
        for follower in cluster.followers:
            cluster.set_link(follower, deaf, up=False)
        cluster.submit("SET y 2", client="C1")
        cluster.run_for(100)
        assert settled_answer(lab._player).offer == ""
