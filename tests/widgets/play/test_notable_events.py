"""The notable events of a run, and stepping through them."""

from itertools import pairwise

import pytest
from helpers.playheads import recorded

from raftcore import FIGURE_2, PRODUCTION, Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.staging import NO_TIMEOUTS, with_logs
from raftcore.trace.run import Run
from raftcore.vocabulary.events import AppendRefused
from widgets.play.branch import Branch
from widgets.play.notable_events import NotableEvent, NotableEvents
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.play.playhead import Playhead


def all_of(run: Run) -> list[NotableEvent]:
    """By stepping from the beginning of the run to its end."""
    found, notable = [], Branch(1, run).notable_events
    event = notable.after(0)
    while event is not None:
        found.append(event)
        event = notable.after(event.position + 1)
    return found


def kinds(run: Run) -> list[str]:
    return [event.kind for event in all_of(run)]


def with_leader(size: int = 3) -> Cluster:
    cluster = Cluster(size=size, seed=2)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    return cluster


ELECTED = ["election", "vote", "vote", "election"]
"""One of three servers has become a candidate, both others have voted, and it leads."""

WRITTEN = ["copy", *["progress"] * 4, "commit", "answer", "apply"]
"""The leader stores the entry and sends it, a follower stores it, and that confirmation arrives."""


def test_an_election_the_steps_of_a_write_and_a_crash_are_notable():
    cluster = with_leader()
    assert kinds(cluster) == ELECTED
    cluster.submit("SET x 1")
    cluster.run_for(300)
    # neither that of the no-op nor that of the session
    assert kinds(cluster) == [*ELECTED, "request", *WRITTEN]
    cluster.crash(cluster.leader)
    assert kinds(cluster) == [*ELECTED, "request", *WRITTEN, "fault"]


def test_a_follower_that_tells_a_client_who_leads_is_notable():
    cluster = with_leader()
    cluster.run_for(50)
    cluster.submit(
        "SET x 1", through=next(name for name in cluster.server_ids if name != cluster.leader)
    )
    cluster.run_for(300)
    assert kinds(cluster) == [*ELECTED, "request", "refusal", "progress", *WRITTEN]


def test_the_restart_of_a_leader_that_crashed_ends_no_leadership():
    cluster = with_leader()
    leader = cluster.leader
    cluster.crash(leader)
    cluster.run_for(600)
    cluster.restart(leader)
    cluster.run_for(100)
    assert cluster.view.servers[leader].current_term == 2
    # the commit is that of the first no-op
    assert kinds(cluster) == [
        *ELECTED,
        "fault",
        "election",
        "vote",
        "election",
        "commit",
        "action",
        "catch-up",
        "catch-up",
    ]


@pytest.mark.parametrize("config", [FIGURE_2, PRODUCTION], ids=["figure 2", "production"])
@pytest.mark.parametrize("fault, missed", [("crash", 0), ("crash", 3), ("isolate", 1)])
@pytest.mark.parametrize("seed", [1, 2, 8])
def test_a_step_stops_where_a_follower_catches_up(config, fault: str, missed: int, seed: int):
    cluster = Cluster(seed=seed, config=config)
    client = cluster.client("C1")
    client.set("x", 1)
    cluster.run_for(100)
    follower = max(set(cluster.server_ids) - {cluster.leader})
    getattr(cluster, fault)(follower)
    for value in range(missed):
        client.set("x", value)
    committed = cluster.servers[cluster.leader].commit_index
    if fault == "crash":
        cluster.restart(follower)
    else:
        cluster.heal()

    head = Playhead(cluster)
    while head.view.servers[follower].commit_index < committed:
        head.next_notable()
    just_before = cluster.trace.view_after(cluster.trace.position_before(head.shown_ms))
    assert just_before.servers[follower].commit_index < committed


