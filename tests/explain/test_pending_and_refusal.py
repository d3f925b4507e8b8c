"""why_refused and why_pending, and that every question has an answer at any moment of
random runs.
"""

import re
from collections.abc import Container

import pytest
from helpers.answers import answer_to
from helpers.explained_runs import PLAIN, ask_s1, led_by_s1, time_out_s1
from helpers.golden import Golden
from helpers.mentions import Mentions
from helpers.recorded_runs import SEEDS, run_of

from raftcore import PRODUCTION, Cluster, Config, ReadMode, Rules
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import Reason
from raftcore.consensus.election import refuse_vote
from raftcore.consensus.state import NodeState
from raftcore.errors import ClientNotFound, ConfigError
from raftcore.explain import why_no_leader, why_not_committed, why_pending, why_refused
from raftcore.trace.view import ClusterView, OperationView
from raftcore.vocabulary.commands import LARGE_BYTES
from raftcore.vocabulary.events import (
    AppendRefused,
    Crashed,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    VoteDenied,
)
from raftcore.vocabulary.extension_messages import PreVoteReply
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    RequestVote,
    RequestVoteReply,
)

SECTION = re.compile(r"(§[\d.]+|[Tt]hesis [\d.]+\d|Figure [28])$")


def waiting(view: ClusterView) -> OperationView:
    return next(iter(view.pending.values()))


# ---- refusals


def conflicting_logs() -> Cluster:
    """A run in which a new leader finds conflicting entries in its followers' logs."""
    cluster = led_by_s1()
    cluster.partition(["S1", "S2"])
    for client in ("C1", "C2", "C3", "C4"):
        cluster.submit("SET x 1", client=client, through="S1")
    cluster.run_until(lambda cluster: cluster.leader not in (None, "S1"))
    later = cluster.leader
    assert later
    for client in ("C5", "C6"):
        cluster.submit("SET x 2", client=client, through=later)
    cluster.run_for(100)
    cluster.crash(later)
    cluster.heal()
    cluster.run_for(1_000)
    return cluster


def slow_client() -> Cluster:
    """A run in which a session expires before its client's next command arrives."""
    cluster = led_by_s1(3, Config(session_timeout_ms=400))
    cluster.client("C1").set("x", 1)
    for server in cluster.server_ids:
        cluster.set_link("C1", server, delay_ms=(900, 900))
    cluster.submit("SET x 2", client="C1")
    for _ in range(4):
        cluster.run_for(300)
        cluster.client("C2").set("y", 1)
    return cluster


def failing_command() -> Cluster:
    cluster = Cluster(size=1, commands={"take": lambda store: store.pop("x")})
    answer_to(cluster, "TAKE")
    return cluster


def test_every_refusal_has_a_sentence() -> None:
    asked: dict[tuple[type, Reason], str] = {}
    for cluster in (conflicting_logs(), slow_client(), failing_command(), *map(run_of, SEEDS)):
        for event in cluster.trace:
            said = event.message if isinstance(event, MessageSent) else event
            reason = getattr(said, "reason", None)
            if isinstance(reason, Reason):
                asked[type(said), reason] = why_refused(event)
    votes = {
        Reason.STALE_TERM: "§5.1",
        Reason.ALREADY_VOTED: "§5.2",
        Reason.LOG_BEHIND: "§5.4.1",
        Reason.LEADER_HEARD: "thesis 4.2.3",
    }
    appends = {Reason.STALE_TERM: "§5.1", Reason.LOG_GAP: "§5.3", Reason.LOG_CONFLICT: "§5.3"}
    clients = {
        Reason.NOT_LEADER: "§8",
        Reason.TRANSFERRING: "Thesis 3.10",
        Reason.SESSION_EXPIRED: "Thesis 6.3",
        Reason.MISMATCH: "§8",
        Reason.RAISED: "§8",
    }
    drops = dict.fromkeys((Reason.LOST, Reason.LINK_CUT, Reason.SERVER_DOWN), "§5.5")
    for kind, sections in (
        (VoteDenied, votes),
        (RequestVoteReply, votes),
        (PreVoteReply, votes),
        (AppendRefused, appends),
        (AppendEntriesReply, appends),
        (ClientReply, clients),
        (MessageDropped, drops),
    ):
        seen = {reason: sentence for (of, reason), sentence in asked.items() if of is kind}
        assert seen, kind
        for reason, sentence in seen.items():
            assert sentence.endswith(sections[reason]), (kind, reason)
    assert {reason for _, reason in asked} == set(Reason) - SELDOM - {Reason.UNKNOWN}  # of nodes
    full = MessageDropped(
        9.0, 1, "S1", "S2", RequestVoteReply(1, "S1", vote_granted=True), Reason.SERVER_FULL
    )
    assert why_refused(full) == Mentions("S2 … paused … waiting … disk … inbox")


