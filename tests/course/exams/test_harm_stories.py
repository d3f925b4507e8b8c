"""The text and the story of a counterexample show where the rule acts, and end with the harm."""

from functools import cache
from unittest.mock import patch

import pytest
from helpers.mentions import Mentions
from msgspec.structs import replace

from raftcore import AppendEntriesReply, Cluster, ReadMode, RequestVoteReply, Rules
from raftcore.course import Consequence, what_breaks
from raftcore.course.exams import rule_changes
from raftcore.course.exams.departures import Departures
from raftcore.course.exams.harm_runs import Stage
from raftcore.vocabulary.commands import Get
from widgets import Story

RAFT = Rules()


def read_locally(me, request):
    stale_read = replace(request.command, mode=ReadMode.STALE)
    return RAFT.answer_read(me, replace(request, command=stale_read))


def never_start_a_second_term(me):
    if me.current_term == 0:
        RAFT.start_election(me)
    me.reset_election_timer()


def refuse_all_votes(me, request):
    return RequestVoteReply(me.current_term, me.id, False)


def never_commit(me):
    pass


def vote_without_a_timer_or_a_memory(me, request):
    if request.term == me.current_term:
        me.voted_for = request.candidate_id
    return RequestVoteReply(me.current_term, me.id, request.term == me.current_term)


def follow_without_a_timer_or_a_log(me, request):
    if request.entries:
        return AppendEntriesReply(me.current_term, me.id, False)
    deadline_ms = me.deadline_ms
    reply = RAFT.answer_append_entries(me, request)
    me.deadline_ms = deadline_ms
    return reply


RULES = {
    "no votes": Rules(answer_request_vote=refuse_all_votes),
    "one term": Rules(
        answer_request_vote=refuse_all_votes, start_election=never_start_a_second_term
    ),
    "no commits": Rules(advance_commit_index=never_commit),
    "two votes": Rules(answer_request_vote=vote_without_a_timer_or_a_memory),
    "no entries": Rules(answer_append_entries=follow_without_a_timer_or_a_log),
}


@cache
def answer_for(name: str) -> Consequence:
    runs = [Stage(1, 3, "rival candidates")] * (12 if name == "two votes" else 1)
    with patch.object(rule_changes, "RUNS", runs):
        return what_breaks(RULES[name])


def words_of(name: str) -> str:
    return " ".join(answer_for(name).text.split())


@pytest.mark.parametrize("name", RULES)
def test_a_story_has_each_departure_at_its_moment_and_ends_with_the_harm(name: str):
    answer = answer_for(name)
    cluster = answer.cluster
    steps = Story("A change", cluster).steps
    departures = Departures(cluster.scenario, RULES[name], cluster.now_ms).all
    departure_steps = [step for step in steps if "In Raft, it would" in step.caption]
    count = sum(step.caption.count("In Raft, it would") for step in departure_steps)
    assert count == words_of(name).count("In Raft, it would") > 0
    for step in departure_steps:
        assert step.at_ms in [note.at_ms for note in departures if note.text in step.caption]
    assert steps[-1].at_ms == cluster.now_ms
    assert " ".join(answer.text.split("\n\n")[0].split()) in steps[-1].caption


def test_a_story_goes_on_if_its_run_has():
    cluster = answer_for.__wrapped__("no commits").cluster
    cluster.crash("S1")
    cluster.run_for(1)
    cluster.crash("S2")
    captions = " ".join(step.caption for step in Story("A change", cluster).steps)
    assert captions == Mentions("First departure … Stuck … S2 crashes")


@pytest.mark.parametrize(
    "name, ending",
    [
        ("no votes", "No leader is ever elected"),
        ("one term", "No leader is ever elected … candidate in term 1 … refused"),
        ("no entries", "more elections are won"),
        ("no commits", "In the end … has not committed entry 1"),
    ],
)
def test_a_stuck_run_ends_with_what_is_known_about_the_reason(name: str, ending: str):
    assert words_of(name) == Mentions(f"From here on … {ending}")


def test_a_vote_that_stays_split_is_named():
    cluster = Cluster(3, rules=Rules(start_election=never_start_a_second_term))
    for name in cluster.server_ids:
        cluster.time_out(name)
    cluster.run_for(1_000)
    assert rule_changes._describe_standstill(cluster, 0) == Mentions(
        "No leader is ever elected … S1, S2 and S3 has voted for itself in term 1 … split"
    )


def test_a_departure_in_a_timer_does_not_hide_the_others():
    assert words_of("no entries") == Mentions(
        "First departure … only a timer … let its timer run on … later departure … refuse"
    )


@pytest.mark.parametrize("has_committed", [False, True])
def test_a_read_that_is_handed_on_as_a_stale_one_is_answered_at_once(has_committed: bool):
    rules = Rules(answer_read=read_locally)
    cluster = Cluster(3, config=rule_changes.TEXTBOOK.replace(reads="read index"), rules=rules)
    leader = cluster.run_until_elected()
    if has_committed:
        cluster.client().set("x", "1")
    cluster.submit(Get("x"), through=leader)
    cluster.run_for(50)
    [departure] = Departures(cluster.scenario, rules, cluster.now_ms).all
    assert departure.text == Mentions(
        "gets GET x from … answer from its store at once … In Raft … heartbeat … still leads"
    )


def median_of_next_index(me):
    sent = sorted([peer.next_index - 1 for peer in me.progress.values()] + [me.log.last_index])
    index = sent[(len(sent) - 1) // 2]
    if index > me.commit_index and me.log.term_at(index) == me.current_term:
        me.commit_to(index)


@pytest.mark.parametrize("rule", [median_of_next_index, never_commit])
def test_a_story_keeps_the_caveats_of_the_text(rule):
    answer = what_breaks(Rules(advance_commit_index=rule))
    captions = " ".join(step.caption for step in Story("A change", answer.cluster).steps)
    caveats = [
        words for words in ("pipelin", "not a proof") if words in " ".join(answer.text.split())
    ]
    assert caveats
    assert all(words in captions for words in caveats)
