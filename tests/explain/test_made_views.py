"""Explanations of views and events made by hand, in which a single condition decides."""

from collections.abc import Iterable

import pytest
from helpers.mentions import Mentions
from helpers.trace_builder import no_op
from helpers.view_builders import cluster_view, server
from msgspec.structs import replace

from raftcore import Role
from raftcore._support.persistent_map import Map
from raftcore.errors import ClientNotFound, ConfigError
from raftcore.explain import why_no_leader, why_not_committed, why_pending, why_refused
from raftcore.explain.connectivity import majority_needed
from raftcore.explain.election import first_election_timeout
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView, OperationView, ProgressView, ServerView
from raftcore.vocabulary.basic_types import REPLICATE
from raftcore.vocabulary.commands import Get, OpenSession, ReadMode, Set
from raftcore.vocabulary.events import (
    AppendRefused,
    Event,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    ReadStarted,
    VoteDenied,
)
from raftcore.vocabulary.extension_messages import InstallSnapshotReply, PreVoteReply
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    Message,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason


def sent(message: Message, number: int = 1, source: str = "S2", target: str = "S1") -> MessageSent:
    return MessageSent(1.0, number, source, target, message, 20.0)


# ---- refusals


@pytest.mark.parametrize(
    "event, sentence",
    [
        (
            VoteDenied(1.0, "S2", "S1", 4, Reason.ALREADY_VOTED),
            "S2 … voted … term 4 … itself or another … vote",
        ),
        (
            AppendRefused(1.0, "S2", "S1", 4, 7, Reason.LOG_CONFLICT),
            "S2's … index 7 … different term",
        ),
        (
            MessageDropped(
                1.0, 1, "S2", "S1", RequestVoteReply(4, "S2", vote_granted=True), Reason.LINK_CUT
            ),
            "S2 to S1 … cut … retries … no reply … §5.5",
        ),
        (
            sent(RequestVoteReply(4, "S2", False, Reason.ALREADY_VOTED)),
            "S2 … voted … term 4 … itself or another … vote",
        ),
        (
            sent(RequestVoteReply(4, "S2", False, Reason.LOG_BEHIND)),
            "S2's log … S1's",
        ),
        (
            sent(PreVoteReply(4, 5, "S2", False, Reason.ALREADY_VOTED)),
            "S2 … voted … term 5 … itself or another … vote",
        ),
        (
            sent(PreVoteReply(4, 5, "S2", False, Reason.LOG_BEHIND)),
            "S2's log … S1's",
        ),
        (
            sent(AppendEntriesReply(4, "S2", False, 0, 7, reason=Reason.LOG_GAP)),
            ("S2's … index 7 … S1 … retry … earlier index … §5.3"),
        ),
        (
            sent(InstallSnapshotReply(4, "S2", 0, 0, False, reason=Reason.STALE_TERM)),
            "S2 … later … S1 … learns … §5.1",
        ),
        (
            sent(InstallSnapshotReply(4, "S2", 7, 0, False, reason=Reason.LOG_GAP)),
            "S2's log ends … index 7",
        ),
    ],
)
def test_refusal_names_its_servers_and_its_place(event: Event, sentence: str) -> None:
    assert why_refused(event) == Mentions(sentence)


def test_request_refuses_nothing() -> None:
    with pytest.raises(ConfigError, match="RequestVote from S2 is not a refusal"):
        why_refused(sent(RequestVote(4, "S2", 0, 0)))


# ---- commitment


def leader(
    name: str = "S1", *, terms: tuple[int, ...] = (1,), term: int = 1, **more: object
) -> ServerView:
    return server(
        name,
        term,
        Role.LEADER,
        tuple(map(no_op, terms)),
        **{"leader": name, "synced_index": len(terms), **more},
    )


def follower(name: str, *terms: int, term: int = 1, **more: object) -> ServerView:
    return server(
        name,
        term,
        entries=tuple(map(no_op, terms)),
        **{"leader": "S1", "synced_index": len(terms), **more},
    )


def matched(**match_indexes: int) -> Map[str, ProgressView]:
    return Map(
        {name: ProgressView(index + 1, index, REPLICATE) for name, index in match_indexes.items()}
    )


