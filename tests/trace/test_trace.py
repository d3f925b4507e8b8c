"""The trace and the views that are computed from it."""

import tracemalloc
from random import Random
from types import SimpleNamespace

import msgspec
import pytest
from helpers.recorded_runs import run_of
from helpers.seeds import seeds
from helpers.traces import folded, written_out
from hypothesis import given
from hypothesis import strategies as st

from raftcore import Cluster, Config
from raftcore.cluster.control.scripting import run_until_view
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.trace.faults import FaultTracker
from raftcore.trace.fold import FOLDS, apply_event, empty_view
from raftcore.trace.log_view import CHUNK, LogView
from raftcore.trace.run import observed_rules_in
from raftcore.trace.trace import Trace
from raftcore.trace.view import LEADERSHIP, ClusterView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import ChangeMembership
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.extension_messages import PreVote, PreVoteReply, TimeoutNow
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientRequest, Entry, RequestVoteReply
from raftcore.vocabulary.persistent_state import Snapshot, SnapshotData
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.step_rules import OBSERVABLE_RULES

S1_ELECTED = ev.RoleChanged(0, "S1", Role.LEADER, 2)


def view_after(*events: ev.Event) -> ClusterView:
    return Trace(["S1", "S2"], events).view()


# ---- the fold


def test_views_share_the_clients_and_links_that_did_not_change() -> None:
    view, kept = empty_view(["S1"]), []
    tracemalloc.start()
    for number in range(1_000):
        client = f"C{number}"
        view = apply_event(view, ev.Invoked(1.0, client, 1, Set("x", "1")))
        view = apply_event(view, ev.LinkChanged(1.0, client, "S1", Link((1, 2), up=False)))
        kept.append(view)
    peak_bytes = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert len(view.waiting) == len(view.links) == len(view.cut_ms) == 1_000
    assert peak_bytes < 10_000_000  # copies would take ten times as much


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(4, weekly=12))
def test_view_equals_the_fold_from_the_start_and_never_changes(seed: int) -> None:
    run = RandomRun(seed)
    kept = []
    for _ in range(12):
        run.run_faults(rounds=4)
        view = run.cluster.trace.view()
        kept.append((view, len(run.cluster.trace), written_out(view)))
    for view, count, written in kept:
        assert written_out(view) == written
        assert (
            written_out(folded(run.cluster.trace, count, run.cluster.trace.server_ids)) == written
        )


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(15, weekly=30))
def test_view_matches_the_servers_states(seed: int) -> None:
    """The trace contains everything, so nobody needs to look into a server."""
    run = RandomRun(seed)
    for _ in range(15):
        run.run_faults(rounds=4)
        for name, server in run.cluster._world.servers.items():
            seen, state = run.cluster.view.servers[name], server.node.state
            entries = state.log.after(state.snapshot_index, state.log.last_index)
            assert (seen.alive, tuple(seen.log)) == (server.alive, entries)
            if not server.alive:
                continue
            assert (seen.role, seen.current_term, seen.voted_for, seen.leader) == (
                state.role, state.current_term, state.voted_for, state.leader_id,
            )  # fmt: skip
            assert (seen.commit_index, seen.paused) == (state.commit_index, server.paused)
            assert (set(seen.votes), set(seen.pre_votes)) == (state.votes, state.pre_votes)
            assert dict(seen.encoded_store) == dict(server._machine.kv_store)
            assert {
                peer: (progress.next_index, progress.match_index)
                for peer, progress in seen.progress.items()
            } == {
                peer: (progress.next_index, progress.match_index)
                for peer, progress in state.progress.items()
                if peer in state.configuration.members
            }
            assert seen.timer_ms is not None
            assert seen.timer_ms[1] == state.deadline_ms