def test_a_refused_vote_names_the_rule() -> None:
    assert why_refused(VoteDenied(1.0, "S2", "S5", 4, Reason.LOG_BEHIND)) == Mentions(
        "S2's … S5's … later … index … S5 … committed … §5.4.1"
    )
    assert why_refused(AppendRefused(1.0, "S2", "S1", 2, 7, Reason.LOG_GAP)) == Mentions(
        "S2's log ends … index 7"
    )


def test_a_server_that_has_just_started_refuses_to_vote() -> None:
    cluster = Cluster(size=3, seed=7, config=PRODUCTION)
    cluster.time_out("S1")
    cluster.run_for(40)
    denied = [event for event in cluster.trace if isinstance(event, VoteDenied)]
    assert [event.server for event in denied] == ["S3", "S2"]
    assert why_refused(denied[0]) == Mentions("Within … timeout … S3 … leader … §6, thesis 4.2.3")


def test_a_custom_rule_may_refuse_for_an_unusual_reason() -> None:
    def never(me: NodeState, request: RequestVote) -> RequestVoteReply:
        return refuse_vote(me, Reason.LOG_GAP)

    cluster = Cluster(
        size=3,
        seed=1,
        config=Config(check_quorum=True, leader_guard=True),
        rules=Rules(answer_request_vote=never),
    )
    time_out_s1(cluster)
    cluster.set_timers({"S2": 200, "S3": 200})
    run_until_view(cluster, lambda view: len(view.servers["S1"].replies) == 2)
    denied = next(event for event in cluster.trace if isinstance(event, VoteDenied))
    assert why_refused(denied) == f"{denied.server} refused: log gap."
    assert why_no_leader(cluster.view) == Mentions(
        "S1 … candidate … term 1 … 1 vote … 2 of 3 … S2 and S3 refused … §5.2"
    )


def test_other_events_are_rejected() -> None:
    with pytest.raises(ConfigError, match=r"Crashed.*VoteDenied"):
        why_refused(Crashed(1.0, "S1"))
    granted = MessageSent(1.0, 1, "S2", "S1", RequestVoteReply(1, "S2", True), 2.0)
    with pytest.raises(ConfigError, match="RequestVoteReply from S2 is not a refusal"):
        why_refused(granted)


# ---- pending operations


def test_a_request_and_its_answer_are_in_flight() -> None:
    cluster = led_by_s1(3)
    cluster.submit("SET x 1", through="S1")
    arrives = next(
        message for message in cluster.view.messages.values() if message.source == "C1"
    ).deliver_at_ms
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        f"request … S1 … flight … {arrives:,.0f} ms … §8"
    )
    run_until_view(
        cluster, lambda view: any(message.target == "C1" for message in view.messages.values())
    )
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions("S1's answer … C1 … flight")