def test_leader_of_the_entrys_term_commits_it() -> None:
    view = cluster_view(leader(), follower("S2", 1), follower("S3", 1))
    assert why_not_committed(view, 1, "S2") == Mentions("S1 commits entry 1 … 2 of 3 … stored")


def test_question_without_a_server_is_about_the_leaders_log_or_the_latest_entry() -> None:
    others = follower("S1", 1, term=2), follower("S3", 2, term=2)
    assert why_not_committed(
        cluster_view(others[0], leader("S2", terms=(2,), term=2), others[1]), 1
    ).startswith("S2 commits entry 1 once")
    conflicting = cluster_view(leader(term=3), follower("S2", 2, term=3), follower("S3", term=3))
    assert why_not_committed(conflicting, 1) == Mentions(
        "Entry 1 … term 1 … S1 leads term 3 … only"
    )
    leaderless = cluster_view(
        follower("S1", 1, leader=None),
        *(follower(name, 2, term=2, leader=None) for name in ("S2", "S3")),
    )
    assert why_not_committed(leaderless, 1) == Mentions("Entry 1 of S2 needs a new leader")


def test_compacted_entry_is_the_same_everywhere() -> None:
    whole = leader(terms=(1, 1, 2), term=2, commit_index=3)
    snapshot_of_unknown_entries = LogView(2, base_index=2, base_term=1)
    compacted = replace(whole, log=snapshot_of_unknown_entries.append(whole.log.window(3, 3)))
    sentence = why_not_committed(
        cluster_view(compacted, follower("S2", 2, term=2), follower("S3")), 1, "S2"
    )
    assert sentence == Mentions("Entry 1 … committed … S1 … S2 … yet to hear … §5.3")
    known = replace(whole, log=whole.log.compact(1, 1))
    sentence = why_not_committed(
        cluster_view(known, follower("S2", 2, term=2), follower("S3")), 1, "S2"
    )
    assert sentence == Mentions("S1 … index 1 … committed … term 1 … differs from S2's … §5.3")


def test_server_that_deleted_a_committed_entry_does_not_know_it() -> None:
    """With a wrong rule, a log may end before the server's commit index."""
    view = cluster_view(leader(terms=(1, 1)), follower("S2", 1, commit_index=2), follower("S3"))
    assert why_not_committed(view, 2) == Mentions("S1 commits entry 2 … 2 of 3 … stored")


def test_cut_link_keeps_a_follower_from_learning_of_a_commit() -> None:
    view = cluster_view(
        leader(commit_index=1),
        follower("S2", 1),
        follower("S3", 1),
        links={("S1", "S2"): Link((1, 1), up=False)},
        cut_ms={("S1", "S2"): 700.0},
    )
    assert why_not_committed(view, 1, "S2") == Mentions(
        "S1 can't send to S2 … cut … committed … heal … §5.3"
    )


def test_old_entry_is_committed_with_one_that_a_majority_has() -> None:
    view = cluster_view(
        leader(terms=(1, 2), term=2, progress=matched(S2=2, S3=0), confirmed=Map({"S2": 2})),
        follower("S2", 1, 2, term=2),
        follower("S3", term=2),
    )
    assert why_not_committed(view, 1) == Mentions("stored … S1 and S2 … §5.4.2, Figure 8")


def test_old_entry_waits_for_the_first_of_the_leaders_own_term() -> None:
    view = cluster_view(
        leader(terms=(1, 2), term=2), follower("S2", 1, 2, term=2), follower("S3", term=2)
    )
    assert why_not_committed(view, 1) == Mentions(
        "S1 … S3 … not stored … S2 … stored … S1 … not … §5.4.2, Figure 8"
    )


def append(index: int, number: int) -> MessageSent:
    return sent(AppendEntries(1, "S1", index - 1, 1, (no_op(1),), 0), number, "S1", "S2")