@pytest.mark.parametrize("seed", range(1, 9))
def test_view_shows_the_snapshot_restored_by_a_power_failure(seed: int) -> None:
    """The restarted server read its latest snapshot from the page cache, and its disk may have only
    the one before.
    """
    cluster = Cluster(size=1, seed=seed, config=Config(sync_ms=5))
    for value in "ab":
        cluster.client("C1").set(value, value)
        cluster.run_for(20 if value == "a" else 0)
        cluster.take_snapshot("S1")
        cluster.run_for(20 if value == "a" else 0)
    latest = cluster.view.servers["S1"].snapshot
    brought_back = set()
    for power_loss in (False, False, True):
        cluster.crash("S1", power_loss=power_loss)
        cluster.restart("S1")
        server, shown = cluster._world.servers["S1"], cluster.view.servers["S1"]
        assert shown.encoded_store == server._machine.kv_store
        assert list(shown.sessions) == list(server._machine.sessions)
        assert shown.log.base_term == server.node.state.log.base_term
        brought_back.add(shown.snapshot.last_included_index)
    assert latest.last_included_index in brought_back
    cluster.run_for(500)
    assert dict(cluster.view.servers["S1"].encoded_store) == {"a": "a", "b": "b"}


def test_view_keeps_the_last_synced_snapshot() -> None:
    entries = tuple(Entry(1, Set("x", str(index))) for index in (1, 2, 3, 4))
    events: list[ev.Event] = [ev.EntriesAppended(0, "S1", 1, entries)]
    for index in (1, 2, 3, 4):
        events += [
            ev.Applied(index, "S1", index, "x", str(index)),
            ev.SnapshotTaken(index, "S1", index, 1, 10),
        ]
        if index == 1:
            events.append(ev.Synced(index, "S1", 1, None, 4))
    events += [
        ev.Crashed(5, "S1"),
        ev.Restarted(6, "S1", 1, None, kept_index=1, entries=entries[1:], snapshot_index=1),
    ]
    shown = Trace(["S1"], events).view().servers["S1"]
    assert shown.snapshot
    assert (shown.snapshot.last_included_index, dict(shown.encoded_store)) == (1, {"x": "1"})


