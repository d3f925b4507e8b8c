"""Actions on single messages: dropped, duplicated, held, released and delayed."""

from collections.abc import Callable
from typing import Any

import pytest

from raftcore import Cluster, Config, Scenario
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConfigError, ControlError
from raftcore.recording import Recording
from raftcore.vocabulary.events import Event, MessageDelivered, MessageDropped, MessageSent
from raftcore.vocabulary.messages import AppendEntries
from raftcore.vocabulary.reasons import Reason


def with_entries_in_flight() -> tuple[Cluster, int]:
    """A cluster whose leader S1 has just sent a command to both followers, and the id of the
    message to S2.
    """
    cluster = Cluster(
        3,
        seed=1,
        config=Config(election_timeout_ms=(1_000, 2_000), check_quorum=True),
        checks="full",
    )
    cluster.time_out("S1")
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.client("C1").set("x", 1)
    cluster.run_for(200)
    cluster.submit("SET x 2")
    run_until_view(cluster, lambda view: entries_to(view, "S2"))
    return cluster, entries_to(cluster.view, "S2")[0]


def entries_to(view: Any, target: str) -> list[int]:
    return [
        message.id
        for message in view.messages.values()
        if message.target == target
        and isinstance(message.message, AppendEntries)
        and message.message.entries
    ]


def ends_of(cluster: Cluster, message: int) -> list[Event]:
    return [
        event
        for event in cluster.trace
        if isinstance(event, MessageDelivered | MessageDropped) and event.id == message
    ]


def test_a_dropped_message_is_lost_now() -> None:
    cluster, message = with_entries_in_flight()
    cluster.drop_message(message)
    (end,) = ends_of(cluster, message)
    assert isinstance(end, MessageDropped)
    assert (end.at_ms, end.reason) == (cluster.now_ms, Reason.LOST)
    cluster.run_for(1_000)
    assert len(ends_of(cluster, message)) == 1


def test_a_held_message_waits_until_it_is_released() -> None:
    cluster, message = with_entries_in_flight()
    cluster.hold_message(message)
    since_ms = cluster.now_ms
    cluster.run_for(5_000)
    assert dict(cluster.view.held_ms) == {message: since_ms}
    assert message in cluster.view.messages
    cluster.release_message(message)
    (end,) = ends_of(cluster, message)
    assert isinstance(end, MessageDelivered)
    assert end.at_ms == cluster.now_ms
    assert not cluster.view.held_ms
    assert message not in cluster.view.messages


def test_messages_are_released_in_any_order() -> None:
    cluster, first = with_entries_in_flight()
    cluster.hold_message(first)
    cluster.submit("SET y 1", client="C2")
    run_until_view(cluster, lambda view: len(entries_to(view, "S2")) > 1)
    later = max(entries_to(cluster.view, "S2"))
    cluster.release_message(later)  # which nobody held
    cluster.release_message(first)
    assert [
        end.id
        for end in cluster.trace
        if isinstance(end, MessageDelivered) and end.id in (first, later)
    ] == [later, first]
    assert cluster.violations == ()


def test_a_released_message_meets_the_server_and_the_link_as_they_are_then(
    subtests: pytest.Subtests,
) -> None:
    for break_it, reason in (
        (lambda cluster: cluster.crash("S2"), Reason.SERVER_DOWN),
        (lambda cluster: cluster.cut("S1", "S2"), Reason.LINK_CUT),
    ):
        with subtests.test(reason=reason):
            cluster, message = with_entries_in_flight()
            cluster.hold_message(message)
            break_it(cluster)
            cluster.run_for(100)
            assert message in cluster.view.held_ms
            cluster.release_message(message)
            (end,) = ends_of(cluster, message)
            assert isinstance(end, MessageDropped)
            assert end.reason is reason


def test_neither_a_restart_nor_a_heal_releases_a_message() -> None:
    cluster, message = with_entries_in_flight()
    cluster.hold_message(message)
    cluster.crash("S2")
    cluster.isolate("S2")
    cluster.restart("S2")
    cluster.heal()
    cluster.run_for(1_000)
    assert message in cluster.view.held_ms
    cluster.drop_message(message)
    assert not cluster.view.held_ms


def test_a_delayed_message_arrives_later_by_that_time() -> None:
    cluster, message = with_entries_in_flight()
    due_ms = cluster.view.messages[message].deliver_at_ms
    cluster.delay_message(message, 500)
    assert cluster.view.messages[message].deliver_at_ms == due_ms + 500
    cluster.run_for(600)
    (end,) = ends_of(cluster, message)
    assert end.at_ms == due_ms + 500


