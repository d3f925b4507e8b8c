"""A node's failure begins with its likely cause, and a harmless departure is not blamed."""

import pytest
from helpers import node_mistakes as mistakes
from helpers.mentions import Mentions
from helpers.plain_raft import PlainRaft

from raftcore.conformance import check_node, script
from raftcore.fuzz import hunt, silent
from raftcore.nodes import AppendEntries, RequestVote, RequestVoteReply
from raftcore.vocabulary.events import Departed


class Deaf(PlainRaft):
    def on_message(self, source, message):
        pass


class NeverAnswersLeader(PlainRaft):
    def send(self, target, message):
        if not hasattr(message, "success"):
            super().send(target, message)


class DemandsLongerLog(PlainRaft):
    """Also refuses a shorter log that ends in a later term."""

    def answer_request_vote(self, request):
        if request.last_log_index < self.last_index:
            return RequestVoteReply(self.current_term, self.id, vote_granted=False)
        return super().answer_request_vote(request)


class NeverAnswersCandidate(PlainRaft):
    def on_message(self, source, message):
        if type(message) is not RequestVote:
            super().on_message(source, message)
        elif message.term > self.current_term:
            super().on_message(source, RequestVoteReply(message.term, source, vote_granted=False))


class Unhurried(PlainRaft):
    """Correct: it applies on a timer, and ignores the first request of each kind."""

    def on_start(self, saved):
        super().on_start(saved)
        self.to_ignore = {RequestVote, AppendEntries}
        self.set_timer("apply", 40)

    def on_message(self, source, message):
        if type(message) in self.to_ignore:
            self.to_ignore.remove(type(message))
        else:
            super().on_message(source, message)

    def commit_to(self, index):
        self.commit_index = max(self.commit_index, index)

    def on_timer(self, name):
        if name == "apply":
            super().commit_to(0)
            self.set_timer("apply", 40)
        else:
            super().on_timer(name)


class UnhurriedAndNeverGoesBack(Unhurried, mistakes.NeverGoesBack):
    pass


class UnhurriedAndChatty(Unhurried, mistakes.AnswersEachReply):
    pass


class NeverCompacts(Unhurried, mistakes.WithoutSnapshots):
    pass


@pytest.fixture(autouse=True)
def _short_waits(monkeypatch):
    monkeypatch.setattr(script, "LIMIT_MS", 3_000)


def failure(node, name):
    [result] = check_node(node, name, shrink=False, cores=1, on_progress=silent)
    return result


@pytest.mark.parametrize(
    "node, name, facts",
    [
        (mistakes.KeepsVote, "lost-leader", "refused … term 2 … votedFor S2 … term 1"),
        (DemandsLongerLog, "divergent-logs", "refused … up-to-date"),
        (NeverAnswersCandidate, "first-election", "not give … vote"),
        (mistakes.FixedTimeout, "first-election", "150 ms … random"),
        (mistakes.NoHeartbeats, "first-election", "timer … heartbeats"),
        (mistakes.HeartbeatKeepsTimer, "first-election", "not reset … election timer"),
        (mistakes.StaleHeartbeatResetsTimer, "unheard-leader", "reset … term 2 … term=1"),
        (mistakes.CandidateWithoutTimer, "no-majority", "candidate … without an election timer"),
        (mistakes.OnlyElections, "agreement", "not append"),
        (mistakes.RepliesWithoutMatchIndex, "agreement", "match_index=0"),
        (NeverAnswersLeader, "agreement", "not answer … AppendEntries"),
        (UnhurriedAndNeverGoesBack, "lagging-follower", "nextIndex … success=False"),
        (mistakes.NeverSendsSnapshot, "install-snapshot", "send the snapshot"),
    ],
)
def test_the_step_that_explains_a_failure_comes_first(node, name, facts):
    result = failure(node, name)
    cause, effect = result.found.cause, result.found.violation
    assert cause.sentence == Mentions(facts)
    assert cause.servers == (cause.sentence.split()[0],)
    assert cause.at_ms < effect.at_ms
    assert result.sentence.startswith("Likely")
    assert result.sentence.index(cause.sentence) < result.sentence.index(effect.sentence)


@pytest.mark.parametrize(
    "node, name, facts",
    [
        (Deaf, "first-election", "S2 … answered none … S1 … RequestVote"),
        (UnhurriedAndChatty, "idle-messages", "AppendEntries … times"),
        (mistakes.SendsWholeLog, "bytes-for-commands", "entry 1 … prev_log_index=0"),
    ],
)
def test_without_such_a_step_the_messages_are_described_and_nobody_is_blamed(node, name, facts):
    cause = failure(node, name).found.cause
    assert (cause.sentence, cause.servers) == (Mentions(facts), ())


def test_departures_that_do_not_fit_the_failure_are_not_its_cause():
    result = failure(NeverCompacts, "compaction")
    assert Departed in map(type, result.cluster().trace)
    assert result.found.cause is None


@pytest.mark.slow
def test_a_hunt_gives_the_cause_of_the_shrunk_run():
    found = hunt(node=mistakes.OnlyElections, faults=[], seeds=1, size=3, on_progress=silent)
    assert str(found) == Mentions("Likely … not append")
    steps = [event for event in found.cluster().trace if isinstance(event, Departed)]
    assert (found.cause.at_ms, found.cause.sentence) in [
        (step.at_ms, step.sentence) for step in steps
    ]
