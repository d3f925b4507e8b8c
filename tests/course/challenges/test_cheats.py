"""What must not count: ways that reach a goal by its letter only."""

import re
from contextlib import suppress

import pytest

from raftcore import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.course.challenges import CHALLENGES, Judgement, verify
from raftcore.errors import RaftLabError
from raftcore.vocabulary.commands import Get, ReadMode

SHORTER_IN_CODE = {"All servers replaced", "Fast failover"}
"""In Python, one action does what takes two in the lab."""


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        name
        for name, challenge in CHALLENGES.items()
        if challenge.par > 1 and name not in SHORTER_IN_CODE
    ],
)
def test_the_solution_needs_each_of_its_actions(name: str) -> None:
    solved = CHALLENGES[name].start(1)
    given = len(solved.scenario.actions)
    CHALLENGES[name].solution(solved)
    own = solved.scenario.actions[given:]
    for left_out in own:
        cluster = CHALLENGES[name].start(1)
        for action in own:
            cluster.run_to(action.at_ms)
            if action is not left_out:
                with suppress(RaftLabError):  # it may need the other
                    cluster.act(action)
        cluster.run_to(solved.now_ms)
        tried(cluster, name)


def tried(cluster: Cluster, name: str) -> Judgement:
    """What comes of this run after some time."""
    cluster.run_for(3_000)
    judged = verify(cluster, name)
    assert not judged.solved, judged.text
    return judged


def start(name: str) -> Cluster:
    """The cluster of a challenge. With this seed, S2 leads."""
    cluster = CHALLENGES[name].start(1)
    assert cluster.leader in ("S2", None)
    return cluster


def test_luck_makes_no_chosen_leader() -> None:
    for seed in range(1, 11):
        cluster = CHALLENGES["Chosen leader"].start(seed)
        cluster.crash(cluster.leader or "")
        tried(cluster, "Chosen leader")


def test_votes_of_single_candidates_are_not_split() -> None:
    cluster = start("Three split votes")
    for name in ("S1", "S3", "S1", "S3", "S1", "S3"):
        cluster.time_out(name)  # each in a term of its own, before anybody else has voted
    tried(cluster, "Three split votes")


def test_entries_without_a_command_do_not_count_as_removed() -> None:
    cluster = start("Removed entries")
    cluster.isolate("S2")
    cluster.submit("SET x 1", through="S2")
    cluster.run_for(1_000)
    cluster.heal()
    assert tried(cluster, "Removed entries").text == "1 of 3 commands removed at once"


def test_crashed_servers_are_not_a_partition() -> None:
    cluster = start("No majority")
    for name in ("S1", "S2", "S3"):
        cluster.crash(name)
    assert tried(cluster, "No majority").text.startswith("Not allowed here: Crash.")


def test_a_leader_whose_messages_are_cut_is_not_deaf() -> None:
    cluster = start("Deaf leader")
    for name in ("S1", "S3", "S4"):
        cluster.set_link("S2", name, up=False)
    assert re.search("links .*S2.* not change", tried(cluster, "Deaf leader").text)


def test_a_command_from_before_the_cut_does_not_count() -> None:
    cluster = start("Two links are enough")
    cluster.submit("SET x 1")
    cluster.isolate("S5")
    cluster.isolate("S1")
    cluster.cut("S3", "S4")
    assert re.search("^8 of 8 links.*command", tried(cluster, "Two links are enough").text)


def test_a_read_is_no_write_to_lose() -> None:
    cluster = start("Lose a write")
    cluster.set_link("S2", "S3", up=False)
    cluster.submit("GET x")
    cluster.run_for(100)
    cluster.time_out("S3")
    tried(cluster, "Lose a write")


def test_an_unanswered_write_is_not_lost() -> None:
    cluster = start("Lose a write")
    cluster.isolate("S2")
    cluster.submit("SET x 1", through="S2")
    cluster.run_for(100)
    cluster.time_out("S3")
    tried(cluster, "Lose a write")


def test_a_halted_leader_is_not_replaced_for_its_slow_disk() -> None:
    cluster = start("Slow disk")
    cluster.set_disk("S2", capacity_bytes=0)
    cluster.submit("SET x 1")
    assert tried(cluster, "Slow disk").text.startswith("All servers must keep running.")


def test_an_answer_from_before_the_disk_was_full_does_not_count() -> None:
    cluster = start("Full disk")
    cluster.submit("SET x 1")
    run_until_view(
        cluster, lambda view: any(sent.target == "C1" for sent in view.messages.values())
    )
    cluster.set_disk("S2", capacity_bytes=0)
    tried(cluster, "Full disk")


def test_an_answer_of_the_old_servers_is_not_one_of_the_new() -> None:
    cluster = start("All servers replaced")
    cluster.submit("SET x 1")
    run_until_view(
        cluster, lambda view: any(sent.target == "C1" for sent in view.messages.values())
    )
    for name in ("S1", "S2", "S3"):
        cluster.crash(name)
    tried(cluster, "All servers replaced")


def test_a_leader_that_is_removed_was_not_deposed() -> None:
    cluster = start("Removed server")
    cluster.remove_server("S2")
    tried(cluster, "Removed server")


def test_a_member_that_deposes_the_leader_was_not_removed() -> None:
    cluster = start("Removed server")
    cluster.isolate("S3")
    cluster.run_for(1_000)
    cluster.heal()
    tried(cluster, "Removed server")


def test_a_stale_read_may_be_old() -> None:
    cluster = start("Old value")
    cluster.isolate("S3")
    cluster.client("C2").set("x", 1)
    assert cluster.client("C1").run("GET x") == 1
    cluster.submit(Get("x", ReadMode.STALE), client="C1", through="S3")
    tried(cluster, "Old value")


def test_a_longer_text_was_not_appended_twice() -> None:
    cluster = start("Applied twice")
    cluster.submit("APPEND x 11", client="C1")
    cluster.run_for(500)
    cluster.submit("APPEND x 11", client="C1")
    tried(cluster, "Applied twice")


def test_a_command_that_never_took_effect_is_no_surprise() -> None:
    cluster = start("Done, but nobody knows")
    cluster.partition(["C1"], ["S1", "S2", "S3"])
    cluster.submit("SET x 1", client="C1")
    tried(cluster, "Done, but nobody knows")


@pytest.mark.parametrize("name, loss", [("Lossy network", 0.0), ("Endless elections", 1.0)])
def test_the_loss_is_part_of_the_task(name: str, loss: float) -> None:
    cluster = start(name)
    cluster.set_config(loss=loss)
    cluster.run_for(10_000)
    assert tried(cluster, name).over


def test_a_crash_alone_is_no_fast_failover() -> None:
    cluster = start("Fast failover")
    cluster.crash("S2")
    assert "but only after" in tried(cluster, "Fast failover").text
