"""The ring: a candidate's votes, and the sides of a partition, also in the static picture."""

from helpers.drawn_views import draw_ring

from raftcore import Cluster
from raftcore.staging import by_hand
from widgets.views.ring.ring_svg import ring_svg


def election() -> Cluster:
    """S2 has granted its vote to S1, S3 has refused it, and S4 and S5 have not been asked yet."""
    cluster = by_hand({"S1": "1", "S2": "1", "S3": "1 1", "S4": "1", "S5": "1"}, senders=["S1"])
    cluster.time_out("S1")
    cluster.run_for(10)
    for sent in list(cluster.view.messages.values()):
        if sent.target in ("S2", "S3"):
            cluster.release_message(sent.id)
    cluster.run_for(100)
    return cluster


def test_a_candidate_counts_its_votes_and_a_refusal_differs_from_no_answer():
    candidate, follower, *_ = draw_ring(election().view)["servers"]

    assert (candidate["tally"], follower["tally"]) == ("2 of 5", "")
    assert {vote["peer"]: vote["state"] for vote in candidate["votes"]} == {
        "S2": "held",
        "S3": "refused",
        "S4": "none",
        "S5": "none",
    }


def test_the_static_ring_has_an_arrow_for_each_message():
    assert ring_svg(election().view).count("rotate(") == 2


def test_servers_are_on_one_side_while_any_direction_connects_them():
    cluster = Cluster(size=5, seed=7)
    cluster.partition(["S1", "S3"], ["S2", "S4", "S5"])
    assert draw_ring(cluster.view)["sides"] == [["S1", "S3"], ["S2", "S4", "S5"]]

    cluster.set_link("S1", "S2", up=True)
    assert draw_ring(cluster.view)["sides"] == [["S1", "S2", "S3", "S4", "S5"]]
