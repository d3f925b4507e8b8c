"""The overview of a whole run: terms, leaders and faults."""

from raftcore import Cluster
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.events import Crashed, Event, RoleChanged
from widgets.views.playback.overview import MAX_TERMS, Overview
from widgets.views.playback.playback_bar import term_state

LEADER, FOLLOWER, CANDIDATE = Role.LEADER, Role.FOLLOWER, Role.CANDIDATE


def overview_of(*events: Event) -> Overview:
    overview = Overview()
    overview.follow(Trace(["S1", "S2", "S3"], events), events[-1].at_ms)
    return overview


def test_a_term_begins_with_its_first_server_and_is_led_until_the_leader_stops():
    overview = overview_of(
        RoleChanged(100.0, "S1", CANDIDATE, 1),
        RoleChanged(105.0, "S2", FOLLOWER, 1),
        RoleChanged(110.0, "S1", LEADER, 1),
        RoleChanged(500.0, "S2", CANDIDATE, 2),
        RoleChanged(510.0, "S2", LEADER, 2),
        RoleChanged(600.0, "S1", FOLLOWER, 2),
        Crashed(700.0, "S2"),
    )
    assert list(map(term_state, overview.terms)) == [
        (0.0, 0, "", None, None),
        (100.0, 1, "S1", 110.0, 600.0),
        (500.0, 2, "S2", 510.0, 700.0),
    ]


def test_each_event_is_read_once(monkeypatch):
    cluster, overview, read = Cluster(size=3, seed=1), Overview(), []
    cluster.run_for(1_500)
    select = Trace.select

    def counted(trace, types, start, end):
        read.append(end - start)
        return select(trace, types, start, end)

    monkeypatch.setattr(Trace, "select", counted)
    for at_ms in (500, 1_000, 1_500):
        overview.follow(cluster.trace, at_ms)
    assert sum(read) == len(cluster.trace)


def test_what_is_kept_has_a_bound_and_the_longest_terms_stay():
    events: list[Event] = []
    for number in range(10 * MAX_TERMS):
        at_ms = 10.0 * number + 5_000 * (number > 700)  # term 700 lasts longest
        events += [
            RoleChanged(at_ms, "S1", CANDIDATE, number),
            RoleChanged(at_ms + 1, "S1", LEADER, number),
        ]
    overview = overview_of(*events)
    terms = [span.term for span in overview.terms]
    assert MAX_TERMS / 2 <= len(terms) <= MAX_TERMS
    assert 700 in terms
    assert terms == sorted(terms)
    assert terms[-1] == 10 * MAX_TERMS - 1
