"""The replay of a node's failure opens at its cause, and the lab's texts use the same findings."""

from functools import cache

import pytest
from helpers import node_mistakes as mistakes
from helpers.mentions import Mentions
from helpers.opaque_raft import OpaqueRaft
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore import Cluster
from raftcore.checks.causes import Cause
from raftcore.conformance import check_node
from raftcore.explain import why_no_leader, why_not_committed
from raftcore.explain.refusal import why_refused_at
from raftcore.fuzz import silent
from raftcore.narration import narrate
from raftcore.nodes import AppendEntries
from raftcore.vocabulary.events import (
    AppendRefused,
    MessageDelivered,
    SnapshotInstalled,
    VoteDenied,
)
from raftcore.vocabulary.messages import RequestVoteReply
from widgets import Lab
from widgets.page.html_export import page_html
from widgets.page.narration import frame_at
from widgets.play.commands import AskAboutEvent
from widgets.play.failure_moment import opening_ms
from widgets.play.questions import resolve
from widgets.play.run_checker import RunChecker
from widgets.views.narration.narration import narration_of
from widgets.views.ring.ring import Ring


class WrongPrevLogTerm(PlainRaft):
    def send(self, target, message):
        if isinstance(message, AppendEntries):
            message = replace(message, prev_log_term=message.term)
        super().send(target, message)


@cache
def failure(node, name):
    [result] = check_node(node, name, shrink=False, cores=1, on_progress=silent)
    return result.found


def frame_of(run, at_ms):
    checked = RunChecker(run).report_at(run.trace.position_at(at_ms), paused=False)
    return frame_at(run, at_ms, checked)


def marked(run, at_ms):
    return Ring().view_state(frame_of(run, at_ms))["violated"]


def told_about(run, kind):
    """The answer to Why?, and the narration, for the first event of this kind; and its moment."""
    position = next(place for place, event in enumerate(run.trace) if isinstance(event, kind))
    view = run.trace.view_at(run.trace[position].at_ms)
    _, answer = resolve(AskAboutEvent(position), run, view)
    return answer(view), narrate(run.trace, position + 1).text, view


def test_a_replay_opens_paused_at_the_cause_and_marks_its_server():
    found = failure(mistakes.KeepsVote, "lost-leader")
    run, cause = found.cluster(), found.cause
    with Lab(run) as lab:
        assert (lab.playing, lab.shown_ms) == (False, cause.at_ms)
        assert lab.notice == str(found.diagnosis)
    assert (marked(run, cause.at_ms - 1), marked(run, cause.at_ms)) == ([], [*cause.servers])
    assert narration_of(frame_of(run, cause.at_ms)).text == Mentions("votedFor … from term")


def test_a_page_has_the_cause_and_the_failure():
    found = failure(mistakes.NoHeartbeats, "first-election")
    page = page_html(found.cluster())
    assert page.index(found.cause.sentence) < page.index(found.violation.sentence)


@pytest.mark.parametrize(
    "node, name, blames",
    [(mistakes.AnswersEachReply, "idle-messages", 0), (mistakes.AppliesFromZero, "agreement", 1)],
)
def test_without_an_earlier_cause_a_replay_waits_at_the_failure(node, name, blames):
    found = failure(node, name)
    run = found.cluster()
    with Lab(run) as lab:
        assert (lab.playing, lab.shown_ms) == (False, found.violation.at_ms)
        assert found.violation.sentence in lab.notice
    assert len(marked(run, run.now_ms)) == blames


def test_a_failed_election_without_a_wrong_step_opens_on_its_votes():
    found = failure(mistakes.KeepsVote, "lost-leader")
    trace = found.cluster().trace
    at_ms = opening_ms(trace, replace(found.diagnosis, cause=Cause(1_000.0, "unknown")))
    step = trace[trace.position_before(at_ms) : trace.position_at(at_ms)]
    [arrival] = [event for event in step if type(event) is MessageDelivered]
    assert type(arrival.message) is RequestVoteReply
    assert 1_000 < at_ms < 1_500


def test_a_server_that_applies_nothing_after_a_snapshot_is_shown_at_that_snapshot():
    class StopsApplying(OpaqueRaft):
        has_installed = False

        def apply_snapshot(self, snapshot):
            super().apply_snapshot(snapshot)
            self.has_installed = True

        def apply(self, index, entry):
            if not self.has_installed:
                super().apply(index, entry)

    found = failure(StopsApplying, "install-snapshot")
    trace = found.cluster().trace
    installed = [event for event in trace if type(event) is SnapshotInstalled]
    assert opening_ms(trace, found.diagnosis) == installed[-1].at_ms


def test_a_run_that_was_continued_plays_like_any_other():
    run = failure(mistakes.NoHeartbeats, "first-election").cluster()
    run.run_for(1)
    with Lab(run) as lab:
        assert lab.playing


def test_a_vote_that_was_not_reset_is_given_as_the_reason():
    run = Cluster(size=3, node=mistakes.KeepsVote)
    run.time_out("S2")
    run.run_for(100)
    run.crash("S2")
    run.time_out("S3")
    run.run_for(100)
    why, narration, view = told_about(run, VoteDenied)
    assert narration == Mentions("S1 … votedFor S2 … term 1")
    assert why == Mentions("S1 … votedFor S2 … term 1 … although … Figure 2")
    assert why_no_leader(view) == Mentions("votedFor S2 … term 1")
    assert "not report why" not in why_no_leader(view)


def test_a_follower_that_refuses_an_entry_is_not_said_to_lack_the_message():
    run = Cluster(size=2, node=WrongPrevLogTerm)
    run.time_out("S1")
    run.run_for(100)
    run.submit("set x 1", through="S1")
    run.run_for(300)
    why, narration, _ = told_about(run, AppendRefused)
    assert narration == Mentions("S2 … prevLogTerm … 1 … term 0 … prevLogIndex 0")
    assert why == Mentions("S2 … step 2 … prevLogTerm … 1 … term 0 … prevLogIndex 0")
    assert why_not_committed(run.view, 1) == Mentions("S2 … refused … prevLogIndex 0")


def test_a_refusal_names_the_earlier_vote_once():
    cluster = Cluster(seed=2)
    cluster.set_timers({"S1": 20, "S2": 20})
    cluster.run_for(100)
    for position, event in enumerate(cluster.trace):
        if isinstance(event, VoteDenied):
            vote = cluster.trace.view_after(position).servers[event.server].voted_for
            answer = why_refused_at(cluster.trace, position)
            assert answer == Mentions(f"votedFor {vote}")
            assert "another candidate" not in answer
