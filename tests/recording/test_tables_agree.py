"""On harsh runs, each derived cell equals what the views, or the rows that it sums up, say.

The meanings are those of docs/use/reference/tables.md. The views are folded from the events by
other code than the tables.
"""

from functools import cache
from itertools import pairwise
from math import inf

import pytest
from helpers.recorded_runs import HARSH_SEEDS, plain, run_of

from raftcore import Role
from raftcore.recording.table_schemas import TABLES
from raftcore.study.measures import _election_times_ms
from raftcore.trace.fold import apply_event
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.messages import ClientReply
from raftcore.vocabulary.values import decode_value

pytestmark = pytest.mark.parametrize("seed", HARSH_SEEDS)


@cache
def steps(seed: int) -> list[tuple]:
    """Each event, with the views before and after it."""
    trace = run_of(seed).trace
    view = trace.view_after(0)
    triples = []
    for event in trace:
        before, view = view, apply_event(view, event)
        triples.append((event, before, view))
    return triples


def steps_of(seed: int, *kinds: type) -> list[tuple]:
    found = [step for step in steps(seed) if type(step[0]) in kinds]
    assert found
    return found


def rows(seed: int, table: str, columns: str) -> list[tuple]:
    found = plain(getattr(run_of(seed).recording, table)[columns.split()])
    assert found
    return found


def overlap_ms(begin_ms: float, end_ms: float, periods: list[tuple]) -> float:
    ends = [(first, inf if last is None else last) for first, last in periods]
    return sum(max(0.0, min(end_ms, last) - max(begin_ms, first)) for first, last in ends)


def test_each_period_lasts_until_its_end_or_that_of_the_run(seed: int):
    cluster = run_of(seed)
    for name in TABLES:
        table = getattr(cluster.recording, name)
        if "open" in table:
            periods = plain(table[["from_ms", "to_ms", "duration_ms", "open"]])
            for from_ms, to_ms, duration_ms, is_open in periods:
                assert is_open == (to_ms is None), name
                assert duration_ms == (cluster.now_ms if is_open else to_ms) - from_ms >= 0, name


def test_a_server_is_a_member_by_the_latest_leader(seed: int):
    trace = run_of(seed).trace
    for from_ms, name, is_member in rows(seed, "servers", "from_ms server member"):
        if leader := trace.view_at(from_ms).latest_leader:
            assert is_member == (name in leader.configuration.members)


def test_stores_equal_the_views_after_each_rare_event(seed: int):
    cluster = run_of(seed)
    stores = cluster.recording.stores
    for event, _, _ in steps_of(seed, ev.Crashed, ev.Halted, ev.Restarted, ev.SnapshotInstalled):
        held = stores[(stores["from_ms"] <= event.at_ms) & ~(stores["to_ms"] <= event.at_ms)]
        assert set(plain(held[["server", "key", "value"]])) == {
            (server.id, key, decode_value(text))
            for server in cluster.trace.view_at(event.at_ms).servers.values()
            for key, text in server.encoded_store.items()
        }


def test_a_stored_value_names_the_entry_that_wrote_it(seed: int):
    writes = {
        (event.at_ms, event.server, event.index): after.servers[event.server].encoded_store
        for event, _, after in steps_of(seed, ev.Applied)
    }
    loads = {
        (it.at_ms, it.server) for it, _, _ in steps_of(seed, ev.Restarted, ev.SnapshotInstalled)
    }
    for from_ms, name, index, key, value in rows(seed, "stores", "from_ms server index key value"):
        if index is None:
            assert (from_ms, name) in loads
        else:
            assert decode_value(writes[from_ms, name, index][key]) == value


@cache
def first_commits(seed: int) -> dict[int, tuple]:
    """The time and the entry of the first commit of each index."""
    commits = {}
    for event, _, after in steps_of(seed, ev.Committed):
        log = after.servers[event.server].log.uncompacted()
        for index in range(len(commits) + 1, event.index + 1):
            commits[index] = event.at_ms, log[index]
    return commits


def test_an_entry_is_committed_or_overwritten_as_in_the_logs(seed: int):
    commits = first_commits(seed)
    columns = "index term status committed_at_ms commit_latency_ms proposed_at_ms"
    for index, term, status, *times, by_term in rows(
        seed, "entries", f"{columns} overwritten_by_term"
    ):
        at_ms, entry = commits.get(index, (None, None))
        if entry and entry.term == term:
            assert (status, by_term) == ("committed", None)
            assert times == [at_ms, at_ms - entry.at_ms, entry.at_ms]
        else:
            assert status in ("overwritten", "lost") or (status == "pending" and entry is None)
            assert times[:2] == [None, None]
            if status == "overwritten":
                assert by_term == (entry and entry.term)