def test_the_answer_to_a_request_for_a_session_is_in_flight() -> None:
    cluster = led_by_s1(3, Config())
    cluster.submit("SET x 1", through="S1")
    run_until_view(
        cluster, lambda view: any(message.target == "C1" for message in view.messages.values())
    )
    assert cluster.view.servers["S1"].sessions
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions("S1's answer … C1 … flight")
    cluster.run_for(50)
    trace = cluster.trace
    heard = next(
        place
        for place, event in enumerate(trace)
        if isinstance(event, MessageDelivered) and isinstance(event.message, ClientReply)
    )
    arrived, asked = trace.view_after(heard + 1), trace.view_after(heard + 2)
    assert why_pending(arrived, waiting(arrived)) == "S1's answer has just arrived. §8"
    assert why_pending(asked, waiting(asked)) == Mentions("request … S1 … flight")


def test_an_answer_that_has_just_arrived_needs_no_majority() -> None:
    cluster = led_by_s1(3, Config(client_sessions=False))
    cluster.submit("SET x 1", through="S1")
    run_until_view(
        cluster, lambda view: any(message.target == "C1" for message in view.messages.values())
    )
    cluster.crash("S2")
    cluster.crash("S3")
    cluster.run_for(50)
    for position, event in enumerate(cluster.trace):
        if isinstance(event, MessageDelivered) and isinstance(event.message, ClientReply):
            view = cluster.trace.view_after(position + 1)
    assert (
        why_pending(view, waiting(view))
        == "S1's answer has just arrived. The command has taken effect. §8"
    )


@pytest.mark.parametrize("command", ["SET x 1", "GET x"])
def test_a_majority_that_crashes_after_it_has_replied_is_not_waited_for(command: str) -> None:
    cluster = led_by_s1(3, Config(client_sessions=False, delay_ms=10))
    cluster.run_for(100)
    operation = cluster.submit(command, through="S1")
    cluster.run_for(25)  # The followers' replies are in flight.
    cluster.crash("S2")
    cluster.crash("S3")
    start = len(cluster.trace)
    cluster.run_for(20)
    assert operation.outcome == "ok"
    for position in range(start, len(cluster.trace)):
        view = cluster.trace.view_after(position)
        if view.pending:
            assert "restart" not in why_pending(view, operation)


def test_a_request_to_a_crashed_server() -> None:
    cluster = led_by_s1(3)
    cluster.crash("S3")
    cluster.submit("SET x 1", through="S3")
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions("S3 … crashed … C1 … again")
    cluster.run_for(100)
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        "request … S3 … dropped … S1 leads … C1 … again … §8"
    )


def test_a_redirect_is_in_flight() -> None:
    cluster = led_by_s1(3)
    cluster.submit("SET x 1", through="S2")
    run_until_view(
        cluster, lambda view: any(message.target == "C1" for message in view.messages.values())
    )
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        "S2 refused (not … leader … reply … C1 … S1 … flight … §8"
    )


def test_a_command_waits_for_its_commit_and_its_session_first() -> None:
    for config, what in ((PLAIN, "the command"), (Config(), "the session that C1 needs first")):
        cluster = led_by_s1(config=config)
        cluster.partition(["S1", "S2"])
        ask_s1(cluster, wait_ms=100)
        sentence = why_pending(cluster.view, waiting(cluster.view))
        assert sentence == Mentions(f"S1 … cut off … can't commit … {what} … entry 2")


def test_the_answer_was_lost() -> None:
    cluster = led_by_s1(3, Config())
    cluster.client("C1").set("x", 1)
    cluster.set_link("S1", "C1", up=False)
    ask_s1(cluster, wait_ms=120)
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        "S1 can't send to C1 … has taken effect … heal … §8"
    )


def test_a_read_waits_for_a_majority() -> None:
    cluster = led_by_s1()
    cluster.partition(["S1", "S2"])
    ask_s1(cluster, "GET x", wait_ms=40)
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        "S1 … cut off … S3, S4 and S5 … reads … majority confirms … thesis 6.4"
    )


