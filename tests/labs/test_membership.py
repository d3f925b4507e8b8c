"""What lab 08 says about its clusters, after what it asks the student to do."""

import pytest
from helpers.drawn_views import draw_ring
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of, experiment
from helpers.student import Student

from raftcore import FIGURE_2, Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.trace.view import ClusterView
from widgets.play.frame import Frame
from widgets.views.log.log_grid import LogGrid

LAB = "08_membership.ipynb"


def places_in_ring(view: ClusterView) -> dict[str, str]:
    return {server["id"]: server["place"] for server in draw_ring(view)["servers"]}


def places_in_logs(view: ClusterView) -> dict[str, str]:
    return {row["id"]: row["place"] for row in LogGrid().view_state(Frame(view=view))["servers"]}


def test_a_new_server_stays_a_learner_until_the_student_goes_on():
    reader = Reader(LAB, "**Add server**")
    assert reader.values("x") == ["1", "1", "1"]
    reader.follow("**Add server**")
    assert not reader.is_playing
    assert reader.sentence == Mentions("S4 is a learner")
    assert reader.logs["S4"] == ""
    assert reader.follow("is complete")[-3:] == [
        Mentions("For S4 … S4 is a learner"),
        Mentions("voters are now S1, S2, S3 and S4"),
        Mentions("complete … S1, S2, S3 and S4"),
    ]
    assert reader.values("x") == ["1", "1", "1", "1"]


def test_four_servers_survive_one_crash():
    student = Student(experiment(LAB, 1))
    student.click("AddServer", voter=True)
    student.play_for(300)
    for follower, value, waiting in (("S2", "2", []), ("S3", "3", ["C1"])):
        student.click("Crash", server=follower)
        student.click("SubmitText", client="C1", text=f"SET x {value}")
        student.play_for(1_000)
        assert list(student.view.pending) == waiting
        assert student.values("x")[0] == "2"


def test_the_rows_below_the_ring_show_all_old_servers_and_one_new_one():
    ring = draw_ring(Student(experiment(LAB, 2)).view)
    counted = {
        group["name"]: [server["id"] for server in group["servers"] if server["counts"]]
        for group in ring["membership"]["groups"]
    }
    assert counted == {"old": ["S1", "S2", "S3"], "new": ["S3"]}


def test_the_steps_stop_where_one_link_has_completed_the_change():
    assert Reader(LAB, "*few* links", choice="S1 S4").follow()[-2:] == [
        Mentions("complete … S3, S4 and S5"),
        Mentions("S1 … no longer a voter … steps down"),
    ]


@pytest.mark.parametrize("waited_ms", [0, 2_000])
def test_one_link_completes_the_joint_change(waited_ms: int):
    cluster = cluster_of(LAB, 2)
    cluster.run_for(waited_ms)
    assert cluster.view.configuration.is_joint
    assert [leader.id for leader in cluster.view.leaders] == ([] if waited_ms else ["S1"])
    assert {server.commit_index for server in cluster.view.servers.values()} <= {1, 2}
    cluster.mend("S1", "S4")
    cluster.run_for(2_000)
    assert (cluster.view.configuration.voters, cluster.view.configuration.is_joint) == (
        ("S3", "S4", "S5"),
        False,
    )
    assert not cluster.violations, "the lab would stop"


@pytest.mark.parametrize("side", ["S1 S2", "S1 S3", "S2 S3", "S1 S2 S3", "S1 S2 S4", "S1 S2 S5"])
def test_either_majority_shows_two_leaders_of_one_term(side: str):
    reader = Reader(LAB, "**Split**", choice=side)
    assert all(server.configuration.is_joint for server in reader.view.servers.values())
    assert reader.follow() == [
        Mentions("Joint Quorum … became leader"),
        Mentions("Committed Is Durable"),
        Mentions("Election Safety … both became leader"),
    ]
    assert sorted(leader in side for leader in reader.leaders) == [False, True]
    assert len(set(reader.leaders.values())) == 1
    assert not any(server["lacks_majority"] for server in draw_ring(reader.view)["servers"])
    assert places_in_logs(reader.view) == places_in_ring(reader.view)


def test_the_ring_and_the_logs_agree_about_a_removed_candidate():
    cluster = Cluster(size=4, seed=2, config=FIGURE_2)
    cluster.client("C1").set("x", 1)
    cluster.isolate("S3")
    cluster.remove_server("S3")
    cluster.run_for(1_000)
    assert cluster.leader
    cluster.crash(cluster.leader)
    assert places_in_logs(cluster.view) == places_in_ring(cluster.view)
    assert places_in_ring(cluster.view)["S3"] == "outsider"


def test_a_removed_server_deposes_the_leader_again_and_again_unless_it_asks_first():
    reader = Reader(LAB, "Set `safe = True`")
    [leader] = reader.leaders
    sentences = reader.follow("its **L**")
    assert sentences[0] == Mentions("S3 … candidate")
    assert sentences[-1] == Mentions(f"{leader} … S3 … term 2 … steps down")
    reader.follow("the terms")
    assert reader.view.servers[leader].current_term > 4
    assert "S3" not in reader.leaders

    assert reader.follow() == [Mentions("refuses to pre-vote for S3")]
    assert list(reader.leaders.values()) == [1]


def test_a_removed_leader_completes_the_change():
    cluster = cluster_of(LAB, 1)
    removed = cluster.leader
    assert removed
    cluster.remove_server(removed)
    run_until_view(
        cluster,
        lambda view: (
            removed not in view.configuration.voters and view.leader not in (removed, None)
        ),
        limit_ms=1_000,
    )
    assert cluster.client("C1").set("x", 2)
