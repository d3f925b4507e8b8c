"""Votes, answers, repairs and snapshots are stops for ‹ and ›, and their sentences are true."""

import re
from collections.abc import Iterator
from functools import cache

import pytest
from helpers.mentions import Mentions
from helpers.recorded_runs import every_run, run_of

from raftcore import FIGURE_2, RECIPES, Cluster, by_hand
from raftcore.narration import narrate
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import FollowerState
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply
from widgets.play.frame import Frame
from widgets.play.notable_events import MOST_PIECES, NotableEvents
from widgets.views.narration.narration import narrated_position


def notable_events_of(trace: Trace) -> NotableEvents:
    notable_events = NotableEvents(trace)
    notable_events.update(len(trace))
    return notable_events


@cache
def stop_times(trace: Trace) -> set[float]:
    return {event.at_ms for event in notable_events_of(trace).all()}


def text_at(trace: Trace, at_ms: float) -> str:
    return narrate(trace, trace.position_at(at_ms)).text


def story(cluster: Cluster, duration_ms: float) -> list[str]:
    """The sentences at which › stops from now on."""
    start_ms = cluster.now_ms
    cluster.run_for(duration_ms)
    times_ms = sorted(at_ms for at_ms in stop_times(cluster.trace) if at_ms > start_ms)
    return [text_at(cluster.trace, at_ms) for at_ms in times_ms]


def steps(trace: Trace, kind: type) -> Iterator[tuple[int, ev.Event]]:
    return ((position, event) for position, event in enumerate(trace) if isinstance(event, kind))


def simultaneous(trace: Trace, at_ms: float) -> list[ev.Event]:
    return list(trace[trace.position_before(at_ms) : trace.position_at(at_ms)])


@every_run
def test_a_vote_is_a_stop_while_its_candidate_campaigns(seed: int):
    trace = run_of(seed).trace
    for position, vote in steps(trace, ev.VoteGranted):
        servers = trace.view_after(position).servers
        candidate = servers[vote.candidate]
        is_new = servers[vote.server].voted_for != vote.candidate
        if is_new and (candidate.status, candidate.current_term) == ("candidate", vote.term):
            assert vote.at_ms in stop_times(trace)


@every_run
def test_each_answer_is_a_stop_and_only_a_read_that_misses_a_write_is_called_stale(seed: int):
    trace = run_of(seed).trace
    for _, answer in steps(trace, ev.Completed):
        assert answer.at_ms in stop_times(trace)
        if isinstance(answer.command, Get) and "is stale" in text_at(trace, answer.at_ms):
            start = trace.view_at(answer.at_ms - answer.latency_ms)
            assert any(server.last_applied > answer.index for server in start.servers.values())


def test_a_read_beside_a_write_is_stale_only_if_it_began_after_the_write():
    cluster = Cluster(size=3, seed=2)
    cluster.run_until_elected()
    follower = next(name for name in cluster.view.servers if name != cluster.leader)
    stale_count = 0
    for value in range(30):
        cluster.submit(f"SET x {value}")
        cluster.run_for(2 * value)
        stores = [server.encoded_store for server in cluster.view.servers.values()]
        is_written = any(store.get("x") == str(value) for store in stores)
        reads = [
            cluster.submit(Get("x", ReadMode.STALE), client=client, through=server)
            for client, server in (("C2", follower), ("C3", cluster.leader))
        ]
        cluster.run_for(200)
        for read in reads:
            assert read.returned_at_ms is not None
            if "is stale" in text_at(cluster.trace, read.returned_at_ms):
                assert is_written
                assert read.result() != value
                stale_count += 1
    assert stale_count


def repeats_a_refusal(trace: Trace, position: int, follower: str) -> bool:
    """Whether another server has refused the same as this follower last did, and before it."""
    refusals = [event for event in trace[:position] if type(event) is ev.AppendRefused]
    if not refusals:  # Without delays, the first one comes at the instant of the election.
        return False
    *earlier, latest = refusals
    while latest.server != follower and earlier:
        latest = earlier.pop()
    return any(
        other.server != follower
        and (other.term, other.prev_log_index) == (latest.term, latest.prev_log_index)
        for other in earlier
    )


@every_run
def test_each_new_retreat_and_each_switch_to_a_snapshot_is_a_stop(seed: int):
    trace = run_of(seed).trace
    for position, change in steps(trace, ev.ProgressChanged):
        if change.state is FollowerState.REPLICATE:
            continue
        events = simultaneous(trace, change.at_ms)
        text = text_at(trace, change.at_ms)
        if change.state is FollowerState.SNAPSHOT:
            assert change.at_ms in stop_times(trace)
            if match := re.match(rf"{change.follower} needs entry (\d+)", text):
                log = trace.view_after(position).servers[change.server].log
                assert change.next_index == int(match[1]) <= log.base_index
        refusals = [
            event.message
            for event in events
            if isinstance(event, ev.MessageDelivered)
            and (event.source, event.target) == (change.follower, change.server)
            and isinstance(event.message, AppendEntriesReply)
            and not event.message.success
        ]
        if refusals and not repeats_a_refusal(trace, position, change.follower):
            assert change.at_ms in stop_times(trace)
        if match := re.match(rf"{change.follower}'s refusal .* prevLogIndex (\d+)", text):
            # A refusal may have waited for the end of a pause or a sync.
            assert refusals or any(isinstance(event, ev.Synced | ev.Resumed) for event in events)
            assert int(match[1]) in {
                event.message.prev_log_index
                for event in events
                if isinstance(event, ev.MessageSent)
                and event.target == change.follower
                and isinstance(event.message, AppendEntries)
            }