def test_a_read_waits_for_an_entry_of_the_leaders_own_term() -> None:
    cluster = Cluster(size=3, seed=1, config=Config(delay_ms=(20, 20)))
    time_out_s1(cluster)
    run_until_view(cluster, lambda view: bool(view.leaders))
    cluster.set_link("C1", "S1", delay_ms=(0, 0))
    ask_s1(cluster, "GET x", wait_ms=5)
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        "S1 … reads … committed … own term 1 … 2 of 3 … thesis 6.4"
    )


def test_there_is_no_leader() -> None:
    cluster = led_by_s1(3)
    for server in ("S1", "S2"):
        cluster.crash(server)
    cluster.submit("SET x 1")
    cluster.run_for(500)
    sentence = why_pending(cluster.view, waiting(cluster.view))
    assert "S1 and S2 have crashed" in sentence


def test_a_client_retries_after_a_refusal() -> None:
    cluster = led_by_s1(3)
    cluster.set_link("S1", "S2", up=False)
    cluster.transfer_leadership("S2")
    cluster.submit("SET x 1", through="S1")
    run_until_view(
        cluster,
        lambda view: any(
            isinstance(message.message, ClientReply) for message in view.messages.values()
        ),
    )
    run_until_view(
        cluster,
        lambda view: (
            not any(isinstance(message.message, ClientReply) for message in view.messages.values())
        ),
    )
    cluster.run_for(10)
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        "S1 refuses … transfers … S2 … cut link … thesis 3.10"
    )
    cluster.transfer_leadership("S1")
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        "C1 … refused … S1 … transferred … C1 … again"
    )
    cluster.run_for(50)
    assert "The request to S" in why_pending(cluster.view, waiting(cluster.view))


def test_a_paused_leader_does_not_answer() -> None:
    cluster = led_by_s1(3)
    cluster.pause("S1")
    ask_s1(cluster)
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        "S1 … received … paused … C1 … again … election … §8"
    )
    cluster.resume("S1")
    cluster.run_for(100)
    assert [outcome.attempts for outcome in cluster.view.completed] == [1]


def test_a_paused_leader_does_not_answer_a_read() -> None:
    cluster = led_by_s1(3)
    cluster.submit("GET x", through="S1")
    run_until_view(cluster, lambda view: bool(view.servers["S1"].reads))
    cluster.pause("S1")
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        "S1 … received … paused … C1 … again … election … §8"
    )


def test_a_server_handles_no_request_before_its_disk_has_synced() -> None:
    cluster = led_by_s1(3)
    cluster.set_disk("S1", sync_ms=200)
    cluster.submit("SET x 1", client="C1", through="S1")
    run_until_view(cluster, lambda view: view.servers["S1"].log.last_index == 2)
    cluster.submit("SET x 2", client="C2", through="S1")
    cluster.run_for(60)
    assert why_pending(cluster.view, cluster.view.pending["C2"]) == Mentions(
        "S1 … received … request … disk"
    )


def test_the_request_or_the_answer_was_dropped() -> None:
    cluster = led_by_s1(3)
    cluster.crash("S3")
    cluster.set_link("C1", "S1", up=False)
    cluster.set_link("S1", "C2", up=False)
    for client, text in (("C1", "SET x 1"), ("C2", "SET x 2")):
        cluster.submit(text, client=client, through="S1")
    cluster.run_for(100)
    view = cluster.view
    assert why_pending(view, view.pending["C1"]) == Mentions("C1 can't send to S1 … cut … heal")
    assert why_pending(view, view.pending["C2"]) == Mentions("S1 can't send to C2 … cut … heal")


def test_a_stale_read_needs_no_leader() -> None:
    cluster = led_by_s1(3, Config(client_sessions=False, reads=ReadMode.STALE, check_quorum=True))
    cluster.set_link("S3", "C1", up=False)
    cluster.submit("GET x", client="C1", through="S3")
    cluster.run_for(50)
    lost = "S3's … dropped … cut … C1"
    cluster.crash("S1")
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(f"{lost} … again … §8")
    cluster.time_out("S2")
    cluster.run_until(lambda cluster: cluster.leader == "S2")
    assert cluster.view.servers["S2"].commit_index == 1, "it has committed nothing of its own term"
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(f"{lost} … again … §8")


