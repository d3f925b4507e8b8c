"""Which messages the messages panel folds away."""

import pytest
from helpers.drawn_views import sent
from helpers.view_builders import cluster_view, server

from raftcore import Cluster
from raftcore.staging import by_hand
from raftcore.vocabulary.extension_messages import PreVoteReply
from raftcore.vocabulary.messages import RequestVoteReply
from widgets.play.frame import Frame
from widgets.views.messages.folding import (
    ELECTION_OVER,
    LINK_CUT,
    OLDER_TERM,
    RECEIVER_DOWN,
    REPEAT,
    fold_reasons,
)
from widgets.views.messages.messages_panel import MessagesPanel


def rows(cluster: Cluster) -> list[tuple[str, int, str]]:
    """The receiver, the term and the reason for folding of each row."""
    return [
        (one["target"], cluster.view.messages[one["id"]].message.term, one["folded"])
        for one in MessagesPanel().view_state(Frame(view=cluster.view))["messages"]
    ]


def time_out(cluster: Cluster, name: str) -> None:
    cluster.time_out(name)
    cluster.run_for(10)


@pytest.fixture
def cluster() -> Cluster:
    """S1 asks S2 and S3 for their votes in term 2."""
    cluster = by_hand({"S1": "1", "S2": "1", "S3": "1"}, senders=["S1"])
    time_out(cluster, "S1")
    return cluster


def test_the_requests_of_an_earlier_election_are_folded_and_come_last(cluster: Cluster):
    time_out(cluster, "S1")
    assert rows(cluster) == [
        ("S2", 3, ""),
        ("S3", 3, ""),
        ("S2", 2, ELECTION_OVER),
        ("S3", 2, ELECTION_OVER),
    ]

    cluster.release_message(
        next(
            one.id
            for one in cluster.view.messages.values()
            if (one.target, one.message.term) == ("S2", 3)
        )
    )
    assert ("S2", 2, OLDER_TERM) in rows(cluster)


def test_a_message_is_folded_only_while_it_would_be_lost(cluster: Cluster):
    cluster.crash("S2")
    cluster.cut("S1", "S3")
    assert rows(cluster) == [("S2", 2, RECEIVER_DOWN), ("S3", 2, LINK_CUT)]

    cluster.restart("S2")
    assert rows(cluster)[0] == ("S2", 2, "")


def test_a_repeat_is_folded_unless_a_person_holds_one_of_the_two(cluster: Cluster):
    first = min(cluster.view.messages)
    cluster.duplicate_message(first)
    assert rows(cluster) == [("S2", 2, ""), ("S3", 2, ""), ("S2", 2, REPEAT)]

    cluster.hold_message(first)
    assert [folded for _, _, folded in rows(cluster)] == ["", "", ""]


def test_replies_that_raise_a_term_or_grant_a_pre_vote_are_listed():
    later_term = sent(1, "S2", "S1", RequestVoteReply(4, "S2", vote_granted=False))
    pre_vote = sent(2, "S3", "S1", PreVoteReply(1, 4, "S3", vote_granted=True))
    view = cluster_view(server("S1", 3), server("S2", 4), server("S3", 1))

    assert fold_reasons(view, [later_term, pre_vote]) == {1: "", 2: ""}
