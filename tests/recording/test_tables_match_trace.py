"""Each table is compared with a simple loop over the trace."""

from collections import Counter, defaultdict
from math import isnan

import pytest
from helpers.answers import answer_to
from helpers.in_memory_source import InMemorySource
from helpers.recorded_runs import SEEDS, every_run, plain, run_of

from raftcore import Cluster, Config, ReadMode, Role
from raftcore.recording import Recording
from raftcore.recording.table_schemas import TABLES, VALUE
from raftcore.statemachine.command_text import format_command
from raftcore.statemachine.entry_fields import compact_configuration, read_only_value
from raftcore.trace.fold import apply_event, empty_view
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.commands import Get, Set
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, ClientRequest, Entry

SORTED_BY = {
    "servers": "from_ms",
    "messages": "sent_at_ms",
    "log": "appended_at_ms",
    "progress": "at_ms",
    "operations": "submitted_at_ms",
    "elections": "from_ms",
    "outages": "from_ms",
    "stores": "from_ms",
    "faults": "from_ms",
    "entries": "proposed_at_ms",
    "pre_votes": "from_ms",
    "leaderships": "from_ms",
}


# ---- shapes


@pytest.mark.parametrize("name", TABLES)
def test_an_empty_run_gives_an_empty_table_with_the_same_columns_and_dtypes(name: str) -> None:
    empty, full = (
        getattr(Cluster(size=3, trace=True).fork(0).recording, name),
        getattr(run_of(3).recording, name),
    )
    nothing = getattr(nothing_happened(), name)
    assert nothing.empty
    for table in (nothing, empty, full):
        assert list(table) == [column for column in TABLES[name] if "region" not in column]
        for column in table:
            assert TABLES[name][column].dtype in (str(table[column].dtype), VALUE), column


def nothing_happened() -> Recording:
    cluster = Cluster(size=3)
    cluster.trace._events.clear()
    return Recording(cluster)


@pytest.mark.slow
@every_run
def test_tables_are_sorted_by_time(seed: int) -> None:
    recording = run_of(seed).recording
    for name in TABLES:
        assert (
            getattr(recording, name)[SORTED_BY.get(name, "at_ms")].dropna().is_monotonic_increasing
        ), name


def test_a_new_column_does_not_change_the_stored_table() -> None:
    recording = run_of(3).recording
    mine = recording.events
    mine["mine"] = 1
    assert "mine" not in recording.events


def test_tables_grow_while_the_run_goes_on() -> None:
    cluster = Cluster(size=3, seed=7)
    recording = cluster.recording
    lengths = []
    for _ in range(3):
        cluster.run_for(400)
        lengths.append(len(recording.events))
        assert lengths[-1] == len(cluster.trace)
        assert recording.events.equals(Recording(cluster).events)
    assert lengths == sorted(set(lengths))


def test_the_docstring_of_a_table_describes_its_columns() -> None:
    for name, columns in TABLES.items():
        said = getattr(Recording, name).__doc__
        assert all(
            f"{column} ({description.dtype}): {description.meaning}" in said
            for column, description in columns.items()
        )


# ---- events and messages


@pytest.mark.slow
@every_run
def test_events_equal_the_trace(seed: int) -> None:
    table, trace = run_of(seed).recording.events, run_of(seed).trace
    assert table["at_ms"].tolist() == [event.at_ms for event in trace]
    assert table["kind"].tolist() == [type(event).__name__ for event in trace]
    for row, event in zip(table.astype(object).itertuples(), trace, strict=True):
        for name in ("server", "source", "target", "client", "id", "sequence_num", "term"):
            if hasattr(event, name):
                assert getattr(row, name) == getattr(event, name)
        if isinstance(event, ev.MessageSent):
            assert row.what == type(event.message).__name__
        elif isinstance(event, ev.RoleChanged):
            assert row.what == event.role.value
        elif isinstance(event, ev.MessageDropped):
            assert row.what == event.reason.value


