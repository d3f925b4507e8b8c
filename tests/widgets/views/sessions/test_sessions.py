"""Sessions, reads and the lease."""

import re

from helpers.mentions import Mentions
from helpers.view_builders import cluster_view, server

from raftcore import PRODUCTION, RECIPES, Cluster
from raftcore._support.persistent_map import Map
from raftcore.trace.view import ServerView, SessionView
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.events import ReadServed, ReadStarted
from raftcore.vocabulary.membership import Configuration
from widgets.play.frame import Frame
from widgets.views.sessions.sessions import MAX_ROWS, Sessions

SESSION = SessionView("C1", 4, 900.0)


def leading(**more: object):
    return server("S1", 2, Role.LEADER, leader="S1", **more)


def drawn(*servers, **more: object) -> dict:
    return Sessions().view_state(Frame(view=cluster_view(*servers), **more))


def test_a_session_has_its_client_number_sequence_and_remaining_time():
    down = server("S3", 2, alive=False)
    [row] = drawn(leading(sessions=Map({3: SESSION})), server("S2", 2), down)["sessions"]
    assert (row["client"], row["number"], row["sequence_num"], row["left_ms"]) == (
        "C1",
        3,
        4,
        59_900.0,
    )
    assert row["differing"] == ["S2"]


def test_the_latest_sessions_are_shown_and_the_others_counted():
    many = Map({number: SessionView(f"C{number}", 1, float(number)) for number in range(1, 21)})
    picture = drawn(leading(sessions=many))
    assert [row["number"] for row in picture["sessions"]] == list(range(20, 20 - MAX_ROWS, -1))
    assert picture["more"] == 20 - MAX_ROWS


def test_reads_say_what_they_wait_for_or_why_they_were_answered():
    waiting = Map({("C1", 5): ReadStarted(990.0, "S1", "C1", 5, 7, 12)})
    served = ReadServed(995.0, "S1", "C2", 1, ReadMode.LEASE, 7)
    first, second = drawn(leading(reads=waiting, last_applied=6), events=(served,))["reads"]
    assert first == Mentions("C1's read (command 5) waits … only voter … S1 … index 7 (now 6)")
    assert second == Mentions("C2's read (command 1) … lease … by S1 … index 7 … thesis 6.4.1")


def test_a_pending_read_counts_the_answers_to_its_heartbeat():
    cluster = Cluster(size=5, seed=7)
    cluster.run_for(1_000)
    cluster.submit("GET x", client="C1", through=cluster.leader)
    counted = []
    while not cluster.view.completed:
        cluster.step()
        said = [
            line
            for line in Sessions().view_state(Frame(view=cluster.view))["reads"]
            if "waits" in line
        ]
        counted += [int(re.search(r"(\d) of 5 servers", line)[1]) for line in said]
    assert sorted(set(counted)) == [1, 2]  # with the third answer it has a majority and is served
    assert counted == sorted(counted)
    assert cluster.view.servers[cluster.leader].answered == Map()


def test_a_pending_read_counts_both_groups_of_a_joint_configuration():
    waiting = Map({("C1", 5): ReadStarted(990.0, "S1", "C1", 5, 7, 12)})
    joint = Configuration(("S1", "S2", "S3"), next_voters=("S3", "S4"))
    leader = leading(
        reads=waiting, answered=Map({"S2": 11, "S3": 12, "S4": 13}), configuration=joint
    )
    [line] = drawn(leader)["reads"]
    assert "2 of 3 and 2 of 2 servers" in line


def leases_of(one: ServerView) -> list[dict]:
    return Sessions().view_state(Frame(view=cluster_view(one, config=PRODUCTION)))["leases"]


def test_the_lease_shrinks_and_is_never_negative():
    [half] = leases_of(leading(quorum_heard_ms=950.0, lease_until_ms=1_050.0))
    [over] = leases_of(leading(quorum_heard_ms=800.0, lease_until_ms=900.0))
    assert (half["left_ms"], half["share"]) == (50.0, 0.5)
    assert (over["left_ms"], over["share"]) == (0.0, 0.0)
    assert leases_of(server("S1")) == []


def test_the_lease_of_a_replaced_leader_is_shown_beside_that_of_the_new_one():
    cluster = RECIPES["Stale lease read"].cluster()
    cluster.run_for(50)
    leases = Sessions().view_state(Frame(view=cluster.view))["leases"]
    assert [lease["leader"] for lease in leases if lease["left_ms"]] == ["S1", cluster.leader]