@pytest.mark.parametrize("size", [3, 4, 5, 7])
def test_the_steps_show_each_vote_that_elects_a_leader(size: int):
    cluster = Cluster(size=size, seed=size, config=FIGURE_2)
    cluster.time_out("S1")
    *vote_texts, win = story(cluster, 100)
    voters = set(re.findall(r"S\d", win)) - {"S1"}
    assert len(voters) == size // 2
    assert voters <= {text.split()[0] for text in vote_texts}
    assert vote_texts == [Mentions(f"votes for S1 … 1 of {size} before")] * len(vote_texts)


def test_a_contested_election_shows_its_votes_and_each_kind_of_refusal_once():
    cluster = Cluster(seed=5, config=FIGURE_2)
    cluster.set_timers({"S4": 20, "S2": 24, "S5": 27})
    cluster.run_for(28)
    assert story(cluster, 30) == [
        Mentions("S1 votes for S4"),
        Mentions("S3 votes for S4 … 1 of 5 before"),
        Mentions("refuses … voted for itself"),
        Mentions("refuses … voted for S4"),
        Mentions("S4 leads"),
    ]


@pytest.mark.parametrize(
    "log, hint, prev_log_index",
    [
        ("1", "ends at entry 1", 1),
        ("1 1 2 2 2", "term 2 … index 3", 2),
        ("1 1 1 1", "term 1 … entry 2", 2),
    ],
)
def test_a_repair_says_how_the_leader_knew_where_to_go(log: str, hint: str, prev_log_index: int):
    cluster = by_hand({"S1": "1 1 4 4", "S2": log, "S3": "1 1 4 4"}, no_op=False)
    cluster.time_out("S1")
    assert Mentions(f"S2 … {hint} … prevLogIndex {prev_log_index}") in story(cluster, 200)


def test_a_snapshot_is_told_from_the_missing_entry_to_its_installation():
    cluster = RECIPES["Snapshot for a follower"].cluster()
    *_, switch, piece, next_piece, installation = story(cluster, 300)
    size_bytes = cluster.config.snapshot_chunk_bytes
    assert switch == Mentions("S3 … entry 2 … gone … snapshot … pieces")
    assert piece == Mentions(f"first piece … S3 … {size_bytes} bytes")
    assert next_piece == Mentions(f"S3 … {size_bytes} bytes")
    assert installation == Mentions("S3 installs")


@pytest.mark.parametrize("size_bytes", [2, 16, 32])
def test_each_of_the_first_pieces_is_on_its_way_at_one_stop(size_bytes: int):
    cluster = Cluster(size=3, seed=1, snapshot_every=3, snapshot_chunk_bytes=size_bytes)
    cluster.crash("S3")
    for number in range(6):
        cluster.client("C1").set(f"x{number}", number)
    cluster.restart("S3")
    cluster.run_until_converged()
    pieces = [
        event
        for _, event in steps(cluster.trace, ev.MessageSent)
        if isinstance(event.message, InstallSnapshot)
        and event.message.offset
        and event.message.data
    ]
    offsets = sorted({event.message.offset for event in pieces})
    shown = [event.message.offset for event in pieces if event.at_ms in stop_times(cluster.trace)]
    assert shown == offsets[: MOST_PIECES - 1] != []


@pytest.mark.parametrize("seed", range(6))
def test_a_request_after_a_redirection_and_a_lost_answer_are_stops(seed: int):
    cluster = Cluster(seed=seed, config=FIGURE_2)
    leader = cluster.run_until_elected()
    cluster.run_for(50)
    cluster.set_link(leader, "C1", up=False)
    cluster.submit("SET x 1", client="C1", through=cluster.followers[0])
    sentences = story(cluster, 200)
    assert Mentions(f"C1 … {leader} leads") in sentences
    assert Mentions(f"{leader} … to C1 is lost") in sentences


def playing_positions(cluster: Cluster) -> set[int]:
    """The positions that are narrated while the run plays."""
    trace = cluster.trace
    notable_events = notable_events_of(trace)
    frames = (
        Frame(
            view=trace.view_at(at_ms + 1e-6),
            trace=trace,
            position=trace.position_at(at_ms),
            notable_events=notable_events,
        )
        for at_ms in stop_times(trace)
    )
    return set(map(narrated_position, frames))


def test_a_stale_answer_from_a_lease_is_told_even_while_playing():
    cluster = RECIPES["Stale lease read"].cluster()
    texts = story(cluster, 200)
    assert Mentions("S1 answers … lease") in texts
    assert texts[-1] == Mentions("C1 … x is 1 … stale … 2")
    assert narrate(cluster.trace, max(playing_positions(cluster))).text == texts[-1]


def test_an_answer_is_told_although_the_next_request_follows_at_once():
    cluster = Cluster(seed=2)
    cluster.submit("SET x 1")
    cluster.submit("SET x 2")
    assert Mentions("C1 is told … SET x 1 … C1 asks … SET x 2") in story(cluster, 1_000)


def test_votes_and_ordinary_answers_do_not_replace_the_sentence_while_playing():
    cluster = Cluster(seed=2)
    cluster.run_until_elected()
    for command in ("SET x 1", "GET x", "SET x 2", "GET x"):
        cluster.submit(command)
        cluster.run_for(400)
    trace = cluster.trace
    answers = [event for _, event in steps(trace, ev.Completed)]
    votes = [event for _, event in steps(trace, ev.VoteGranted) if event.server != event.candidate]
    assert [text_at(trace, answer.at_ms) for answer in answers] == [Mentions("C1 is told")] * 4
    assert not any("stale" in text_at(trace, answer.at_ms) for answer in answers)
    positions = {trace.position_at(event.at_ms) for event in [*answers, *votes]}
    assert not positions & playing_positions(cluster)