def test_a_refusal_that_is_repeated_is_notable_once():
    cluster = with_leader()
    cluster.set_link(cluster.leader, "S3", delay_ms=(1, 90), reordering=0.9)
    for value in range(9):
        cluster.submit(f"SET x {value}", client=f"C{value + 1}")
    cluster.run_for(1_000)
    refused = [event.prev_log_index for event in cluster.trace if isinstance(event, AppendRefused)]
    assert len(refused) > len(dict.fromkeys(refused))
    assert kinds(cluster).count("refusal") == sum(
        one != other for one, other in pairwise([0, *refused])
    )


def test_a_leader_that_steps_down_is_notable():
    cluster = Cluster(size=3, seed=2, config=PRODUCTION)
    cluster.run_until_elected()
    cluster.isolate(cluster.leader)
    cluster.run_for(1_000)
    assert kinds(cluster).count("election") == 5  # two were won, and one leadership was lost


@pytest.mark.parametrize("shown", [lambda cluster: cluster, recorded], ids=["cluster", "recording"])
def test_a_violation_is_notable_at_its_time(shown):
    cluster = PLANTED_BUGS["9"].reproduce()
    first = {violation.property: violation.at_ms for violation in reversed(cluster.violations)}
    seen = [event.at_ms for event in all_of(shown(cluster)) if event.kind == "violation"]
    assert seen
    assert set(seen) == set(first.values())


def test_a_recording_has_no_notable_events_after_its_end():
    cluster = Cluster(size=3, seed=2)
    run = recorded(cluster)
    cluster.run_for(1_000)
    assert kinds(run) == []


def test_a_selection_is_even_and_bounded():
    cluster = Cluster(size=3, seed=2)
    for _ in range(50):
        cluster.crash("S1")
        cluster.run_for(1)
        cluster.restart("S1")
    notable = Branch(1, cluster).notable_events
    assert len(notable.between(0, 60, "fault", 1_000)) == 50
    kept = notable.between(0, 60, "fault", 10)
    assert [event.at_ms for event in kept] == [0, 15, 16, 31, 32, 47, 48, 49]
    assert [event.at_ms for event in notable.between(5, 7, "fault", 10)] == [5, 6]


def test_steps_go_through_the_notable_events_in_both_directions():
    cluster = with_leader()
    cluster.submit("SET x 1")
    cluster.run_for(200)
    cluster.run_for(500)
    *_, answer, applied = all_of(cluster)
    head = Playhead(cluster)
    moments = []
    for step in (head.previous_notable, head.previous_notable, head.next_notable):
        step()
        moments.append(head.shown_ms)
    assert moments == [applied.at_ms, answer.at_ms, applied.at_ms]
    for _ in all_of(cluster):
        head.previous_notable()
    assert head.shown_ms == 0.0


def test_the_next_step_lets_a_cluster_continue_until_something_notable_happens():
    cluster = Cluster(size=3, seed=2)
    head = Playhead(cluster)
    for place in range(len(ELECTED)):
        head.next_notable()
        assert head.shown_ms == cluster.now_ms == all_of(cluster)[place].at_ms
    assert cluster.view.leaders
    elected_ms = cluster.now_ms
    assert not head.next_notable()
    assert cluster.now_ms == elected_ms + 1_000


def test_a_step_too_many_is_no_error_and_does_not_jump_to_a_distant_timer():
    cluster = with_logs(1, {"S1": "1", "S2": "1", "S3": "1"}, NO_TIMEOUTS)
    player = Player(cluster)
    handle_command(player, {"type": "NextNotable"})
    assert cluster.now_ms < 2_000
    assert not player.notice
    assert player.confirmation
    player.close()


def test_a_recording_ends():
    head = Playhead(recorded(with_leader()))
    for _ in ELECTED:
        head.next_notable()
    assert not head.next_notable()


def test_each_event_is_read_once_and_look_ups_read_none():
    cluster = with_leader()
    reads: list[int] = []

    class CountingTrace:
        view_after = cluster.trace.view_after

        def __getitem__(self, place: slice) -> object:
            events = cluster.trace[place]
            reads.append(len(events))
            return events

    notable = NotableEvents(CountingTrace())  # type: ignore[arg-type]
    for _ in range(3):
        notable.update(len(cluster.trace))
        notable.before(len(cluster.trace))
        notable.after(0)
    assert reads == [len(cluster.trace)]