@pytest.mark.parametrize(
    "messages, held, why",
    [
        ([append(1, 7)], [7], "has not stored it, since message 7 is held"),
        ([append(1, 7), append(1, 8)], [7], "has not received it yet"),
        ([append(2, 7)], [], "has not stored it"),
        ([sent(AppendEntriesReply(1, "S1", False, 1), 7, "S1", "S2")], [], "has not stored it"),
    ],
)
def test_message_that_carries_the_entry_is_named(
    messages: Iterable[MessageSent], held: Iterable[int], why: str
) -> None:
    view = cluster_view(
        leader(),
        follower("S2"),
        follower("S3", alive=False),
        messages=Map({message.id: message for message in messages}),
        held_ms=Map(dict.fromkeys(held, 5.0)),
    )
    assert f"S2 {why}." in why_not_committed(view, 1)


def test_a_later_leader_that_lacks_the_entry_is_named() -> None:
    configuration = Configuration(("S2", "S3"), learners=("S4", "S5"))
    old = leader(configuration=configuration, progress=matched(S2=0, S3=0, S4=1))
    view = cluster_view(
        old, follower("S2"), leader("S3", terms=(), term=3), follower("S4", 1), follower("S5")
    )
    assert why_not_committed(view, 1, "S1") == Mentions(
        "S3 leads term 3 … lacks … entry 1 … S1 must delete … §5.3"
    )


# ---- elections


def test_nobody_can_start_an_election_without_a_timer() -> None:
    assert why_no_leader(cluster_view(*map(server, ("S1", "S2", "S3")))) == Mentions(
        "No … candidate … §5.2"
    )


def test_only_voters_that_do_not_lead_can_start_an_election() -> None:
    timers = {"S1": (0.0, 950.0), "S2": (0.0, 1_200.0), "S3": (0.0, 1_100.0)}
    old = leader(timer_ms=timers["S1"])
    assert first_election_timeout(
        cluster_view(old, *(follower(name, timer_ms=timers[name]) for name in ("S2", "S3")))
    ) == (1_100.0, "S3")


def test_servers_with_an_earlier_configuration_can_elect_a_leader() -> None:
    """Only S1 knows the latest configuration, in which S1 is alone."""
    latest, earlier = Configuration(("S1", "S4", "S5")), Configuration(("S2", "S3"))
    servers = (
        follower("S1", 1, 1, leader=None, configuration=latest, timer_ms=(0.0, 1_500.0)),
        *(
            follower(name, 1, leader=None, configuration=earlier, timer_ms=(0.0, 1_200.0))
            for name in ("S2", "S3")
        ),
        *(follower(name, alive=False, configuration=latest) for name in ("S4", "S5")),
    )
    assert why_no_leader(cluster_view(*servers)) == Mentions(
        "No … candidate … S2's … timer … 1,200 ms … §5.2"
    )


def test_vote_for_another_candidate_does_not_matter_to_a_pre_vote() -> None:
    view = cluster_view(
        server("S1", pre_votes=("S1",)), server("S2", voted_for="S3"), server("S3", voted_for="S3")
    )
    assert why_no_leader(view) == Mentions(
        "S1 … pre-votes … term 2 … 1 … 2 of 3 … S2 and S3 … not answered … Thesis 9.6"
    )


def test_server_without_a_configuration_needs_one() -> None:
    assert majority_needed(Configuration()) == "a configuration"


# ---- clients


def asked(
    view: ClusterView,
    mode: ReadMode | None = None,
    latest: MessageDelivered | MessageDropped | None = None,
    target: str = "S1",
) -> str:
    command = Get("x") if mode else Set("x", "1")
    request = sent(ClientRequest("C1", 1, command), 3, "C1", target)
    request = view.messages.get(3, request)
    event = latest or MessageDelivered(950.0, 3, "C1", target, request.message)
    operation = OperationView(
        "C1", 1, command, 900.0, mode=mode, request=request, request_event=event, retry_at_ms=1_200
    )
    return why_pending(
        cluster_view(
            *view.servers.values(),
            messages=view.messages,
            held_ms=view.held_ms,
            last_elected=view.last_elected,
            pending={"C1": operation},
        ),
        operation,
    )