def test_an_entry_is_pending_only_while_a_log_has_it(seed: int):
    logs = [server.log.uncompacted() for server in run_of(seed).view.servers.values()]
    for index, term, status in rows(seed, "entries", "index term status"):
        is_held = any(index <= log.last_index and log.term_at(index) == term for log in logs)
        if index not in first_commits(seed):
            assert is_held == (status == "pending")


def test_a_failed_entry_ends_with_its_last_copy_or_the_commit_of_its_rival(seed: int):
    def has_copy(view, index: int, term: int) -> bool:
        logs = [server.log.uncompacted() for server in view.servers.values()]
        return any(index <= log.last_index and log.term_at(index) == term for log in logs)

    removals = steps_of(seed, ev.LogTruncated, ev.Restarted, ev.SnapshotInstalled)
    columns = "index term status from_ms to_ms"
    for index, term, status, from_ms, to_ms in rows(seed, "entries", columns):
        if status in ("overwritten", "lost"):
            ends_ms = [
                event.at_ms
                for event, before, after in removals
                if has_copy(before, index, term) and not has_copy(after, index, term)
            ]
            rival_ms, _ = first_commits(seed).get(index, (inf, None))
            assert to_ms == max(from_ms, min([rival_ms, *ends_ms]))


def test_an_entry_names_its_leader_and_what_applying_it_did(seed: int):
    roles = steps_of(seed, ev.RoleChanged)
    leaders = {event.term: event.server for event, _, _ in roles if event.role is Role.LEADER}
    effects = {}
    for event, before, after in steps_of(seed, ev.Applied):
        stores = [view.servers[event.server].encoded_store for view in (before, after)]
        effects.setdefault(event.index, (event.repeated, stores[0] != stores[1]))
    columns = "index term leader status repeated took_effect operation"
    for index, term, leader, status, repeated, took_effect, kind in rows(seed, "entries", columns):
        assert leader == leaders[term]
        is_repeat, has_changed = effects.get(index, (False, False))
        if status != "committed":
            assert not repeated
            assert not took_effect
        else:
            assert repeated == is_repeat
            assert took_effect or not has_changed
            assert not took_effect or (kind in ("set", "append", "cas", "delete") and not repeated)


def test_an_operation_names_its_entry_and_the_server_that_answered(seed: int):
    indexes = {}
    for index, (_, entry) in first_commits(seed).items():
        indexes.setdefault((entry.client_id, entry.sequence_num), index)
    answers = {
        (event.at_ms, event.target): event.source
        for event, _, _ in steps_of(seed, ev.MessageDelivered)
        if isinstance(event.message, ClientReply)
    }
    effective = {
        (client, number)
        for client, number, took_effect in rows(seed, "entries", "client sequence_num took_effect")
        if took_effect
    }
    columns = "client sequence_num index returned_at_ms latency_ms answered_by took_effect"
    for client, number, index, at_ms, latency_ms, name, effect in rows(seed, "operations", columns):
        assert index == indexes.get((client, number))
        assert name == (None if latency_ms is None else answers[at_ms, client])
        assert effect == ((client, number) in effective)


def test_a_read_has_the_index_whose_store_it_saw(seed: int):
    served = {}
    for event, before, _ in steps_of(seed, ev.ReadServed):
        key = event.client, event.sequence_num, event.server
        served.setdefault(key, set()).add(before.servers[event.server].last_applied)
    columns = "client sequence_num answered_by read_index outdated_ms operation outcome"
    for client, number, name, index, outdated_ms, *kind in rows(seed, "operations", columns):
        if kind == [Get.__name__.lower(), "ok"]:
            assert index in served[client, number, name]
            assert outdated_ms == 0  # Its reads are linearizable.
        else:
            assert (index, outdated_ms) == (None, None)


def test_a_latency_is_split_at_the_outages(seed: int):
    outages = rows(seed, "outages", "from_ms to_ms")
    columns = "submitted_at_ms called_at_ms returned_at_ms answer_ms outage_ms queue_ms retry_ms"
    for submitted_ms, called_ms, returned_ms, *parts in rows(seed, "operations", columns):
        if parts[0] is not None:
            _, outage_ms, queue_ms, _ = parts
            assert min(parts) > -1e-9
            assert sum(parts) == pytest.approx(returned_ms - submitted_ms)
            waited_ms = called_ms - submitted_ms - overlap_ms(submitted_ms, called_ms, outages)
            assert queue_ms == pytest.approx(waited_ms, abs=1e-9)
            ended = [(begin, end) for begin, end in outages if end and end <= returned_ms]
            assert overlap_ms(submitted_ms, returned_ms, ended) <= outage_ms + 1e-9
            assert outage_ms <= overlap_ms(submitted_ms, returned_ms, outages) + 1e-9


