"""Rare events are searched for once, in a run and in its forks."""

from raftcore import Cluster
from raftcore.trace.selection import Selection
from raftcore.vocabulary.events import Crashed, Paused, RoleChanged

TYPES = frozenset({Crashed, RoleChanged})


def test_select_equals_a_filter_in_any_order_of_calls():
    cluster = Cluster(size=3, seed=1)
    cluster.crash(cluster.run_until_elected())
    cluster.run_for(2_000)
    trace = cluster.trace
    for start, end in [(10, 40), (0, 20), (30, 10**6), (50, 5), (0, len(trace))]:
        expected = [event for event in trace[start:end] if type(event) in TYPES]
        assert trace.select(TYPES, start, end) == expected


def test_a_prefix_searches_only_the_events_after_it():
    first, second, other = (Crashed(1.0, name) for name in ("S1", "S2", "S3"))
    selection = Selection(TYPES)
    assert selection.between([first, second], 0, 2) == [first, second]
    unread = Paused(1.0, "S1")
    assert selection.prefix(1).between([unread, other], 0, 2) == [first, other]
    assert selection.between([unread, unread], 0, 2) == [first, second]