def test_a_completed_operation_is_not_pending() -> None:
    cluster = led_by_s1(3)
    cluster.submit("SET x 1", through="S1")
    operation = waiting(cluster.view)
    cluster.run_for(300)
    with pytest.raises(ClientNotFound, match="C1 is not waiting"):
        why_pending(cluster.view, operation)


def test_an_operation_of_an_earlier_view_is_recognized() -> None:
    cluster = led_by_s1(3)
    cluster.submit("SET x 1", through="S2")
    operation = waiting(cluster.view)
    cluster.run_for(30)
    assert waiting(cluster.view) != operation, "its request has arrived"
    assert why_pending(cluster.view, operation) == why_pending(cluster.view, waiting(cluster.view))


def test_other_arguments_are_rejected(subtests: pytest.Subtests) -> None:
    cluster = led_by_s1(3)
    ask_s1(cluster, wait_ms=0)
    questions = {
        "why_no_leader": why_no_leader,
        "why_not_committed": lambda run: why_not_committed(run, 1),
        "why_pending": lambda run: why_pending(run, waiting(cluster.view)),
    }
    for case, question in questions.items():
        with (
            subtests.test(case),
            pytest.raises(
                ConfigError,
                match=(r"not a view.*cluster\.view.*view_at"),
            ),
        ):
            question(cluster)
    with pytest.raises(
        ConfigError,
        match=r"'C1'.*view\.pending.*: C1",
    ):
        why_pending(cluster.view, "C1")  # type: ignore[arg-type]  # the mistake


# ---- all of them, anywhere