def test_progress_is_that_of_the_views(seed: int):
    trace = run_of(seed).trace
    columns = "at_ms leader follower term next_index match_index"
    latest = {tuple(row[:3]): row[3:] for row in rows(seed, "progress", columns)}
    for (at_ms, name, follower), values in latest.items():
        leader = trace.view_at(at_ms).servers[name]
        if progress := leader.progress.get(follower):
            assert values == (leader.current_term, progress.next_index, progress.match_index)


def test_leaderships_are_the_periods_in_which_the_views_have_that_leader(seed: int):
    periods = {}
    for event, before, after in steps(seed):
        name = getattr(event, "server", None)
        if name not in before.servers:
            continue
        old, new = before.servers[name], after.servers[name]
        if new.role is Role.LEADER and old.role is not Role.LEADER:
            periods[name, new.current_term] = [event.at_ms, None, "leads", False, None]
        elif old.role is Role.LEADER and new.role is not Role.LEADER:
            ending = {ev.Crashed: "crashed", ev.Halted: "halted"}.get(type(event), "stepped down")
            has_later_term = new.current_term > old.current_term
            periods[name, old.current_term][1:4] = event.at_ms, ending, has_later_term
        elif new.role is Role.LEADER and new.commit_index > old.commit_index:
            periods[name, new.current_term][4] = new.commit_index
    columns = "leader term from_ms to_ms ended_by later_term commit_index"
    assert rows(seed, "leaderships", columns) == [(*key, *span) for key, span in periods.items()]

    end_ms = run_of(seed).now_ms
    for term, from_ms, to_ms, stale_ms in rows(seed, "leaderships", "term from_ms to_ms stale_ms"):
        later_ms = min(
            (span[0] for (_, other), span in periods.items() if other > term), default=inf
        )
        assert stale_ms == overlap_ms(later_ms, end_ms, [(from_ms, to_ms)])


def test_an_election_has_the_most_votes_that_a_view_has_counted(seed: int):
    votes = {}
    for event, _, after in steps_of(seed, ev.RoleChanged, ev.VoteCounted):
        server = after.servers[event.server]
        if server.role is Role.CANDIDATE:
            term = server.current_term
            votes[term] = max(votes.get(term, 0), len(server.votes))
    assert dict(rows(seed, "elections", "term votes")) == votes


def test_an_election_without_a_winner_ends_with_its_candidates_or_a_later_one(seed: int):
    servers = run_of(seed).recording.servers
    candidacies = plain(servers.query("role == 'candidate'")[["term", "from_ms", "to_ms"]])

    def end_of(term: int, from_ms: float, to_ms: float | None) -> float:
        later = [at_ms for other, at_ms, _ in candidacies if other > term and at_ms >= from_ms]
        return min([to_ms or inf, *later])

    for term, to_ms, won_at_ms in rows(seed, "elections", "term to_ms won_at_ms"):
        end_ms = max(end_of(*candidacy) for candidacy in candidacies if candidacy[0] == term)
        assert (to_ms or inf) == (won_at_ms or end_ms)


def test_a_vote_is_split_if_nobody_wins_and_a_rival_has_taken_a_vote(seed: int):
    contested_terms = set()
    for event, _, view in steps_of(seed, ev.VoteDenied):
        voter = view.servers[event.server]
        is_taken = voter.voted_for not in (None, event.candidate)
        if is_taken and voter.current_term == event.term and not event.pre_vote:
            contested_terms.add(event.term)
    for term, winner, is_open, is_split in rows(seed, "elections", "term winner open split"):
        assert is_split == (term in contested_terms and not winner and not is_open)


def test_a_round_of_pre_votes_lasts_while_the_views_count_them(seed: int):
    expected = []
    open_rounds = {}
    for event, before, after in steps(seed):
        name = getattr(event, "server", None)
        if name in open_rounds:
            had_pre_votes = before.servers[name].pre_votes
            pre_votes = after.servers[name].pre_votes
            if had_pre_votes and not (pre_votes and after.servers[name].alive):
                open_rounds.pop(name)["to_ms"] = event.at_ms
            else:
                open_rounds[name]["granted"] = len(pre_votes)
        if type(event) is ev.PreVoteStarted:
            next_term = after.servers[name].current_term + 1
            row = {"server": name, "term": next_term, "from_ms": event.at_ms}
            open_rounds[name] = row | {"to_ms": None, "granted": 0}
            expected.append(open_rounds[name])
    cluster = run_of(seed)
    assert bool(expected) == cluster.config.pre_vote
    table = cluster.recording.pre_votes[["server", "term", "from_ms", "to_ms", "granted"]]
    assert plain(table) == [tuple(row.values()) for row in expected]


