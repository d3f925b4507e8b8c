"""What the lab shows stays small, however many clients wait for a lost majority."""

import pytest

from raftcore import Cluster
from raftcore.narration import narrate
from raftcore.vocabulary.events import Committed, MessageSent
from widgets.view_data.series import BANDS
from widgets.view_data.window import series_from
from widgets.views.narration.narration import MAX_LENGTH
from widgets.views.space_time.scene import MAX_MESSAGES, scene_of


def without_majority(clients: int) -> Cluster:
    """A cluster whose clients have each just sent a write to a leader without followers."""
    cluster = Cluster(size=3, seed=1, client_sessions=False, client_retry_ms=5_000)
    leader = cluster.run_until_converged()
    cluster.crash(*cluster.followers)
    for number in range(clients):
        cluster.submit(f"SET order:{number} paid", client=f"C{number + 1}", through=leader)
    return cluster


@pytest.fixture(scope="module")
def crowd() -> Cluster:
    cluster = without_majority(MAX_MESSAGES + 100)
    cluster.run_for(1)
    cluster.delay_message(max(cluster.view.messages), by_ms=10)
    return cluster


def test_the_space_time_diagram_limits_the_messages_in_flight(crowd: Cluster) -> None:
    assert len(crowd.view.messages) > MAX_MESSAGES
    scene = scene_of(crowd.trace, crowd.server_ids, crowd.now_ms - 0.5, crowd.now_ms)
    assert len(scene.flights) == MAX_MESSAGES


def test_a_timeline_that_begins_during_the_wait_limits_the_commands(crowd: Cluster) -> None:
    series = series_from(crowd.trace, crowd.now_ms, len(crowd.trace))
    assert len(list(series.operations())) == BANDS


def test_a_commit_that_answers_many_clients_counts_them() -> None:
    cluster = without_majority(60)
    cluster.run_for(100)
    start = len(cluster.trace)
    cluster.restart(*(name for name in cluster.server_ids if not cluster.servers[name].alive))
    cluster.run_for(200)
    events = list(enumerate(cluster.trace))[start:]
    commit = next(event for _, event in events if isinstance(event, Committed) and event.index > 9)
    moment = [(place, event) for place, event in events if event.at_ms == commit.at_ms]
    targets = {event.target for _, event in moment if isinstance(event, MessageSent)}
    sentence = narrate(cluster.trace, moment[-1][0] + 1).text
    assert len(sentence) <= MAX_LENGTH
    assert f"{len(targets.difference(cluster.server_ids))} clients" in sentence