@pytest.mark.slow
def test_at_any_moment_of_any_run_every_question_has_an_answer_with_a_section() -> None:
    for seed in SEEDS:
        trace = run_of(seed).trace
        for eighth in range(9):
            for sentence in sentences(trace.view_after(len(trace) * eighth // 8)):
                assert SECTION.search(sentence), sentence


def test_wording_of_explanations(golden: Golden) -> None:
    """The shortest explanations that together contain every word."""
    said = []
    for cluster in (conflicting_logs(), slow_client(), failing_command(), *map(run_of, SEEDS)):
        trace = cluster.trace
        for eighth in range(9):
            said += sentences(trace.view_after(len(trace) * eighth // 8))
        for event in trace:
            content = event.message if isinstance(event, MessageSent) else event
            if isinstance(getattr(content, "reason", None), Reason):
                said.append(why_refused(event))
    examples = {
        word: sentence
        for sentence in sorted(set(said), key=lambda text: (-len(text), text))
        for word in re.findall("[a-z]+", sentence)
    }
    golden("\n".join(sorted(set(examples.values()))))


def sentences(view: ClusterView) -> list[str]:
    said = [
        why_no_leader(view),
        *(why_pending(view, operation) for operation in view.pending.values()),
    ]
    for server in view.servers.values():
        last = server.log.last_index
        said += [
            why_not_committed(view, index, server.id) for index in range(max(1, last - 2), last + 1)
        ]
        said += [why_not_committed(view, last)] if last else []
    return said


SELDOM = {
    Reason.SERVER_FULL,
    Reason.SENDER_DOWN,
    Reason.QUEUE_FULL,
    Reason.TOO_MANY_REQUESTS,
    Reason.OVERTAKEN,
    Reason.TOO_LARGE,
    Reason.REFUSED,
}
"""Reasons that need 10,000 messages, a client with two commands at once, or a long value."""


@pytest.mark.parametrize(
    "reason, words",
    [
        (Reason.TOO_MANY_REQUESTS, "waiting for a majority"),
        (Reason.OVERTAKEN, "later command"),
        (Reason.MISMATCH, "does not hold the expected value"),
        (Reason.TOO_LARGE, "exceed the size limit"),
        (Reason.REFUSED, "refused"),
    ],
)
def test_why_a_server_refuses_a_request_or_a_command_fails(reason: Reason, words: str) -> None:
    reply = ClientReply("C1", 1, "S1", ok=False, reason=reason)
    assert words in why_refused(MessageSent(0.0, 1, "S1", "C1", reply, 10.0))


def test_a_failed_compare_and_set_is_a_final_answer() -> None:
    cluster = led_by_s1(3, PLAIN)
    cluster.submit("CAS x 1 2", through="S1")
    run_until_view(
        cluster, lambda view: any(message.target == "C1" for message in view.messages.values())
    )
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions("S1's answer … C1 … flight")


def test_a_held_request_is_named() -> None:
    cluster = led_by_s1(3)
    cluster.submit("SET x 1", through="S1")
    request = next(
        message.id for message in cluster.view.messages.values() if message.source == "C1"
    )
    cluster.hold_message(request)
    assert why_pending(cluster.view, waiting(cluster.view)) == Mentions(
        f"request … S1 … held … message {request} … §8"
    )


def test_an_answer_in_flight_needs_no_majority() -> None:
    cluster = led_by_s1(3)
    write = cluster.submit("SET x 1", through="S1")
    run_until_view(
        cluster, lambda view: any(message.target == "C1" for message in view.messages.values())
    )
    answer = why_pending(cluster.view, write)
    cluster.crash("S2", "S3")
    assert why_pending(cluster.view, write) == answer


def test_a_large_request_may_be_retried_later_than_a_small_one() -> None:
    cluster = led_by_s1(3)
    cluster.crash("S3")
    small = cluster.submit("SET x 1", client="C1", through="S3")
    large = cluster.submit(f"SET x {'a' * 2 * LARGE_BYTES}", client="C2", through="S3")
    assert "earliest" not in why_pending(cluster.view, small)
    assert why_pending(cluster.view, large) == Mentions("C2 … again … earliest")


def test_a_custom_rule_that_ignores_a_read_is_not_said_to_wait_for_a_commit() -> None:
    cluster = Cluster(size=3, seed=1, no_op=False, rules=Rules(answer_read=lambda _me, _: None))
    leader = cluster.run_until_elected()
    read = cluster.submit("GET x", through=leader)
    cluster.run_for(40)
    answer = why_pending(cluster.view, read)
    assert answer == Mentions(f"{leader} … received … not answered")
    assert "committed" not in answer


def test_a_read_is_not_said_to_need_a_majority_under_a_custom_quorum() -> None:
    def everyone(configuration: Configuration, agreeing: Container[str]) -> bool:
        return all(name in agreeing for name in configuration.all_voters)

    cluster = Cluster(size=3, seed=1, rules=Rules(is_quorum=everyone))
    leader = cluster.run_until_converged()
    cluster.crash(cluster.followers[0])
    read = cluster.submit("GET x", through=leader)
    cluster.run_for(80)
    answer = why_pending(cluster.view, read)
    assert answer == Mentions(f"{leader} … received … not answered")
    assert "majority" not in answer


def test_a_refusal_by_a_custom_rule_is_why_an_entry_is_not_committed() -> None:
    def refuse(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
        me.reset_election_timer()
        return AppendEntriesReply(me.current_term, me.id, False, reason=Reason.LOG_GAP)

    cluster = Cluster(size=2, seed=1, rules=Rules(answer_append_entries=refuse))
    cluster.time_out("S1")
    cluster.run_for(100)
    assert why_not_committed(cluster.view, 1) == Mentions("S2 … refused … prevLogIndex 0")


def test_a_command_that_was_just_queued_names_the_one_before_it():
    cluster = led_by_s1()
    cluster.submit("SET city Oslo", client="C1")
    cluster.run_for(1)
    operation = cluster.submit("SET river Glomma", client="C1")
    assert why_pending(cluster.view, operation) == Mentions("one command at a time … SET city Oslo")