@pytest.mark.parametrize(
    "leader_id, held, told",
    [("S1", {7: 5.0}, "ask S1, is held"), (None, {}, "ask again later, is in flight")],
)
def test_refusal_tells_whom_to_ask(
    leader_id: str | None, held: dict[int, float], told: str
) -> None:
    refusal = sent(
        ClientReply("C1", 1, "S2", ok=False, leader_id=leader_id, reason=Reason.NOT_LEADER),
        7,
        "S2",
        "C1",
    )
    view = cluster_view(
        leader(),
        follower("S2", 1),
        follower("S3", 1),
        messages=Map({7: refusal}),
        held_ms=Map(held),
    )
    assert asked(view, target="S2") == Mentions(
        f"S2 refused (not … leader … reply … C1 to {told} … §8"
    )


COMMAND = Entry(1, Set("x", "1"), "C1", 1)


def test_only_the_leader_that_appended_a_command_works_on_it() -> None:
    both = leader(), leader("S3", term=2)
    logs = [other.log.append((COMMAND, no_op(1))) for other in both]
    old, new = (
        replace(other, log=log, commit_index=1) for other, log in zip(both, logs, strict=True)
    )
    assert asked(cluster_view(old, follower("S2"), new), target="S3") == Mentions(
        "S3 … received … S1 … earlier request … index 2"
    )
    behind = replace(new, log=new.log.truncate(1).append((no_op(2),)))
    sentence = asked(cluster_view(old, follower("S2"), behind))
    assert sentence == Mentions("S1 … index 2 … S1 commits entry 2")


def test_request_for_a_session_is_named() -> None:
    request = sent(ClientRequest("C1", -1, OpenSession()), 3, "C1", "S1")
    view = cluster_view(leader(), follower("S2", 1), follower("S3", 1), messages=Map({3: request}))
    assert asked(view) == Mentions("request … session … S1 … flight … 20 ms … §8")


def test_read_waits_for_a_majority_that_can_answer() -> None:
    reading = leader(reads=Map({("C1", 1): ReadStarted(950.0, "S1", "C1", 1, 1, 3)}))
    assert asked(
        cluster_view(reading, follower("S2", 1), follower("S3", 1)), ReadMode.READ_INDEX
    ) == Mentions("S1 … read … majority … answered … heartbeat round 3 … leader … thesis 6.4")


def test_client_will_find_the_leader_paused() -> None:
    dropped = MessageDropped(
        950.0, 3, "C1", "S3", ClientRequest("C1", 1, Set("x", "1")), Reason.LOST
    )
    view = cluster_view(
        leader(commit_index=1, paused=True), follower("S2", 1), follower("S3", 1), last_elected="S1"
    )
    assert asked(view, latest=dropped) == Mentions("S1 … paused … S3 … dropped … C1 … again … §8")


def test_waiting_clients_are_named(subtests: pytest.Subtests) -> None:
    operation = OperationView("C1", 1, Set("x", "1"), 900.0)
    for pending, names in (({"C2": replace(operation, client="C2")}, "C2"), ({}, "none")):
        with (
            subtests.test(waiting=names),
            pytest.raises(ClientNotFound, match=f"waiting clients: {names}$"),
        ):
            why_pending(cluster_view(leader(), pending=pending), operation)


def test_read_waits_for_the_first_entry_of_a_term() -> None:
    view = cluster_view(
        leader(term=2, commit_index=1), follower("S2", 1, term=2), follower("S3", 1, term=2)
    )
    assert asked(view, ReadMode.LEASE) == Mentions("own term 2 … no such entry … thesis 6.4")
    other = leader("S3", terms=(1, 1), term=2, commit_index=1)
    assert asked(
        cluster_view(follower("S1", 1, 1, term=2), follower("S2", 1, term=2), other),
        ReadMode.LEASE,
        target="S3",
    ) == Mentions("own term 2 … no such entry")


@pytest.mark.parametrize(
    "synced_index, why", [(0, "waiting for its disk"), (1, "has not answered")]
)
def test_request_that_arrived_waits_for_the_disk(synced_index: int, why: str) -> None:
    view = cluster_view(
        leader(synced_index=synced_index, commit_index=1), follower("S2", 1), follower("S3", 1)
    )
    latest = MessageDelivered(950.0, 3, "C1", "S1", ClientRequest("C1", 1, Set("x", "1")))
    assert asked(view, latest=latest) == Mentions(f"S1 … received … request … {why} … C1 … §8")