@every_run
def test_each_message_has_its_end(seed: int) -> None:
    trace = run_of(seed).trace
    ends = {
        event.id: event
        for event in trace
        if isinstance(event, ev.MessageDelivered | ev.MessageDropped)
    }
    expected = []
    for sent in trace:
        if isinstance(sent, ev.MessageSent):
            end = ends.get(sent.id)
            dropped = isinstance(end, ev.MessageDropped)
            entries = getattr(sent.message, "entries", None)
            expected.append(
                (
                    sent.id,
                    sent.at_ms,
                    sent.source,
                    sent.target,
                    type(sent.message).__name__,
                    getattr(sent.message, "next_term", getattr(sent.message, "term", None)),
                    None if entries is None else len(entries),
                    sent.message.prev_log_index if type(sent.message) is AppendEntries else None,
                    {True: "accepted", False: "refused"}.get(
                        getattr(sent.message, "success", None)
                    ),
                    "dropped" if dropped else "delivered" if end else "in flight",
                    sent.at_ms,
                    end.at_ms if end else None,
                    end.at_ms - sent.at_ms if end and not dropped else None,
                    (end.at_ms if end else run_of(seed).now_ms) - sent.at_ms,
                    end is None,
                    end.reason.value if dropped else None,
                    sent.copy_of or None,
                )
            )
    columns = ["id", "sent_at_ms", "source", "target", "kind", "term", "entries", "prev_log_index"]
    columns += ["answer", "outcome", "from_ms", "to_ms", "flight_ms", "duration_ms", "open"]
    columns += ["reason", "copy_of"]
    assert plain(run_of(seed).recording.messages[columns]) == expected


def test_messages_show_how_next_index_backs_up() -> None:
    cluster = Cluster(size=3, logs={"S1": "1 2 2", "S2": "1 3 3 3", "S3": "1 3 3 3"})
    cluster.time_out("S2")
    cluster.run_for(200)
    messages = cluster.recording.messages
    next_indexes = messages.query("target == 'S1'")["prev_log_index"].dropna() + 1
    assert list(next_indexes.unique()) == [5, 4, 2, 6]
    answers = messages.query("source == 'S1'")["answer"].dropna()
    assert list(answers.unique()) == ["refused", "accepted"]


def test_attempts_leave_out_the_requests_that_open_a_session() -> None:
    cluster = Cluster(seed=1)
    cluster.client().set("a", 1)
    assert len(cluster.recording.messages.query("kind == 'ClientRequest'")) > 1
    assert list(cluster.recording.operations["attempts"]) == [1]


# ---- servers and logs


@every_run
def test_servers_equal_the_views(seed: int) -> None:
    cluster = run_of(seed)
    expected: dict[tuple, tuple] = {}
    last: dict[str, tuple] = {}
    view = empty_view(cluster.trace.server_ids)
    for event in cluster.trace:
        view = apply_event(view, event)
        server = view.servers.get(getattr(event, "server", ""))
        if server is None:
            continue
        state = (
            server.alive,
            server.paused,
            server.role.value if server.alive else "down",
            server.current_term,
            server.commit_index if server.alive else None,
            server.last_applied if server.alive else None,
            server.log.last_index,
            server.log.base_index,
        )
        if last.get(server.id) != state:
            last[server.id] = state
            expected[event.at_ms, server.id] = (event.at_ms, server.id, *state)
    table = cluster.recording.servers
    # a change of `member` alone, which the leader decides, begins a row too
    is_new = table["member"] != table.groupby("server")["member"].shift()
    columns = ["from_ms", "server", "alive", "paused", "role", "term", "commit_index"]
    columns += ["last_applied", "last_index", "snapshot_index"]
    rows = plain(table[columns])
    own = [row for row, new in zip(rows, is_new, strict=True) if not new or row[:2] in expected]
    assert sorted(own) == sorted(expected.values())