def test_restarted_live_server_has_a_snapshot_that_it_could_not_record() -> None:
    """`kill -9` came after the snapshot was saved, and before the event."""
    entries = (Entry(3, Set("x", "1")), Entry(3, Set("x", "2")))
    data = msgspec.msgpack.encode(SnapshotData({"x": "2"}, {}))
    restarted = ev.Restarted(
        2, "S1", 3, None, 2, (), 2, Snapshot(2, 3, Configuration(("S1",)), data)
    )
    shown = (
        Trace(["S1"], [ev.EntriesAppended(0, "S1", 1, entries), ev.Crashed(1, "S1"), restarted])
        .view()
        .servers["S1"]
    )
    assert (dict(shown.encoded_store), shown.log.base_term, shown.last_applied) == (
        {"x": "2"},
        3,
        2,
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
def test_leader_changes_only_with_leadership_events(seed: int) -> None:
    trace = run_of(seed).trace
    view = empty_view(trace.server_ids)
    for event in trace:
        before, view = view, apply_event(view, event)
        assert type(event) in LEADERSHIP or leadership(before) == leadership(view), event


def leadership(view: ClusterView) -> object:
    return view.leader, [
        (
            server.id,
            server.alive,
            server.role,
            server.current_term,
            server.leader,
            server.configuration,
        )
        for server in view.servers.values()
    ]


def test_view_contains_messages_in_flight() -> None:
    cluster = Cluster(3)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    gone = {
        event.id
        for event in cluster.trace
        if isinstance(event, ev.MessageDelivered | ev.MessageDropped)
    }
    sent = {event.id: event for event in cluster.trace if isinstance(event, ev.MessageSent)}
    assert dict(cluster.view.messages) == {
        number: event for number, event in sent.items() if number not in gone
    }
    assert all(event.deliver_at_ms >= cluster.now_ms for event in cluster.view.messages.values())


def test_every_event_type_has_a_fold() -> None:
    assert set(FOLDS) == set(ev.AnyEvent.__args__)


def test_denied_votes_are_kept_until_the_next_request() -> None:
    def denied(*events: ev.Event) -> dict[str, Reason]:
        view = empty_view(("S1", "S2"))
        for event in events:
            view = apply_event(view, event)
        return dict(view.servers["S1"].denied)

    asks = (
        ev.PreVoteStarted(1.0, "S1", 1),
        ev.VoteCounted(1.0, "S1", "S1", 1, pre_vote=True),
        ev.MessageSent(1.0, 1, "S1", "S2", PreVote(1, "S1", 0, 0, asked_ms=1.0), 3.0),
    )
    stands = ev.RoleChanged(2.0, "S1", Role.CANDIDATE, 1)
    reply = PreVoteReply(0, 1, "S2", False, Reason.LEADER_HEARD, asked_ms=1.0)
    no_promise = ev.MessageSent(3.0, 2, "S2", "S1", reply, 5.0)
    no_vote = ev.VoteDenied(3.0, "S2", "S1", 1, Reason.LOG_BEHIND)
    assert denied(*asks, no_promise) == {"S2": Reason.LEADER_HEARD}
    assert denied(stands, no_vote) == {"S2": Reason.LOG_BEHIND}
    for over in (asks[0], stands, ev.LeaderRecognized(4.0, "S1", "S2", 1)):
        assert denied(*asks, no_promise, over) == {}
    for late in (
        (*asks, stands, no_promise),
        (stands, ev.RoleChanged(2.0, "S1", Role.CANDIDATE, 2), no_vote),
        (stands, *asks, no_vote),
    ):
        assert denied(*late) == {}


def test_command_is_pending_until_its_result() -> None:
    cluster = Cluster(3)
    cluster.submit(Set("x", "1"))
    assert cluster.view.pending["C1"].command == Set("x", "1")
    run_until_view(cluster, lambda view: view.completed)
    assert not cluster.view.pending
    assert [(outcome.client, outcome.ok) for outcome in cluster.view.completed] == [("C1", True)]


def test_a_request_or_a_queued_command_does_not_make_an_idle_client_wait() -> None:
    sent = ev.MessageSent(1, 7, "C1", "S1", ClientRequest("C1", 1, Set("x", "1")), 10)
    view = view_after(sent, ev.Queued(2, "C1", 2, Set("x", "2")))
    assert not view.pending
    assert dict(view.messages) == {7: sent}
    assert view.at_ms == 2


@pytest.mark.parametrize(
    "sender, term, void_leases", [("S1", 2, ["S1"]), ("S1", 1, []), ("S2", 0, []), ("S9", 2, [])]
)
def test_timeout_now_voids_only_the_lease_of_its_terms_leader(sender, term, void_leases) -> None:
    view = view_after(S1_ELECTED, ev.MessageSent(1, 1, sender, "S2", TimeoutNow(term, sender), 10))
    assert [name for name, server in view.servers.items() if server.is_lease_void] == void_leases


@pytest.mark.parametrize(
    "events, names", [([S1_ELECTED], ["S1"]), ([S1_ELECTED, ev.Paused(0, "S1")], []), ([], [])]
)
def test_only_a_running_leader_takes_up_a_membership_change(events, names) -> None:
    view = view_after(*events, ev.Acted(1, ChangeMembership(voters=("S1",), at_ms=1)))
    assert [name for name, server in view.servers.items() if server.changes_membership] == names


@pytest.mark.parametrize(
    "events, status",
    [
        ([], "leader"),
        ([ev.Paused(1, "S1")], "paused"),
        ([ev.Paused(1, "S1"), ev.Crashed(2, "S1")], "crashed"),
        ([ev.Halted(1, "S1", "its disk is full")], "halted"),
    ],
)
def test_status_is_the_role_or_why_the_server_does_not_run(events, status) -> None:
    assert view_after(S1_ELECTED, *events).servers["S1"].status == status


def test_leaders_are_found_by_name_and_by_view() -> None:
    view = view_after(S1_ELECTED)
    assert "S1" in view.leaders
    assert "S2" not in view.leaders
    assert view.servers["S1"] in view.leaders
    assert view.servers["S2"] not in view.leaders


def test_other_events_of_a_server_neither_begin_nor_end_a_fault() -> None:
    tracker = FaultTracker(["S1"], Config())
    [fault] = tracker.absorb(ev.ClockRateChanged(0, "S1", 2.0))
    assert tracker.absorb(S1_ELECTED) == []
    assert tracker.active == {("clock", "S1"): [fault]}


# ---- traces that lack events, such as those of a live server that was killed


@pytest.mark.parametrize("event", [ev.Committed(1, "S1", 1), ev.Applied(1, "S1", 1, None, None)])
def test_fates_are_unknown_once_a_server_uses_an_entry_that_the_trace_lacks(event) -> None:
    appended = ev.EntriesAppended(0, "S1", 1, (Entry(1),))
    assert view_after(appended, event).entry_history is not None
    assert view_after(event).entry_history is None


def test_applying_an_entry_that_is_not_in_the_log_still_changes_the_store() -> None:
    server = view_after(ev.Applied(1, "S1", 1, "city", "Oslo")).servers["S1"]
    assert server.last_applied == 1
    assert dict(server.encoded_store) == {"city": "Oslo"}
    assert not server.sessions


def test_a_command_that_removes_an_unknown_key_still_makes_its_other_changes() -> None:
    called = ev.Called(1, "S1", 1, True, None, (("town", None), ("city", "Oslo")))
    assert dict(view_after(called).servers["S1"].encoded_store) == {"city": "Oslo"}


def test_the_expiry_of_an_unknown_session_changes_no_server() -> None:
    assert view_after(ev.SessionExpired(1, "S1", "C1", 2)).servers == view_after().servers


def test_a_vote_for_a_server_that_the_trace_lacks_changes_no_server() -> None:
    vote = RequestVoteReply(1, "S1", True)
    sending = ev.MessageSent(0, 1, "S1", "S9", vote, 1)
    delivery = ev.MessageDelivered(1, 1, "S1", "S9", vote)
    assert view_after(sending, delivery).servers == view_after().servers


def test_entries_that_the_trace_lacks_can_be_replaced() -> None:
    view = view_after(
        ev.LogTruncated(1, "S1", 3),
        ev.LogTruncated(2, "S1", 0),
        ev.EntriesAppended(2, "S1", 1, (Entry(2),)),
    )
    assert list(view.servers["S1"].log) == [Entry(2)]


# ---- opaque nodes

LOG_SAVED = ev.LogSaved(0, "S1", 0, 0, 1, (Entry(1), Entry(2)))


@pytest.mark.parametrize(
    "base_index, base_term, first_index, terms",
    [(0, 0, 3, [1, 2, 4]), (0, 0, 2, [1, 4]), (0, 0, 1, [4]), (5, 3, 6, [4])],
)
def test_saved_entries_replace_the_saved_log_from_their_index(
    base_index, base_term, first_index, terms
) -> None:
    saved = ev.LogSaved(1, "S1", base_index, base_term, first_index, (Entry(4),))
    log = view_after(LOG_SAVED, saved).servers["S1"].saved_log
    assert (log.base_index, log.base_term) == (base_index, base_term)
    assert [entry.term for entry in log] == terms


@pytest.mark.parametrize("hides_log", [False, True])
def test_the_saved_log_is_shown_until_it_is_no_longer_recognised(hides_log: bool) -> None:
    view = view_after(LOG_SAVED, ev.RecognitionEnded(1, "S1", "its format changed", hides_log))
    assert (view.servers["S1"].saved_log is None) == hides_log


def test_a_rule_is_observed_only_if_it_is_checked_in_every_opaque_node() -> None:
    trace = Trace(["S1", "S2"])
    run = SimpleNamespace(trace=trace)
    for name in trace.server_ids:
        trace.emit(ev.NodeStarted(0, name, "raft.go", is_opaque=True))
    trace.emit(ev.RecognitionStarted(0, "S1", OBSERVABLE_RULES[:3]))
    assert observed_rules_in(run) == ()
    trace.emit(ev.RecognitionStarted(0, "S2", OBSERVABLE_RULES[1:]))
    assert observed_rules_in(run) == OBSERVABLE_RULES[1:3]


# ---- the stream


def test_subscriber_gets_each_event_once() -> None:
    cluster = Cluster(3)
    reader = cluster.trace.subscribe()
    taken = []
    for _ in range(20):
        cluster.run_for(37)
        taken += reader.take()
    assert taken == list(cluster.trace)
    assert list(reader.take()) == []
    late = cluster.trace.subscribe(len(cluster.trace) - 3)
    assert list(late.take()) == list(cluster.trace)[-3:]


def test_events_are_in_order_of_time() -> None:
    run = RandomRun(2)
    run.run_faults(rounds=60)
    times = [event.at_ms for event in run.cluster.trace]
    assert times == sorted(times)


# ---- logs in views


moves = st.lists(
    st.tuples(
        st.integers(0, 30), st.one_of(st.just("truncate"), st.just("append")), st.integers(0, 9)
    ),
    max_size=30,
)


@pytest.mark.slow
@given(moves, st.integers(0, 3))
def test_log_views_never_change(steps: list[tuple[int, str, int]], chunks: int) -> None:
    """Appending to any earlier view must not change the others."""
    start = [Entry(1, None, "", number) for number in range(chunks * CHUNK - 3 if chunks else 0)]
    views, models = [LogView().append(tuple(start))], [start]
    for number, (root, move, size) in enumerate(steps):
        view, model = views[root % len(views)], models[root % len(models)]
        if move == "truncate":
            last_index = max(0, len(model) - size * 20)
            views.append(view.truncate(last_index))
            models.append(model[:last_index])
        else:
            new = [Entry(2, None, f"C{number}", at) for at in range(size)]
            views.append(view.append(tuple(new)))
            models.append(model + new)
    for view, model in zip(views, models, strict=True):
        assert list(view) == model
        assert (len(view), view.last_index) == (len(model), len(model))


def test_log_view_uses_the_papers_indexes(subtests: pytest.Subtests) -> None:
    log = LogView().append((Entry(1), Entry(1), Entry(3)))
    assert [log.term_at(index) for index in range(4)] == [0, 1, 1, 3]
    assert log.window(2, 9) == (Entry(1), Entry(3))
    assert log.window(-4, 1) == (Entry(1),)
    for index in (0, 4, -1):
        with subtests.test(index=index), pytest.raises(IndexError, match=f"index {index};.* 1 … 3"):
            log[index]


def test_log_view_refuses_a_slice_and_suggests_a_window() -> None:
    with pytest.raises(TypeError, match="window"):
        LogView().append((Entry(1), Entry(2)))[1:]


@pytest.mark.parametrize("other", [None, [Entry(1)], (Entry(1),)])
def test_log_view_differs_from_values_of_other_types(other: object) -> None:
    assert LogView().append((Entry(1),)) != other


def test_appending_to_a_long_log_shares_its_storage() -> None:
    log = LogView().append(tuple(Entry(1) for _ in range(10 * CHUNK + 5)))
    longer = log.append((Entry(2),))
    assert all(log.chunks[number] is longer.chunks[number] for number in log.chunks)
    other = log.append((Entry(3),))
    assert sum(log.chunks[number] is not other.chunks[number] for number in log.chunks) == 1
    assert (longer[len(longer)].term, other[len(other)].term) == (2, 3)


def test_appending_many_entries_copies_each_once() -> None:
    copied = []

    class Counted(tuple):
        __slots__ = ()

        def __getitem__(self, part):
            copied.append(len(entries := super().__getitem__(part)))
            return Counted(entries)

    assert len(LogView().append(Counted([Entry(1)] * 10 * CHUNK))) == sum(copied)


def test_random_reads_of_a_log_agree_with_its_window() -> None:
    random = Random(1)
    log = LogView().append(tuple(Entry(1, None, "", number) for number in range(1, 1_000)))
    for _ in range(100):
        first, last = random.randint(1, 999), random.randint(1, 999)
        assert [entry.sequence_num for entry in log.window(first, last)] == list(
            range(first, last + 1)
        )
