"""`tell_terms` tells any run truthfully and in order, and names the cause of each change."""

import asyncio
import re

import pytest
from helpers.mentions import Mentions
from helpers.mixes import Mix, MixedRun
from helpers.needs import needs_posix
from helpers.opaque_raft import OpaqueRaft
from helpers.recorded_runs import run_of
from helpers.rule_changes import (
    check_index_only,
    commit_any_term,
    commit_on_two,
    compare_terms_only,
    drop_uncommitted,
)
from helpers.seeds import seeds
from solutions.plain_raft import PlainRaft

from raftcore import FIGURE_2, RECIPES, Cluster, Rules, by_hand
from raftcore.bugs import PLANTED_BUGS
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.told_runs.chapter import CAPTION_CHARACTERS, captions
from raftcore.told_runs.teller import tell_terms
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Crash
from raftcore.vocabulary.messages import RequestVoteReply

EMPTY = {"S1": "", "S2": "", "S3": ""}


def text_of(run) -> str:
    return " ".join(" ".join(map(str, tell_terms(run.trace))).split())


def check_story(cluster: Cluster) -> None:
    """Compare what the story says with the events."""
    trace = cluster.trace
    chapters = tell_terms(trace)
    passages = [passage for chapter in chapters for passage in chapter.passages]
    text = " ".join(passage.text for passage in passages)
    times = [passage.at_ms for passage in passages]
    assert times == sorted(times)
    assert " ".join(caption.text for caption in captions(chapters)) == text

    wins = [it for it in trace if isinstance(it, ev.RoleChanged) and it.role == "leader"]
    told_wins = re.findall(
        r"Term (\d+): (\S+) wins(?: with the votes? of (.*?)(?:\.|, alt))?", text
    )
    assert [(int(term), name) for term, name, _ in told_wins] == [(w.term, w.server) for w in wins]
    votes = {
        (event.message.term, event.target, event.source)
        for event in trace
        if isinstance(event, ev.MessageDelivered)
        and isinstance(event.message, RequestVoteReply)
        and event.message.vote_granted
    }
    for term, name, voters in told_wins:
        assert {(int(term), name, voter) for voter in re.findall(r"S\d+", voters)} <= votes

    actions = [event.action for event in trace if isinstance(event, ev.Acted)]
    crashed_names = [action.server for action in actions if isinstance(action, Crash)]
    assert re.findall(r"(S\d+) crashes", text) == crashed_names

    if cluster.violations or cluster.view.replaced_rules:
        return
    assert not re.search("although|also appends|in place of", text)
    commits = {(it.server, it.index) for it in trace if isinstance(it, ev.Committed)}
    told_commits = re.findall(r"(S\d+) commits? entr(?:y|ies \d+–) ?(\d+)", text)
    told_commits += [pair[::-1] for pair in re.findall(r"(\d+), so (S\d+) commits", text)]
    assert {(name, int(index)) for name, index in told_commits} <= commits


@pytest.mark.parametrize("seed", seeds(8, weekly=100))
def test_a_random_run_is_told_truthfully(seed: int):
    check_story(run_of(seed))


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::UserWarning")  # about the odd settings of a mix
@pytest.mark.parametrize("seed", seeds(40, weekly=300))
def test_a_run_with_any_mix_of_features_is_told_truthfully(seed: int):
    check_story(MixedRun(Mix(seed)).cluster)


def test_messages_that_wait_for_a_sync_are_not_blamed_for_each_other():
    run = RandomRun(75)
    run.prepare()
    run.run()
    assert not run.cluster.violations
    check_story(run.cluster)


@pytest.mark.parametrize("name", RECIPES)
def test_each_recipe_is_told_truthfully(name: str):
    cluster = RECIPES[name].cluster()
    cluster.run_for(1_000)
    check_story(cluster)


@pytest.mark.parametrize("node", [PlainRaft, OpaqueRaft])
def test_another_raft_is_told_as_far_as_it_reports(node):
    cluster = Cluster(3, seed=1, node=node)
    leader = cluster.run_until_elected()
    cluster.client().set("city", "Oslo")
    cluster.crash(leader)
    text = text_of(cluster)
    assert text == Mentions(f"Term 1: {leader} wins … succeeded … {leader} crashes")
    assert ("appends" in text) == (node is PlainRaft)