@pytest.mark.slow
@every_run
def test_the_remaining_entries_are_those_of_the_logs(seed: int) -> None:
    """At the end, and after each of some moments: what was appended and not removed, above the
    snapshot, is the log.
    """
    cluster = run_of(seed)
    table = cluster.recording.log
    for share in (0.3, 0.7, 1.0):
        at_ms = cluster.now_ms * share
        view = cluster.trace.view_at(at_ms)
        standing = table[(table["appended_at_ms"] <= at_ms) & ~(table["removed_at_ms"] <= at_ms)]
        for server in view.servers.values():
            rows = standing[
                (standing["server"] == server.id) & (standing["index"] > server.log.base_index)
            ]
            by_index = rows.drop_duplicates("index", keep="last").sort_values("index")
            assert by_index["index"].tolist() == list(
                range(server.log.base_index + 1, server.log.last_index + 1)
            )
            assert by_index["term"].tolist() == [entry.term for entry in server.log]
            told = [told_of(entry.command) for entry in server.log]
            assert plain(by_index[["command", "configuration"]]) == told


def told_of(command: object) -> tuple[str | None, str | None]:
    if isinstance(command, Configuration):
        return None, compact_configuration(command)
    return (None if command is None else format_command(command)), None


@every_run
def test_entries_have_their_times_of_commit_and_application(seed: int) -> None:
    cluster = run_of(seed)
    committed, applied = defaultdict(list), defaultdict(list)
    for event in cluster.trace:
        if isinstance(event, ev.Committed):
            committed[event.server].append((event.at_ms, event.index))
        elif isinstance(event, ev.SnapshotInstalled):  # it has only committed entries (§7)
            committed[event.server].append((event.at_ms, event.last_included_index))
        elif isinstance(event, ev.Applied):
            applied[event.server, event.index].append(event.at_ms)
    for row in cluster.recording.log.itertuples():
        over_ms = row.removed_at_ms if not isnan(row.removed_at_ms) else cluster.now_ms
        first = next(
            (
                at
                for at, index in committed[row.server]
                if row.appended_at_ms <= at <= over_ms and index >= row.index
            ),
            None,
        )
        if isnan(row.committed_at_ms):
            assert first is None or first == over_ms
        else:
            assert row.committed_at_ms == first
        if not isnan(row.applied_at_ms):
            assert row.applied_at_ms in applied[row.server, row.index]
            assert row.applied_at_ms >= row.committed_at_ms


def test_an_entry_that_a_power_loss_brings_back_has_a_row_with_its_own_term() -> None:
    cluster = Cluster(
        3,
        seed=1,
        config=Config(check_quorum=True),
        logs={"S1": "1 3", "S2": "1 3", "S3": "1 2"},
    )
    cluster.time_out("S1")
    while not any(type(event) is ev.LogTruncated for event in cluster.trace):
        cluster.step()
    cluster.crash("S3")
    cluster.restart("S3")
    assert [
        entry.term
        for event in cluster.trace
        if type(event) is ev.Restarted
        for entry in event.entries
    ] == [2]
    rows = cluster.recording.log.query("server == 'S3'")
    assert list(rows[rows.removed_by.isna()].term) == [1, 2]


def test_a_snapshot_removes_only_uncommitted_entries() -> None:
    entries = (Entry(1), Entry(1), Entry(1))
    events = [
        ev.EntriesAppended(1.0, "S1", 1, entries),
        ev.Committed(2.0, "S1", 2),
        ev.SnapshotInstalled(
            3.0, "S1", last_included_index=3, last_included_term=2, kept=False, data=b""
        ),
    ]
    log = Recording(InMemorySource(Trace(("S1",), events), Cluster(size=1).scenario)).log
    assert log["committed_at_ms"].notna().tolist() == [True, True, False]
    assert log["removed_at_ms"].notna().tolist() == [False, False, True]


# ---- stories