def test_a_fault_knows_the_leader_that_it_hit_and_its_longest_gap(seed: int):
    cluster = run_of(seed)
    leaderships = rows(seed, "leaderships", "leader from_ms to_ms")
    commits_ms = [at_ms for at_ms, _ in first_commits(seed).values()]
    columns = "servers from_ms to_ms hit_leader longest_commit_gap_ms"
    for names, from_ms, to_ms, hit_leader, gap_ms in rows(seed, "faults", columns):
        leaders = {name for name, begin, end in leaderships if begin <= from_ms <= (end or inf)}
        assert hit_leader == bool(leaders.intersection((names or "").split()))
        end_ms = cluster.now_ms if to_ms is None else to_ms
        times = [from_ms, *(at_ms for at_ms in commits_ms if from_ms < at_ms < end_ms), end_ms]
        assert gap_ms == max(later - earlier for earlier, later in pairwise(times))


def test_crashes_and_halts_are_the_times_in_which_a_server_is_down(seed: int):
    recording = run_of(seed).recording
    stops = recording.faults.query("kind in ('crash', 'halt')")
    down = recording.servers.query("not alive")
    stopped_ms = stops.groupby("servers")["duration_ms"].sum()
    assert dict(stopped_ms) == pytest.approx(dict(down.groupby("server")["duration_ms"].sum()))


def test_each_moment_of_an_outage_is_counted_once(seed: int):
    run = run_of(seed).recording
    caused_ms = run.outages.groupby("fault")["duration_ms"].sum()
    for fault, outage_ms in rows(seed, "faults", "fault outage_ms"):
        assert outage_ms == pytest.approx(caused_ms.get(fault, 0))
    for (_, to_ms), (from_ms, _) in pairwise(rows(seed, "outages", "from_ms to_ms")):
        assert to_ms <= from_ms
    wins = run.elections.dropna(subset="won_at_ms")
    since_last_win_ms = wins["won_at_ms"].diff().fillna(wins["won_at_ms"])
    assert (_election_times_ms(run) <= since_last_win_ms.clip(lower=wins["duration_ms"])).all()


def test_any_time_without_a_leader_is_an_outage(seed: int):
    outages = rows(seed, "outages", "from_ms to_ms")
    for (event, _, view), (next_event, _, _) in pairwise(steps(seed)):
        if not view.leaders and event.at_ms < next_event.at_ms:
            span_ms = next_event.at_ms - event.at_ms
            assert overlap_ms(event.at_ms, next_event.at_ms, outages) == pytest.approx(span_ms)


def test_an_outage_lies_between_servers_that_lead_and_after_its_fault(seed: int):
    leaderships = rows(seed, "leaderships", "leader from_ms to_ms")
    fault_begins = dict(rows(seed, "faults", "fault from_ms"))

    def leaders_at(at_ms: float) -> set[str]:
        return {name for name, begin, end in leaderships if begin <= at_ms <= (end or inf)}

    columns = "from_ms to_ms leader next_leader fault"
    for from_ms, to_ms, leader, next_leader, fault in rows(seed, "outages", columns):
        assert leader in leaders_at(from_ms) if from_ms else leader is None
        assert next_leader in leaders_at(to_ms) if to_ms else next_leader is None
        assert fault is None or fault_begins[fault] <= (to_ms or inf)


def test_removals_are_what_leaves_the_logs_of_the_views(seed: int):
    expected = []
    committed = {}
    reasons = {ev.LogTruncated: "conflict", ev.Restarted: "crash", ev.SnapshotInstalled: "snapshot"}
    for event, before, after in steps_of(seed, ev.Committed, ev.SnapshotTaken, *reasons):
        if type(event) is ev.Committed:
            committed[event.server] = max(event.index, committed.get(event.server, 0))
        old, new = (view.servers[event.server].log for view in (before, after))
        held = range(old.base_index + 1, old.last_index + 1)
        is_replaced = type(event) is ev.SnapshotInstalled and not event.kept
        gone = [
            index
            for index in held
            if index > new.last_index or (index > new.base_index and new[index] != old[index])
        ]
        compacted = [index for index in held if index <= new.base_index]
        if is_replaced:
            compacted = [index for index in compacted if index <= committed.get(event.server, 0)]
            gone = [index for index in held if index not in compacted]
        term = after.servers[event.server].current_term
        for reason, indexes in ((reasons.get(type(event)), gone), ("compaction", compacted)):
            if indexes:
                removal = reason, indexes[0], indexes[-1], len(indexes), term
                expected.append((event.at_ms, event.server, *removal))
    columns = "at_ms server removed_by first_index last_index entries server_term"
    assert rows(seed, "removals", columns) == expected


def test_a_removed_copy_has_the_time_and_the_reason_of_a_removal(seed: int):
    removals = rows(seed, "removals", "server at_ms removed_by first_index last_index")
    for *removal, index in rows(seed, "log", "server removed_at_ms removed_by index"):
        spans = [range(first, last + 1) for *other, first, last in removals if other == removal]
        assert removal[1:] == [None, None] or any(index in span for span in spans)