# ---- single sentences


def led_by(leader: str, logs: dict[str, str], **changed_rules) -> Cluster:
    cluster = by_hand(logs, rules=Rules(**changed_rules), no_op=False, client_sessions=False)
    elect(cluster, leader)
    return cluster


def elect(cluster: Cluster, name: str) -> None:
    cluster.time_out(name)
    cluster.run_for(100)


def write(cluster: Cluster, key: str) -> None:
    cluster.submit(f"SET {key} 1", through=cluster.leader)
    cluster.run_for(100)


def test_a_write_is_told_from_the_election_to_the_logs():
    cluster = led_by("S1", EMPTY)
    write(cluster, "x")
    assert text_of(cluster) == Mentions(
        "Term 1: S1 wins with the vote of S2 … S1 appends entry 1 (SET x 1) … to S2 and S3"
        ' … S2 has confirmed entry 1 … S1 commits … 2 of 3 … S1 tells C1 … succeeded … all have "1"'
    )


@pytest.mark.parametrize(
    "cause_fault, facts",
    [
        (lambda run: run.crash("S3"), "S3 crashes … S3 is down, and misses it"),
        (lambda run: run.partition(["S3"]), "cuts off S3 … partition keeps it from S3"),
        (lambda run: run.cut("S1", "S3"), "cut link keeps it from S3"),
        (lambda run: run.set_link("S1", "S3", loss=0.99), "lost message keeps it from S3"),
    ],
)
def test_the_fault_that_keeps_an_entry_from_a_follower_is_named(cause_fault, facts: str):
    cluster = led_by("S1", EMPTY)
    cause_fault(cluster)
    write(cluster, "x")
    assert text_of(cluster) == Mentions(f'{facts} … S1 and S2 have "1"; S3 has an empty log')


def test_a_deletion_names_its_message_and_is_not_called_a_loss():
    cluster = led_by("S1", {"S1": "1 3", "S2": "1 3", "S3": "1 2 2"})
    text = text_of(cluster)
    assert text == Mentions(
        'At first, S1 and S2 have "1 3"; S3 has "1 2 2" … S1 makes S3 delete … 2–3'
        ' … copies entry 2 to S3 … all have "1 3"'
    )
    assert "although" not in text


def test_a_lost_election_names_who_refuses():
    cluster = led_by("S3", {"S1": "1", "S2": "1", "S3": ""})
    assert text_of(cluster) == Mentions("S3 … term 2 … does not win … S1 and S2 refuse")


def test_several_lost_elections_are_told_together():
    cluster = led_by("S3", {"S1": "1", "S2": "1", "S3": ""})
    elect(cluster, "S3")
    assert text_of(cluster) == Mentions(
        "S3 starts elections for terms 2 and 3 … none … vote of another"
    )


def test_a_split_vote_is_told_with_the_most_votes_and_without_the_unchanged_logs():
    cluster = by_hand({**EMPTY, "S4": ""})
    cluster.set_link("S1", "S4", delay_ms=50)
    cluster.set_link("S2", "S3", delay_ms=50)
    cluster.time_out("S1")
    elect(cluster, "S2")
    text = text_of(cluster)
    assert text == Mentions("S1 and S2 start elections for term 1 … more than 2 votes")
    assert "Now" not in text


def test_several_entries_are_told_in_the_plural():
    cluster = led_by("S1", EMPTY, start_leading=drop_uncommitted)
    cluster.crash("S3")
    for client, key in (("C1", "x"), ("C2", "y")):
        cluster.submit(f"SET {key} 1", client=client, through="S1")
    cluster.run_for(100)
    cluster.crash("S2")
    cluster.restart("S2")
    elect(cluster, "S2")
    assert text_of(cluster) == Mentions(
        "appends entries 1–2 … copies them to S2 … S2 deletes entries 1–2, although they were"
        " committed … own commit index is only 0"
    )


def test_a_command_that_fails_is_not_told_as_a_success():
    cluster = led_by("S1", EMPTY)
    cluster.submit("CAS x 1 2", through="S1")
    cluster.run_for(100)
    assert text_of(cluster) == Mentions("tells C1 that CAS … has failed")


