"""A told run merges only what agrees, keeps the order of events, and goes by the messages."""

import re
from contextlib import suppress
from itertools import pairwise
from math import inf

import pytest
from helpers.mentions import Mentions
from helpers.recorded_runs import run_of
from helpers.rule_changes import commit_any_term, commit_if_own_term
from helpers.seeds import seeds
from msgspec.structs import replace

from raftcore import FIGURE_2, Cluster, RuleError, Rules, by_hand
from raftcore.course import what_breaks
from raftcore.course.exams.harm_runs import STAGES, HarmRun
from raftcore.course.exams.rule_changes import TEXTBOOK
from raftcore.told_runs.chapter import captions, describe_logs
from raftcore.told_runs.teller import tell_terms
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.messages import (
    AppendEntriesReply,
    ClientRequest,
    Entry,
    RequestVote,
    RequestVoteReply,
)

NAMES = r"((?:S\d+(?:, | and )?)+)"
ENTRIES = r"entr(?:y|ies) (\d+)(?:–(\d+))?"
EMPTY = {"S1": "", "S2": "", "S3": ""}


def count_every_reply(me, reply):
    if me.role == "candidate" and reply.term == me.current_term:
        me.count_vote(reply.voter_id)


def append_in_any_role(me, request):
    sender = request.client_id, request.sequence_num, request.session_id
    me.log.append(Entry(me.current_term, request.command, *sender, me.now_ms))


def match_the_whole_log(me, reply):
    if reply.success:
        reply = replace(reply, match_index=me.log.last_index)
    Rules().handle_append_entries_reply(me, reply)


def commit_even_if_refused(me, request):
    reply = Rules().answer_append_entries(me, request)
    if request.term == me.current_term and request.leader_commit > me.commit_index:
        me.commit_to(min(request.leader_commit, me.log.last_index))
    return reply