@every_run
def test_operations_equal_the_client_events(seed: int) -> None:
    trace = run_of(seed).trace
    ends = {
        (event.client, event.sequence_num): event
        for event in trace
        if isinstance(event, ev.Completed)
    }
    calls = {
        (other.client, other.sequence_num): other.at_ms
        for other in trace
        if isinstance(other, ev.Invoked)
    }
    words = {True: "ok", False: "failed", None: "unknown"}
    expected, counts = [], Counter[str]()
    for event in trace:
        if isinstance(event, ev.Acted) and isinstance(event.action, Submit):
            client, command = event.action.client, event.action.command
            counts[client] += 1
            key = client, counts[client]
            end = ends.get(key)
            expected.append(
                (
                    *key,
                    type(command).__name__.lower(),
                    command.key,
                    read_only_value(getattr(command, "value", None)),
                    format_command(command),
                    event.at_ms,
                    calls.get(key),
                    *(
                        (
                            end.at_ms,
                            "unsent" if (end.ok, end.attempts) == (None, 0) else words[end.ok],
                            read_only_value(end.value),
                            end.attempts,
                            None if end.ok is None else end.at_ms - event.at_ms,
                        )
                        if end is not None
                        else (None, "pending" if key in calls else "unsent", None, None, None)
                    ),
                )
            )
    table = run_of(seed).recording.operations
    of_calls = ["function", "arguments", "changes"]
    assert table[of_calls].isna().all(axis=None)
    columns = ["client", "sequence_num", "operation", "key", "value", "command", "submitted_at_ms"]
    columns += ["called_at_ms", "returned_at_ms", "outcome", "result", "attempts", "latency_ms"]
    assert plain(table[columns]) == expected


@pytest.mark.parametrize("sessions", [True, False])
@pytest.mark.parametrize("mode", ReadMode)
def test_operations_agree_with_the_log_and_the_messages(mode: ReadMode, sessions: bool) -> None:
    config = Config(
        reads=mode,
        client_sessions=sessions,
        leader_guard=True,
        loss=0.1,
        client_retry_ms=100,
        client_limit_ms=400,
        snapshot_every=0,
        pre_vote=True,
        check_quorum=True,
    )
    cluster = Cluster(size=3, seed=2, config=config, checks=False)
    cluster.start_workload(rate=40, keys=2)
    cluster.start_nemesis(["crash", "partition"], every_ms=1_000, leader_share=1)
    cluster.run_for(3_500)
    server = max(cluster.view.servers.values(), key=lambda it: it.known_committed)
    indexes = defaultdict(list)
    stores: list[dict[str, str]] = [{}]
    for index in range(1, server.known_committed + 1):
        entry = server.log[index]
        earlier = indexes[entry.client_id, entry.sequence_num]
        stores.append(dict(stores[-1]))
        if isinstance(entry.command, Set) and not (sessions and earlier):
            stores[-1][entry.command.key] = entry.command.value
        earlier.append(index)
    requests = Counter(
        (event.source, event.message.sequence_num)
        for event in cluster.trace
        if isinstance(event, ev.MessageSent) and isinstance(event.message, ClientRequest)
    )
    table = cluster.recording.operations
    assert table["attempts"].max() > 1
    assert any(len(found) > 1 for (client, number), found in indexes.items() if number > 0)
    columns = ["client", "sequence_num", "operation", "index", "took_effect", "attempts"]
    for client, number, operation, index, took_effect, attempts in plain(table[columns]):
        assert index == min(indexes[client, number], default=None)
        assert took_effect == (operation == "set" and index is not None)
        assert attempts in (None, requests[client, number])
    reads = table.query("operation == 'get' and outcome == 'ok'")
    assert set(reads["index"].notna()) == {mode is ReadMode.LOG}
    for key, result, read_index in plain(reads[["key", "result", "read_index"]]):
        assert result == read_only_value(stores[read_index].get(key))


