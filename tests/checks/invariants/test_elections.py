"""Invariants of terms, votes and roles, each with violations and with similar runs that are
correct.
"""

from itertools import product

import pytest
from helpers.mentions import Mentions
from helpers.trace_builder import TraceBuilder

from raftcore import FIGURE_2, Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.invariants.elections import missing_majority
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply

# ---- Election Safety


def test_two_leaders_in_a_term_violate_even_if_the_first_has_stepped_down() -> None:
    trace = TraceBuilder(5)
    first = trace.elect("S1", 1, by="S2 S3")
    trace.emit(ev.RoleChanged, "S1", FOLLOWER, 1)
    second = trace.elect("S4", 1, by="S5")
    (violation,) = trace.found("Election Safety")
    assert violation.sentence == Mentions("S1 and S4 both … leader … term 1")
    assert (violation.servers, violation.evidence) == (("S1", "S4"), (first, second))


def test_leaders_of_different_terms_may_overlap() -> None:
    trace = TraceBuilder(5)
    trace.elect("S1", 1, by="S2 S3")
    trace.elect("S4", 2, by="S3 S5")
    assert trace.violated == []


def test_a_term_that_a_sole_voter_lost_before_it_was_synced_may_have_another_leader() -> None:
    trace = TraceBuilder(2)
    for _ in range(2):
        trace.win_unsynced("S1", 1)
        trace.emit(ev.Crashed, "S1")
        trace.emit(ev.Restarted, "S1", 0, None, 0, ())
    trace.elect("S2", 1, by="S1")
    assert trace.found("Election Safety") == []


def test_a_sole_voter_may_lose_several_leaderships_and_may_have_stepped_down_before() -> None:
    trace = TraceBuilder(2)
    for term in (1, 2):
        trace.win_unsynced("S1", term)
        trace.follow(term, "S1")
    trace.crash("S1")
    trace.elect("S2", 1, by="S1")
    trace.elect("S2", 2, by="S1")
    assert trace.found("Election Safety") == []


@pytest.mark.parametrize("stop", [ev.Crashed, ev.Halted])
def test_an_elected_leader_counts_even_if_it_crashes_before_it_syncs_its_term(
    stop: type[ev.Event],
) -> None:
    trace = TraceBuilder(5)
    trace.win_unsynced("S1", 1, by="S2 S3")
    trace.emit(stop, "S1", *["its disk is damaged"] * (stop is ev.Halted))
    trace.elect("S4", 1, by="S5")
    assert Mentions("S1 and S4 both … leader … term 1") in [
        violation.sentence for violation in trace.found("Election Safety")
    ]


def test_a_sole_voter_that_synced_its_term_counts_after_a_crash() -> None:
    trace = TraceBuilder(3)
    trace.elect("S1", 1, by="")
    trace.emit(ev.Crashed, "S1")
    trace.elect("S2", 1, by="S3")
    assert [violation.sentence for violation in trace.found("Election Safety")] == [
        Mentions("S1 and S2 both … leader … term 1")
    ]


# ---- Elected by Majority


def test_a_leader_needs_a_majority_of_votes() -> None:
    trace = TraceBuilder(5)
    trace.elect("S1", 1, by="S2")
    (violation,) = trace.violations
    assert violation.property == "Elected by Majority"
    assert violation.sentence == Mentions(
        "S1 … leader … term 1 … votes … S1 and S2 … not … majority … S1, S2, S3, S4 and S5"
    )


def test_a_configuration_without_voters_elects_nobody() -> None:
    trace = TraceBuilder(3)
    trace.emit(ev.ConfigurationChanged, "S1", 0, Configuration())
    trace.elect("S1", 1, by="S2 S3")
    sentence = "S1 … leader … term 1 … votes … S1, S2 and S3 … configuration … no voters"
    assert Mentions(sentence) in [violation.sentence for violation in trace.violations]


def test_a_candidate_counts_only_votes_that_were_granted_to_it() -> None:
    trace = TraceBuilder(5)
    trace.become_candidate("S1", 1)
    trace.vote("S2", "S1", 1)
    trace.become_candidate("S1", 2)
    trace.emit(ev.VoteCounted, "S1", "S2", 2)
    (violation,) = trace.violations
    assert violation.property == "Elected by Majority"
    assert violation.sentence == Mentions("S1 counted … vote … S2 … term 2 … S2 … not")


