"""A node's failure begins with its likely cause, and a harmless departure is not blamed."""

import pytest
from helpers import node_mistakes as mistakes
from helpers.mentions import Mentions
from helpers.opaque_raft import OpaqueRaft
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore import Cluster, Config, RuleError
from raftcore.conformance import check_node, script
from raftcore.errors import RUNAWAY
from raftcore.fuzz import hunt, silent
from raftcore.fuzz.runner import run_and_check
from raftcore.nodes import AppendEntries, RequestVote, RequestVoteReply, Role
from raftcore.nodes.diagnosis.exchanges import opaque_tally
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.events import Departed, SnapshotInstalled
from raftcore.vocabulary.step_rules import ProgressRule
from widgets.page.html_export import page_html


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


class CountsOnlyAfterReply(PlainRaft):
    def count_votes(self):
        if len(self.votes) > 1:
            super().count_votes()


class CommitsOnlyAfterReply(PlainRaft):
    def advance_commit_index(self):
        if any(self.match_index.values()):
            super().advance_commit_index()


class NeverApplies(PlainRaft):
    def apply(self, index, entry):
        pass


class StartsWithoutTimer(PlainRaft):
    def on_start(self, saved):
        super().on_start(saved)
        self.stop_timer("election")


class OpaqueAndIdle(OpaqueRaft):
    def on_timer(self, name):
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
        (mistakes.KeepsVote, "lost-leader", "refused … votedFor … from term"),
        (DemandsLongerLog, "divergent-logs", "refused … up-to-date"),
        (NeverAnswersCandidate, "first-election", "not give … vote"),
        (mistakes.FixedTimeout, "first-election", "150 ms … random"),
        (mistakes.NoHeartbeats, "first-election", "timer … heartbeats"),
        (mistakes.HeartbeatKeepsTimer, "first-election", "not reset … election timer"),
        (mistakes.StaleHeartbeatResetsTimer, "unheard-leader", "reset … timer … term=1"),
        (mistakes.CandidateWithoutTimer, "no-majority", "candidate … without an election timer"),
        (mistakes.OnlyElections, "agreement", "not append"),
        (mistakes.RepliesWithoutMatchIndex, "agreement", "match_index=0"),
        (NeverAnswersLeader, "agreement", "not answer … AppendEntries"),
        (UnhurriedAndNeverGoesBack, "lagging-follower", "nextIndex … success=False"),
        (mistakes.NeverSendsSnapshot, "install-snapshot", "send the snapshot"),
        # the stuck server is cut off from the majority
        (mistakes.DeposedLeaderWithoutTimer, "deposed-leader", "without an election timer"),
        # the network repeats a request that the server sent before it got stuck
        (mistakes.CandidateWithoutTimer, "lost-leader", "candidate … without an election timer"),
        # the departure is recorded only before the heal
        (mistakes.HeartbeatKeepsTimer, "lost-leader", "not reset … election timer"),
        # leaders are elected, but none lasts
        (mistakes.NoHeartbeats, "divergent-logs", "timer … heartbeats"),
        (mistakes.NoHeartbeats, "restarts", "timer … heartbeats"),
        (mistakes.HeartbeatKeepsTimer, "restarts", "not reset … election timer"),
        # nobody replies to a sole server
        (CountsOnlyAfterReply, "single-server", "candidate … own vote … majority"),
        (CommitsOnlyAfterReply, "single-server", "commit … own log … majority"),
        (StartsWithoutTimer, "single-server", "own vote … majority … election timer"),
        (OpaqueAndIdle, "single-server", "own vote … majority … election timer"),
        (NeverApplies, "single-server", "applied"),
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
    assert "Likely" not in str(cause)


def test_a_sole_server_is_not_expected_to_send_messages():
    sentence = failure(CountsOnlyAfterReply, "single-server").sentence
    assert "asked for votes" not in sentence
    assert "message" not in sentence


def test_heartbeats_are_not_blamed_if_a_leader_steps_down_by_itself():
    class StepsDown(OpaqueRaft):
        replies = 0

        def on_message(self, source, message):
            super().on_message(source, message)
            self.replies += message.is_reply
            if self.replies == 40:
                self.role = Role.FOLLOWER

    sentence = failure(StepsDown, "first-election").sentence
    assert sentence == Mentions("stepped down … received AppendEntries reply")
    assert "heartbeat" not in sentence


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