def test_a_new_partition_reconnects_a_server_and_a_heal_ends_it():
    cluster = led_by("S1", EMPTY)
    cluster.partition(["S3"])
    write(cluster, "x")
    cluster.partition(["S2"])
    write(cluster, "y")
    cluster.heal()
    assert text_of(cluster) == Mentions(
        "cuts off S3 … reconnects S3 … cuts off S2 … to S3 … links work again"
    )


@pytest.mark.parametrize("cut_off", [Cluster.isolate, lambda run, name: run.partition([name])])
def test_a_crashed_server_that_is_cut_off_is_said_to_be_down(cut_off):
    cluster = led_by("S1", EMPTY)
    cluster.crash("S3")
    cut_off(cluster, "S3")
    assert text_of(cluster) == Mentions("S3 crashes … S3 … down")


def test_a_vote_is_judged_by_the_log_that_the_voter_had_then():
    cluster = by_hand({"S1": "1", "S2": "1", "S3": "1"}, delay_ms=10)
    cluster.cut("S1", "S3")
    cluster.time_out("S1")
    cluster.run_for(15)
    (vote,) = [flight for flight in cluster.view.messages.values() if flight.target == "S1"]
    cluster.hold_message(vote.id)
    elect(cluster, "S3")  # S2 has already voted in this term.
    elect(cluster, "S3")
    cluster.release_message(vote.id)
    cluster.run_for(15)
    assert text_of(cluster) == Mentions("S3 wins … S1 wins")
    assert "although" not in text_of(cluster)


def test_an_open_election_is_not_called_lost():
    cluster = by_hand(EMPTY, delay_ms=10)
    cluster.time_out("S1")
    cluster.run_for(15)
    assert text_of(cluster) == Mentions("S1 starts an election … not decided")


def test_a_story_does_not_open_with_a_failed_election_that_explains_nothing():
    cluster = by_hand(EMPTY)
    cluster.isolate("S3")
    elect(cluster, "S3")
    cluster.crash("S3")
    elect(cluster, "S1")
    assert "election" not in text_of(cluster)


def test_a_commit_among_five_servers_names_two_followers():
    cluster = led_by("S1", {**EMPTY, "S4": "", "S5": ""})
    write(cluster, "x")
    assert re.search(r"S[2-5] and S[2-5] have confirmed entry 1.*3 of 5", text_of(cluster))


def test_a_reply_of_a_crashed_server_is_said_to_be_older_than_the_crash():
    cluster = by_hand(EMPTY, delay_ms=10)
    cluster.crash("S3")
    cluster.time_out("S1")
    cluster.run_for(35)
    cluster.crash("S2")
    cluster.run_for(10)
    assert text_of(cluster) == Mentions("S2 crashes … S1 commits … S2 … before crashing")


def test_a_removed_leader_steps_down():
    cluster = Cluster(size=3, seed=5)
    leader = cluster.run_until_elected()
    cluster.run_for(100)
    cluster.remove_server(leader)
    cluster.run_for(1_500)
    assert text_of(cluster) == Mentions(f"{leader} is no longer a voter … steps down … Term 2")


def test_a_retry_names_the_entry_that_it_repeats():
    cluster = Cluster(size=3, seed=1, config=FIGURE_2)
    leader = cluster.run_until_elected()
    cluster.set_link(leader, "C1", up=False)
    command = cluster.submit("APPEND x a", through=leader)
    cluster.run_for(150)
    cluster.set_link(leader, "C1", up=True)
    assert command.result() == "aa"
    assert text_of(cluster) == Mentions("APPEND x a … APPEND x a … retry of entry 2")


def test_a_snapshot_is_explained_by_the_compaction():
    cluster = Cluster(size=3, seed=1, snapshot_every=2)
    elect(cluster, "S1")
    cluster.crash("S3")
    for key in "wxyz":
        write(cluster, key)
    cluster.restart("S3")
    cluster.run_for(500)
    assert text_of(cluster) == Mentions("S3 installs a snapshot … S1 has compacted")