@pytest.mark.slow
@every_run
def test_elections_are_the_terms_with_candidates(seed: int) -> None:
    trace = run_of(seed).trace
    for row in run_of(seed).recording.elections.itertuples():
        roles = [
            event for event in trace if isinstance(event, ev.RoleChanged) and event.term == row.term
        ]
        stood = [event for event in roles if event.role is Role.CANDIDATE]
        votes = []
        # one who crashes and stands again in the same term counts anew
        for candidate in row.candidates.split():
            since = max(
                at for at, event in enumerate(trace) if event in stood and event.server == candidate
            )
            counted = [
                event
                for event in trace[since:]
                if isinstance(event, ev.VoteCounted) and not event.pre_vote
            ]
            votes.append(
                sum(event.server == candidate and event.term == row.term for event in counted)
            )
        won = [event for event in roles if event.role is Role.LEADER]
        assert row.candidates.split() == list(dict.fromkeys(event.server for event in stood))
        assert row.from_ms == stood[0].at_ms
        assert row.votes == max(votes)
        assert not row.split or (len(votes) > 1 and not won and not row.open)
        if won:
            assert (row.winner, row.won_at_ms) == (won[0].server, won[0].at_ms)
            assert row.duration_ms == won[0].at_ms - stood[0].at_ms
        else:
            assert isnan(row.won_at_ms)


def test_every_candidate_is_in_an_election() -> None:
    for seed in SEEDS:
        terms = {
            event.term
            for event in run_of(seed).trace
            if isinstance(event, ev.RoleChanged) and event.role is Role.CANDIDATE
        }
        assert set(run_of(seed).recording.elections["term"]) == terms


# ---- joins


def test_tables_can_be_joined() -> None:
    """Which messages carried what, who led when a command was answered: by columns of the same
    name.
    """
    cluster = Cluster(size=5, seed=3)
    cluster.client("C1").set("x", 1)
    recording = cluster.recording
    answered = recording.operations.merge(recording.log, on=["index", "client", "sequence_num"])
    assert len(answered) >= 3
    assert set(answered["command_x"]) == set(answered["command_y"]) == {"SET x 1"}
    led = answered.merge(recording.elections, on="term")
    assert set(led["winner"]) == {cluster.leader}
    delivered = recording.events[recording.events["kind"] == "MessageDelivered"].merge(
        recording.messages, on="id"
    )
    assert (delivered["at_ms"] == delivered["to_ms"]).all()


def test_changing_a_table_leaves_the_recording_as_it_is() -> None:
    """A notebook cell that converts milliseconds in place may run twice."""
    recording = run_of(0).recording
    table = recording.elections
    before = table["from_ms"].tolist()
    table.loc[:, "from_ms"] /= 1_000
    assert recording.elections["from_ms"].tolist() == before


def test_a_read_has_a_read_index_but_no_entry() -> None:
    cluster = Cluster(size=3, seed=3)
    cluster.client("C1").set("x", 1)
    answer = answer_to(cluster, "GET x")
    read = cluster.recording.operations.iloc[-1]
    assert (read["operation"], read["result"], read["read_index"]) == ("get", 1, answer.index)
    assert cluster.recording.operations["index"].isna().tolist() == [False, True]
    assert format_command(Get("x")) not in set(cluster.recording.log["command"].dropna())


@pytest.mark.parametrize("stale", ["S1", "S2", "S4"])
def test_a_snapshot_removes_no_committed_entry_whatever_other_logs_have(stale: str) -> None:
    logs = dict.fromkeys(["S1", "S2", "S3", "S4", "S5"], "1 3") | {stale: "1 2"}
    cluster = Cluster(5, seed=1, logs=logs, snapshot_every=4)
    cluster.crash(stale)
    cluster.time_out("S5")
    cluster.run_until(lambda cluster: cluster.servers["S3"].commit_index >= 2)
    cluster.restart(stale)
    cluster.partition([stale], ["S3"])
    for value in range(10):
        cluster.client().set("x", value)
    cluster.partition([stale])
    cluster.run_for(2000)
    first = next(event for event in cluster.trace if type(event) is ev.SnapshotInstalled)
    assert (first.server, first.kept) == ("S3", False)
    log = cluster.recording.log
    assert log.loc[log["committed_at_ms"].notna(), "removed_by"].isna().all()
