"""A leader's progress of one follower (Figure 2: nextIndex and matchIndex)."""

from collections import deque

from raftcore.consensus.extensions.snapshots import (
    needed_after,
    needed_by_followers,
    switch_to_snapshot,
)
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import PROBE, REPLICATE, SNAPSHOT
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import HardState, Snapshot

SNAPSHOT_OF_5 = Snapshot(5, 1, Configuration(("S1", "S2")), b"data")


def test_forget_match_resets_match_index_and_catching_up() -> None:
    progress = Progress(next_index=9, match_index=8, catching_up=True)
    assert needed_after(progress) == 8

    progress.forget_match()
    assert (progress.match_index, needed_after(progress)) == (0, None)


def test_switch_to_snapshot_starts_at_offset_0_and_clears_in_flight() -> None:
    progress = Progress(next_index=9, state=REPLICATE, in_flight=deque([8]), offset=3)
    switch_to_snapshot(progress, SNAPSHOT_OF_5, 0.0)

    assert (progress.state, progress.snapshot, progress.offset, list(progress.in_flight)) == (
        SNAPSHOT,
        SNAPSHOT_OF_5,
        0,
        [],
    )
    assert needed_after(progress) == 5


def test_reply_from_before_the_snapshot_does_not_end_it() -> None:
    progress = Progress(next_index=9)
    switch_to_snapshot(progress, SNAPSHOT_OF_5, 0.0)

    assert progress.update_match(4, known_round=2)
    assert (progress.state, progress.match_index) == (SNAPSHOT, 4)
    assert progress.update_match(5, known_round=3)
    assert (progress.state, progress.snapshot, progress.catching_up) == (REPLICATE, None, True)


def test_follower_without_snapshot_is_not_catching_up() -> None:
    progress = Progress(next_index=9)
    assert progress.update_match(8, known_round=1)
    assert (progress.state, progress.catching_up, needed_after(progress)) == (
        REPLICATE,
        False,
        None,
    )


def test_probed_follower_replicates_though_its_match_is_known() -> None:
    progress = Progress(next_index=9, match_index=8, state=PROBE)
    assert progress.update_match(8, known_round=1)
    assert progress.state is REPLICATE


def test_smaller_offset_counts_only_in_a_reply_to_a_later_round() -> None:
    """The follower has crashed and lost the data."""
    progress = Progress(next_index=9, state=SNAPSHOT, snapshot=SNAPSHOT_OF_5)
    assert progress.update_offset(4, answered_round=1, known_round=3)
    assert not progress.update_offset(0, answered_round=3, known_round=5)
    assert progress.update_offset(0, answered_round=4, known_round=5)
    assert (progress.offset, progress.offset_round) == (0, 5)


def test_reply_without_news_changes_nothing() -> None:
    progress = Progress(
        next_index=9, match_index=8, match_round=3, state=REPLICATE, in_flight=deque([9])
    )
    assert not progress.update_match(8, known_round=7)
    assert (
        progress.match_index,
        progress.match_round,
        progress.next_index,
        list(progress.in_flight),
    ) == (8, 3, 9, [9])


def test_update_match_clears_in_flight_up_to_match_index_and_records_the_round() -> None:
    progress = Progress(next_index=12, match_index=8, state=REPLICATE, in_flight=deque([9, 10, 11]))
    assert progress.update_match(10, known_round=7)
    assert (
        progress.match_index,
        progress.match_round,
        progress.next_index,
        list(progress.in_flight),
    ) == (10, 7, 12, [11])


def test_probe_from_clears_snapshot_and_in_flight() -> None:
    progress = Progress(next_index=9, state=SNAPSHOT, snapshot=SNAPSHOT_OF_5, in_flight=deque([9]))
    progress.probe_from(3)
    assert (progress.state, progress.next_index, progress.snapshot, list(progress.in_flight)) == (
        PROBE,
        3,
        None,
        [],
    )


def test_entries_needed_after_a_snapshot_are_kept_for_every_follower() -> None:
    me = NodeState(
        "S1",
        Configuration(("S1", "S2", "S3", "S4")),
        Config(),
        lambda: 0.5,
        HardState(1),
        SNAPSHOT_OF_5,
        [Entry(1)] * 4,
    )
    me.progress = {
        "S2": Progress(10, match_index=9),
        "S3": Progress(8, match_index=5, catching_up=True),
        "S4": Progress(8, match_index=7, catching_up=True),
    }
    assert needed_by_followers(me, 9) == [5, 7]