@pytest.mark.parametrize("size", [3, 4, 5])
def test_only_votes_that_were_sent_in_its_term_elect_a_leader(size: int, subtests) -> None:
    voters = [f"S{number}" for number in range(2, size + 1)]
    for terms in product([1, 2], repeat=len(voters)):
        with subtests.test(terms=terms):
            trace = TraceBuilder(size)
            for term in (1, 2):
                trace.become_candidate("S1", term)
                for voter, voted_in in zip(voters, terms, strict=True):
                    if voted_in == term:
                        trace.vote(voter, "S1", term)
            for voter in voters:
                trace.emit(ev.VoteCounted, "S1", voter, 2)
            trace.emit(ev.RoleChanged, "S1", LEADER, 2)
            has_majority = 2 * (1 + terms.count(2)) > size
            sentences = [violation.sentence for violation in trace.violations]
            assert any("not a majority" in sentence for sentence in sentences) != has_majority
            assert set(trace.violated) == ({"Elected by Majority"} if 1 in terms else set())


def test_a_rule_that_counts_an_old_vote_does_not_violate_vote_once() -> None:
    cluster = Cluster(size=3, seed=1, config=FIGURE_2, rules=PLANTED_BUGS["10"].rules)
    cluster.set_timers({"S1": 10, "S2": 250, "S3": 250})
    cluster.run_for(33)  # the votes of term 1 are on their way back
    cluster.time_out("S1")
    cluster.run_to(47)
    states = [(server.role == LEADER, server.current_term) for server in cluster.servers.values()]
    assert states == [(True, 2), (False, 1), (False, 1)]
    assert {violation.property for violation in cluster.violations} == {"Elected by Majority"}


def test_only_voters_count() -> None:
    assert (
        missing_majority(Configuration(("S1", "S2")), ("S1",))
        == "which is not a majority of S1 and S2"
    )
    assert (
        missing_majority(Configuration(("S1", "S2"), learners=("S3",)), ("S1", "S3"))
        == "which is not a majority of S1 and S2"
    )


# ---- Vote Once


def test_a_second_vote_in_a_term_is_found_across_a_crash() -> None:
    trace = TraceBuilder(5)
    trace.become_candidate("S1", 1)
    trace.become_candidate("S2", 1)
    given = trace.vote("S3", "S1", 1)
    trace.emit(ev.Crashed, "S3")
    trace.emit(ev.Restarted, "S3", 1, None, 0, ())
    again = trace.send("S3", "S2", RequestVoteReply(1, "S3", vote_granted=True))
    lost, twice = trace.violations
    assert lost.sentence == Mentions("S3 lost … synced vote … S1 … term 1 … crash")
    assert twice.sentence == Mentions("S3 voted … S1 … S2 … term 1")
    assert (twice.property, twice.evidence) == ("Vote Once", (given, again))


def test_a_candidate_has_voted_for_itself() -> None:
    trace = TraceBuilder(3)
    trace.become_candidate("S1", 1)
    trace.send("S1", "S3", RequestVote(1, "S1", 0, 0))
    trace.send("S1", "S2", RequestVoteReply(1, "S1", vote_granted=True))
    assert [violation.sentence for violation in trace.violations] == [
        Mentions("S1 voted … S1 … S2 … term 1")
    ]


def test_a_server_may_vote_for_the_same_candidate_again() -> None:
    trace = TraceBuilder(3)
    trace.become_candidate("S1", 1)
    trace.vote("S2", "S1", 1)
    trace.vote("S2", "S1", 1)
    trace.elect("S3", 2, by="S2")
    assert trace.violated == []


def test_a_vote_is_synced_before_it_is_sent() -> None:
    trace = TraceBuilder(3)
    trace.become_candidate("S1", 1)
    trace.follow(1, "S2")
    trace.send("S2", "S1", RequestVoteReply(1, "S2", vote_granted=True))
    (violation,) = trace.violations
    assert violation.property == "Vote Once"
    assert violation.sentence == Mentions(
        "S2 voted … S1 … term 1 … disk … no … vote … crash … vote"
    )