def test_a_copy_takes_as_long_as_its_original() -> None:
    cluster, message = with_entries_in_flight()
    original = cluster.view.messages[message]
    cluster.hold_message(message)
    cluster.run_for(1_000)
    cluster.duplicate_message(message)
    copy = cluster.trace[-1]
    assert isinstance(copy, MessageSent)
    assert (copy.copy_of, copy.message, copy.at_ms) == (message, original.message, cluster.now_ms)
    cluster.run_for(100)
    (end,) = ends_of(cluster, copy.id)
    assert isinstance(end, MessageDelivered)
    assert end.at_ms - copy.at_ms == pytest.approx(original.deliver_at_ms - original.at_ms)
    assert message in cluster.view.held_ms


def test_a_copy_of_an_old_reply_violates_nothing() -> None:
    """Invariants concern what a server sends; by the time of the copy, it may have removed the
    entries that it acknowledged.
    """
    cluster, _ = with_entries_in_flight()
    cluster.partition({"S1", "S2"}, {"S3"})
    run_until_view(
        cluster,
        lambda view: any(
            message.source == "S2" and message.target == "S1" for message in view.messages.values()
        ),
    )
    reply = next(
        message.id
        for message in cluster.view.messages.values()
        if (message.source, message.target) == ("S2", "S1")
    )
    cluster.hold_message(reply)
    cluster.crash("S2")
    cluster.duplicate_message(reply)
    cluster.run_for(2_000)
    cluster.heal()
    cluster.restart("S2")
    cluster.release_message(reply)
    cluster.run_for(2_000)
    assert cluster.violations == ()


REFUSED: dict[str, tuple[Callable[[Cluster, int], object], str]] = {
    "held twice": (
        lambda cluster, held: cluster.hold_message(held),
        "already held",
    ),
    "delayed while held": (
        lambda cluster, held: cluster.delay_message(held, 5),
        "already held",
    ),
    "delivered": (
        lambda cluster, _: cluster.drop_message(1),
        r"message 1 from S1 to S\d .*delivered at \d+ ms.*view.messages",
    ),
    "from the future": (
        lambda cluster, _: cluster.release_message(10**6),
        "there is no message 1000000 yet",
    ),
}


@pytest.mark.parametrize("name", REFUSED)
def test_an_action_on_a_message_that_can_not_be_is_refused(name: str) -> None:
    act, said = REFUSED[name]
    cluster, message = with_entries_in_flight()
    cluster.hold_message(message)
    before = cluster.scenario, len(cluster.trace)
    with pytest.raises(ControlError, match=said):
        act(cluster, message)
    assert (cluster.scenario, len(cluster.trace)) == before


def test_a_dropped_message_is_named_with_the_reason() -> None:
    cluster, message = with_entries_in_flight()
    cluster.drop_message(message)
    with pytest.raises(
        ControlError, match=rf"message {message} from S1 to S2 .*\(lost\) at \d+ ms"
    ):
        cluster.hold_message(message)


@pytest.mark.parametrize("by_ms", [-1, float("nan"), "5", None])
def test_an_impossible_delay_is_refused(by_ms: Any) -> None:
    cluster, message = with_entries_in_flight()
    with pytest.raises(ConfigError, match="can't delay a message by"):
        cluster.delay_message(message, by_ms)


def run_with_all_actions() -> Cluster:
    cluster, message = with_entries_in_flight()
    cluster.set_link("S1", "S3", loss=0.4, duplication=0.4)
    cluster.hold_message(message)
    for act in (
        cluster.duplicate_message,
        cluster.drop_message,
        lambda message_id: cluster.delay_message(message_id, 40),
    ):
        run_until_view(cluster, lambda view: len(view.messages) > len(view.held_ms))
        act(max(set(cluster.view.messages) - set(cluster.view.held_ms)))
        cluster.run_for(33)
    cluster.release_message(message)
    cluster.run_for(500)
    return cluster


def test_scenario_recording_and_fork_repeat_the_run(tmp_path: Any) -> None:
    cluster = run_with_all_actions()
    again = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    again.run_to(cluster.now_ms)
    cluster.recording.save(tmp_path / "run.parquet")
    for other in (again, cluster.fork(), Recording.load(tmp_path / "run.parquet")):
        assert other.trace.to_bytes() == cluster.trace.to_bytes()


def test_a_run_without_a_trace_has_the_same_raft_state() -> None:
    cluster = run_with_all_actions()
    untraced = Cluster.from_scenario(cluster.scenario, trace=False)
    untraced.run_to(cluster.now_ms)
    for name in cluster.server_ids:
        one, other = (run._world.servers[name].node.state for run in (cluster, untraced))
        assert (one.current_term, one.role, one.commit_index) == (
            other.current_term,
            other.role,
            other.commit_index,
        )
        assert one.log.entries == other.log.entries


def test_a_cluster_without_a_trace_says_that_its_messages_have_no_ids() -> None:
    with pytest.raises(ControlError, match=r"no ids.*trace=False"):
        Cluster(3, trace=False).hold_message(1)