def test_a_vote_for_an_outdated_log_and_the_loss_that_follows_are_pointed_out():
    cluster = led_by("S1", EMPTY, answer_request_vote=compare_terms_only)
    write(cluster, "x")
    cluster.crash("S3")
    write(cluster, "y")
    write(cluster, "w")  # This tells S2 that y is committed.
    cluster.crash("S1")
    cluster.restart("S3")
    elect(cluster, "S3")
    write(cluster, "z")
    assert text_of(cluster) == Mentions(
        "Term 2: S3 wins … S2 has a more up-to-date log … S2 delete … entries 2–3 … were committed"
        " … S2 had already applied"
        " … entry 2 … S3 commits … SET z 1 of term 2 in place of the committed SET y 1 of term 1"
    )


def test_a_commit_of_an_earlier_term_is_pointed_out():
    cluster = led_by("S1", {"S1": "1", "S2": "", "S3": ""}, advance_commit_index=commit_any_term)
    assert text_of(cluster) == Mentions("entry 1 … S1 commits … although … earlier term 1")


def test_a_commit_without_a_majority_is_pointed_out():
    cluster = led_by("S1", {**EMPTY, "S4": "", "S5": ""}, advance_commit_index=commit_on_two)
    cluster.partition(["S1", "S2"])
    write(cluster, "x")
    assert text_of(cluster) == Mentions("S1 commits … 2 of 5 … although only S1 and S2 have it")


def test_entries_that_raft_would_refuse_are_pointed_out():
    logs = {"S1": "2", "S2": "2", "S3": "1"}
    cluster = led_by("S1", logs, answer_append_entries=check_index_only)
    write(cluster, "x")
    assert text_of(cluster) == Mentions("S3 append entry 2, although S3 … entry 1 of term 2")


@pytest.mark.parametrize(
    "number, facts",
    [
        ("5", "late … makes … delete"),
        ("6", "also appends … which the message does not have"),
        ("9", "not a majority … more than once"),
        ("10", "late one from term"),
        ("16", "late snapshot from S1 makes S3 delete entry 6, although it was committed"),
        (
            "19",
            "Term 3: S1 wins … lacks the committed entry 4 … S3 wins with the vote of S2 (2 of 3",
        ),
        ("21", "S2 wins with the vote of S1 (2 of 3 old and 0 of 3 new voters) … not a majority"),
        ("27b", "SET x 2 has succeeded. The old leader S1 tells C3 that x is 1"),
    ],
)
def test_the_story_of_a_planted_bug_names_its_cause(number: str, facts: str):
    assert text_of(PLANTED_BUGS[number].reproduce()) == Mentions(facts)


def test_a_halt_is_told_briefly():
    cluster = Cluster(3, seed=1)
    cluster.client().set("city", "Oslo")
    cluster.crash("S1")
    cluster.flip_bit("S1")
    cluster.restart("S1")
    last_passage = tell_terms(cluster.trace)[-1].passages[-1]
    assert last_passage.text == Mentions("S1 halts … damaged")
    assert len(last_passage.text) < 100


@pytest.mark.slow
@needs_posix("raftcore.live")
def test_the_faults_of_a_live_cluster_are_told():
    from raftcore.live import LiveClient, LiveCluster  # noqa: PLC0415

    async def write_city(cluster: LiveCluster) -> None:
        async with LiveClient(cluster.data) as client:
            await client.set("city", "Oslo")

    with LiveCluster(size=3) as cluster:
        asyncio.run(write_city(cluster))
        cluster.crash("S1")
        cluster.restart("S1")
        asyncio.run(write_city(cluster))
        text = text_of(cluster.recording)
    assert text == Mentions("wins … S1 crashes")
    assert re.search("S1 crashes and restarts|S1 is restarted", text)
    assert "before its crash appends" not in text


def test_a_long_run_names_neither_commands_nor_each_entry():
    cluster = Cluster(3, seed=1)
    for number in range(200):
        cluster.client().set(f"key{number}", number)
    text = text_of(cluster)
    assert text == Mentions("entries 1–202 … commits … log that ends with entry 202 of term 1")
    assert len(text) < CAPTION_CHARACTERS