@pytest.mark.parametrize("vote, words", [("S2", "then for S2"), (None, "then for nobody")])
def test_a_synced_vote_does_not_change_in_its_term(vote: str | None, words: str) -> None:
    trace = TraceBuilder(3)
    trace.follow(1, "S3")
    first = trace.save("S3", vote="S1")
    again = trace.save("S3", vote="S1")
    second = trace.save("S3", vote=vote)
    (violation,) = trace.violations
    assert violation.sentence == Mentions(f"S3 saved … vote … S1 and {words} … term 1")
    assert (violation.property, violation.evidence) == ("Vote Once", (again, second))
    assert first < again


def test_each_term_has_its_own_vote() -> None:
    trace = TraceBuilder(3)
    trace.follow(1, "S3")
    trace.save("S3")
    trace.save("S3", vote="S1")
    trace.follow(2, "S3")
    trace.save("S3")
    trace.save("S3", vote="S2")
    assert trace.violated == []


def test_a_server_may_grant_several_pre_votes() -> None:
    trace = TraceBuilder(3)
    trace.emit(ev.VoteCounted, "S1", "S2", 1, True)
    trace.emit(ev.VoteCounted, "S3", "S2", 1, True)
    assert trace.violated == []


def test_a_vote_that_was_neither_synced_nor_sent_may_be_lost() -> None:
    trace = TraceBuilder(3)
    trace.follow(1, "S2")
    trace.emit(ev.VoteGranted, "S2", "S1", 1)
    trace.emit(ev.Crashed, "S2")
    trace.emit(ev.Restarted, "S2", 0, None, 0, ())
    trace.become_candidate("S3", 1)
    trace.vote("S2", "S3", 1)
    assert trace.violated == []


# ---- Monotonic Term


def test_a_term_does_not_decrease_even_in_a_crash() -> None:
    trace = TraceBuilder(3)
    trace.follow(4, "S1")
    trace.save("S1")
    trace.follow(3, "S1")
    assert trace.violations[0].sentence == Mentions("S1 … back … term 4 … term 3")
    trace.emit(ev.Crashed, "S1")
    trace.emit(ev.Restarted, "S1", 2, None, 0, ())
    assert [violation.property for violation in trace.violations] == ["Monotonic Term"] * 2


def test_an_unsynced_term_may_be_lost_in_a_crash() -> None:
    trace = TraceBuilder(3)
    trace.follow(4, "S1")
    trace.emit(ev.Crashed, "S1")
    trace.emit(ev.Restarted, "S1", 0, None, 0, ())
    trace.follow(1, "S1")
    assert trace.violated == []


# ---- Legal Transitions


@pytest.mark.parametrize("role", [LEADER, CANDIDATE])
def test_roles_change_only_as_in_figure_4(role) -> None:
    trace = TraceBuilder(3)
    trace.follow(1, "S1")
    trace.emit(ev.RoleChanged, "S1", role, 1)
    (violation,) = trace.found("Legal Transitions")
    assert violation.sentence == Mentions(f"S1 … follower … term 1 … {role.value} … term 1")


def test_a_leader_does_not_become_candidate_and_a_candidate_wins_only_in_its_own_term() -> None:
    trace = TraceBuilder(3)
    trace.elect("S1", 1, by="S2")
    trace.emit(ev.RoleChanged, "S1", CANDIDATE, 2)
    trace.emit(ev.RoleChanged, "S1", LEADER, 3)
    assert len(trace.found("Legal Transitions")) == 2


def test_a_candidate_may_start_another_election_win_and_step_down() -> None:
    trace = TraceBuilder(3)
    trace.become_candidate("S1", 1)
    trace.elect("S1", 2, by="S2")
    trace.emit(ev.RoleChanged, "S1", FOLLOWER, 2)
    trace.become_candidate("S1", 3)
    trace.follow(3, "S1")
    assert trace.violated == []


def test_a_restarted_server_keeps_its_synced_term() -> None:
    trace = TraceBuilder()
    trace.emit(ev.Synced, "S1", 2, "S2", 0)
    trace.emit(ev.Crashed, "S1", False)
    trace.emit(ev.Restarted, "S1", 3, "S3", 0, (), 0)  # term 3 was written but not synced
    trace.emit(ev.Crashed, "S1")
    trace.emit(ev.Restarted, "S1", 2, "S2", 0, (), 0)  # it is lost
    assert trace.violated == []
    trace.emit(ev.RoleChanged, "S1", FOLLOWER, 1)
    assert trace.violated == ["Monotonic Term"]