def commit_by_next_index(me):
    ends = sorted([me.log.last_index + 1, *(peer.next_index for peer in me.progress.values())])
    commit_if_own_term(me, min(ends[len(ends) // 2], me.log.last_index))


WRONG_RULES = [
    Rules(handle_request_vote_reply=count_every_reply),
    Rules(answer_client_request=append_in_any_role),
    Rules(handle_append_entries_reply=match_the_whole_log),
    Rules(answer_append_entries=commit_even_if_refused),
]


class Told:
    """A run and its captions. Even seeds run correct Raft, and odd ones a wrong rule."""

    def __init__(self, seed: int) -> None:
        self.trace = (run_of(seed // 2) if seed % 2 == 0 else wrong_run(seed // 2)).trace
        chapters = tell_terms(self.trace, max_commands=inf if seed % 3 else 0)
        self.passages = [passage for chapter in chapters for passage in chapter.passages]
        self.captions = captions(chapters)

    def claims(self, pattern: str):
        """The groups of each match, after the time of its passage."""
        for passage in self.passages:
            for groups in re.findall(pattern, passage.text):
                yield passage.at_ms, *groups

    def events(self, kind, until_ms: float = inf) -> list:
        return [event for event in self.trace if type(event) is kind and event.at_ms <= until_ms]


def wrong_run(seed: int) -> Cluster:
    rulebook = Rulebook.of(WRONG_RULES[seed % len(WRONG_RULES)])
    run = HarmRun(seed, rulebook, STAGES[seed % len(STAGES)], TEXTBOOK)
    with suppress(RuleError):  # After a violation, even a correct rule may fail.
        run.apply_faults()
    return run.cluster


@pytest.fixture(scope="module", params=seeds(16, weekly=300))
def told(request) -> Told:
    return Told(request.param)


def names_in(text: str) -> list[str]:
    return re.findall(r"S\d+", text)


def numbers(first: str, last: str) -> range:
    return range(int(first), int(last or first) + 1)


def test_servers_that_win_none_of_some_terms_win_none_of_them(told: Told):
    wins = {(it.server, it.term) for it in told.events(ev.RoleChanged) if it.role == "leader"}
    pattern = rf"{NAMES} starts? (?:an )?elections? for terms? (\d+)(?: \w+ (\d+))?, but"
    for _, names, first, last in told.claims(pattern):
        assert not wins & {
            (name, term) for name in names_in(names) for term in numbers(first, last)
        }


def test_a_refusal_is_told_only_once_it_has_been_sent(told: Told):
    pattern = rf"(S\d+) starts an election for term (\d+), but[^.]*\. {NAMES} refuses? to vote"
    for at_ms, candidate, term, names in told.claims(pattern):
        asked = {
            delivery.target
            for delivery in told.events(ev.MessageDelivered, at_ms)
            if isinstance(delivery.message, RequestVote)
            if (delivery.source, delivery.message.term) == (candidate, int(term))
        }
        refusers = {
            sent.source
            for sent in told.events(ev.MessageSent, at_ms)
            if isinstance(sent.message, RequestVoteReply) and sent.target == candidate
            if not sent.message.vote_granted
        }
        assert set(names_in(names)) <= asked & refusers


def test_a_winner_has_received_the_vote_of_each_voter_that_is_named(told: Told):
    for at_ms, term, winner, names in told.claims(
        rf"Term (\d+): (S\d+) wins with .{{9,10}}of {NAMES}"
    ):
        voters = {
            delivery.source
            for delivery in told.events(ev.MessageDelivered, at_ms)
            if isinstance(delivery.message, RequestVoteReply) and delivery.target == winner
            if delivery.message.vote_granted and delivery.message.term == int(term)
        }
        assert set(names_in(names)) <= voters


def test_each_named_server_has_confirmed_each_entry_before_its_commit(told: Told):
    pattern = rf"{NAMES} ha(?:s|ve) confirmed {ENTRIES}, \w+ (S\d+) commits"
    for at_ms, names, first, last, leader in told.claims(pattern):
        confirmed: dict[str, int] = {}
        confirmers: dict[int, set[str]] = {}
        for position, event in enumerate(told.trace[: told.trace.position_at(at_ms)]):
            match event:
                case ev.MessageDelivered(message=AppendEntriesReply(success=True) as reply):
                    if event.target == leader:
                        known_index = confirmed.get(event.source, 0)
                        confirmed[event.source] = max(reply.match_index, known_index)
                case ev.Committed() if event.server == leader:
                    old_index = told.trace.view_after(position).servers[leader].commit_index
                    for index in range(old_index + 1, event.index + 1):
                        confirmers[index] = {name for name in confirmed if confirmed[name] >= index}
        for index in numbers(first, last):
            assert set(names_in(names)) <= confirmers[index]


def test_an_entry_that_is_copied_to_a_server_gets_into_its_log(told: Told):
    pattern = rf"(S\d+) appends entry (\d+)[^.]*, and copies it to {NAMES}"
    for at_ms, leader, index, names in told.claims(pattern):
        entries = {
            event.server: event.entries[int(index) - event.first_index]
            for event in told.events(ev.EntriesAppended, at_ms)
            if 0 <= int(index) - event.first_index < len(event.entries)
        }
        assert {entries.get(name) for name in names_in(names)} == {entries[leader]}


def test_a_link_that_is_blamed_is_cut(told: Told):
    for at_ms, names, _ in told.claims(rf"(?:cut link|partition) keeps [^.]* from {NAMES}(\.)"):
        positions = range(told.trace.position_before(at_ms), told.trace.position_at(at_ms) + 1)
        cuts = {ends for at in positions for ends in told.trace.view_after(at).cut_ms}
        assert set(names_in(names)) <= {target for _, target in cuts}


def test_logs_that_are_described_alike_have_the_same_commands(told: Told):
    for position in range(0, len(told.trace), 100):
        view = told.trace.view_after(position)
        for clause in describe_logs(view).split("; "):
            names = view.servers if clause.startswith("all") else names_in(clause.split(" ha")[0])
            logs = [view.servers[name].log.uncompacted() for name in names]
            if '"' in clause:
                assert len({repr([entry.command for entry in log]) for log in logs}) == 1, clause


def test_a_caption_has_one_idea_unless_several_share_its_moment(told: Told):
    ideas = r"wins with", r"hears of term .* steps down", r"delete the conflicting", r" commits "
    for earlier, later in pairwise(told.passages):
        caption = f"{earlier.text} {later.text}"
        is_joined = any(caption in other.text for other in told.captions)
        if is_joined and earlier.at_ms != later.at_ms:
            assert sum(bool(re.search(idea, caption)) for idea in ideas) <= 1, caption


# ---- single runs


def captions_of(cluster: Cluster) -> list:
    return captions(tell_terms(cluster.trace))


def text_of(cluster: Cluster) -> str:
    return " ".join(caption.text for caption in captions_of(cluster))


def test_a_paused_server_refuses_no_vote():
    cluster = Cluster(size=5, seed=7)
    cluster.client().set("x", 1)
    cluster.run_for(100)
    leader = cluster.leader
    cluster.pause(leader)
    cluster.submit("SET y 2")
    cluster.run_for(1_500)
    resumed_ms = cluster.now_ms
    cluster.resume(leader)
    cluster.run_for(500)
    early_text = " ".join(it.text for it in captions_of(cluster) if it.at_ms < resumed_ms)
    (refusers,) = re.findall(rf"{NAMES} refuses? to vote", early_text)
    assert leader not in refusers


def test_commits_with_different_confirmers_are_merged_without_names():
    cluster = Cluster(size=5, seed=11)
    for number in range(9):
        cluster.client().set("k", number)
    assert text_of(cluster) == Mentions("commits entries 1–11, each once a majority has confirmed")


@pytest.mark.parametrize("max_commands", [0, inf])
def test_the_new_configuration_is_told_after_the_joint_one_commits(max_commands: float):
    cluster = Cluster(size=3, seed=3)
    cluster.client().set("x", 1)
    leader = cluster.leader
    cluster.change_membership(["S2", cluster.create_server(), cluster.create_server()])
    cluster.run_until(lambda: cluster.view.configuration.is_joint)
    cluster.run_for(22)
    cluster.crash(leader)
    cluster.run_for(1_000)
    chapters = tell_terms(cluster.trace, max_commands=max_commands)
    assert " ".join(" ".join(map(str, chapters)).split()) == Mentions(
        "appends entry 5 (joint configuration: old voters S1 S2 S3, new voters S2 S4 S5)"
        " … entries 5–6, so S2 commits them … old and … new voters … appends entry 7 (configuration"
    )


def test_figure_8_says_why_the_last_candidate_wins():
    logs = {"S1": "1 2", "S2": "1", "S3": "1 3"}
    cluster = by_hand(logs, rules=Rules(advance_commit_index=commit_any_term), no_op=False)
    cluster.crash("S3")
    cluster.time_out("S1")
    cluster.run_for(200)
    cluster.crash("S1")
    cluster.restart("S3")
    for _ in range(2):  # S2 has voted in the term of the first attempt.
        cluster.time_out("S3")
        cluster.run_for(100)
    assert text_of(cluster) == Mentions(
        "S1 commits … earlier term 2 … S3 wins with the vote of S2, although it lacks the committed"
        " entry 2 … ends in term 3 … more up to date than that of S2 … term 2"
    )


def test_a_commit_from_a_refused_message_is_told_with_the_refusal():
    rules = Rules(answer_append_entries=commit_even_if_refused)
    cluster = Cluster(logs={"S1": "2", "S2": "2", "S3": "1"}, rules=rules, config=FIGURE_2)
    cluster.isolate("S3")
    cluster.time_out("S1")
    cluster.run_for(100)
    cluster.heal()
    cluster.run_until(lambda: cluster.servers["S3"].commit_index)
    text = text_of(cluster)
    assert text == Mentions("S3 refuses … from S1 and yet commits entry 1")
    assert text.count("refuses") == 1


def test_a_server_that_restarts_before_an_entry_arrives_does_not_miss_it():
    cluster = by_hand(EMPTY, delay_ms=10)
    cluster.crash("S3")
    cluster.time_out("S1")
    cluster.run_until(lambda: cluster.view.leaders)
    cluster.run_for(5)
    cluster.restart("S3")
    cluster.run_for(100)
    assert text_of(cluster) == Mentions("S1 appends entry 1 … S3 is restarted … to S2 and S3")
    assert "misses" not in text_of(cluster)


def test_a_request_that_the_network_duplicates_is_not_called_a_retry():
    cluster = Cluster(size=3, seed=1, config=FIGURE_2)
    leader = cluster.run_until_elected()
    cluster.submit("APPEND x a", through=leader)
    cluster.run_for(0)
    flights = cluster.view.messages.values()
    (request,) = [flight for flight in flights if isinstance(flight.message, ClientRequest)]
    cluster.duplicate_message(request.id)
    cluster.run_for(100)
    text = text_of(cluster)
    assert text == Mentions("APPEND x a … APPEND x a as a copy of entry 2")
    assert "retry" not in text


@pytest.mark.slow
@pytest.mark.parametrize(
    "rules, facts",
    [
        (WRONG_RULES[0], "S3 wins with its own vote … not a majority … the refusal of S1"),
        (
            WRONG_RULES[1],
            (
                "S3 appends entry 1 (SET a 1) … not the leader … (SET o 1), and copies it to S2."
                ' … S1 and S2 have "1" with SET o 1 from C2 … S3 has "1" with SET a 1 from C1'
            ),
        ),
        (Rules(advance_commit_index=commit_by_next_index), "nextIndex … only S1 has it"),
    ],
)
def test_a_counterexample_shows_what_the_wrong_rule_did(rules: Rules, facts: str):
    assert " ".join(what_breaks(rules).text.split()) == Mentions(facts)