def test_a_flood_of_messages_leads_to_the_step_that_began_it():
    class StartsWithMatchIndex(PlainRaft):
        def start_leading(self):
            super().start_leading()
            self.match_index = dict.fromkeys(self.peers, self.commit_index)

        def handle_append_entries_reply(self, reply):
            if reply.success:
                super().handle_append_entries_reply(reply)
            elif self.is_current_reply(reply):
                peer = reply.follower_id
                self.next_index[peer] = self.match_index[peer] + 1
                self.replicate(peer)
                self.replicate(peer)

    cluster = Cluster(3, rules=replace(Rulebook.of(None, StartsWithMatchIndex), max_node_steps=500))

    def play(_stop):
        cluster.crash("S3")
        cluster.client("C1").set("x", 1)
        cluster.run_for(200)
        cluster.time_out("S1" if cluster.leader == "S2" else "S2")
        cluster.client("C1").set("x", 2)
        cluster.restart("S3")
        cluster.run_for(5_000)

    failed = run_and_check(cluster, play, None).failure
    assert failed.violation.property == RUNAWAY
    assert failed.cause.rule == ProgressRule.RESET_MATCH_INDEX
    assert failed.cause.servers == (cluster.leader,)


def test_a_violation_names_the_message_that_the_server_had_received():
    class LeadsAfterHeartbeat(OpaqueRaft):
        def on_message(self, source, message):
            super().on_message(source, message)
            if message.label == "AppendEntries":
                self.role = Role.LEADER

    result = failure(LeadsAfterHeartbeat, "first-election")
    assert result.sentence == Mentions("Election Safety … received AppendEntries")
    assert "received AppendEntries" in page_html(result.cluster())


def test_a_stuck_run_opens_at_its_last_progress():
    class StopsAfterSnapshot(OpaqueRaft):
        is_stuck = False

        def on_message(self, source, message):
            super().on_message(source, message)
            self.is_stuck |= message.label == "InstallSnapshot"

        def apply(self, index, entry):
            if not self.is_stuck:
                super().apply(index, entry)

    found = failure(StopsAfterSnapshot, "install-snapshot").found
    *_, last = (event for event in found.cluster().trace if type(event) is SnapshotInstalled)
    assert found.cause.at_ms == last.at_ms
    assert found.cause.sentence == Mentions(f"{last.server} … received InstallSnapshot")


@pytest.mark.parametrize("stuck", ["S1", "S2", "S3"])
def test_the_quoted_messages_are_those_of_the_server_that_is_behind(stuck: str):
    class OneNeverApplies(OpaqueRaft):
        def on_timer(self, name):
            if self.id != stuck:
                super().on_timer(name)

        def apply(self, index, entry):
            if self.id != stuck:
                super().apply(index, entry)

    assert f"{stuck} sent" in failure(OneNeverApplies, "agreement").found.cause.sentence


def test_errors_at_different_lines_are_different_failures():
    class FailsAtTwoLines(PlainRaft):
        def on_timer(self, name):
            if self.peers:
                raise ValueError
            raise ValueError

    names = "first-election", "single-server", "agreement"
    results = check_node(FailsAtTwoLines, names, shrink=False, cores=1, on_progress=silent)
    assert {one.name: one.like for one in results if one.like} == {"agreement": "first-election"}


def test_an_error_among_the_messages_of_a_pause_is_not_replaced():
    class FailsWithEntries(PlainRaft):
        def on_message(self, source, message):
            if self.id == "S3" and self.last_index:
                raise ValueError("the first error")
            super().on_message(source, message)

    cluster = Cluster(3, node=FailsWithEntries, config=Config(sync_ms=0))
    cluster.pause("S3")
    cluster.client("C1").set("x", 1)
    cluster.run_for(300)
    with pytest.raises(RuleError, match="the first error"):
        cluster.resume("S3")


def test_a_tally_names_the_servers_whose_messages_it_counts():
    with Cluster(size=3, node=OpaqueRaft) as cluster:
        leader = cluster.run_until_elected()
        cluster.run_for(100)
        start = len(cluster.trace)
        cluster.run_for(200)
        first, second = sorted(set(cluster.servers) - {leader})
        tally = opaque_tally(cluster.trace[start:], [first, second])
    assert tally == Mentions(f"no traffic … {first} … {second}")
