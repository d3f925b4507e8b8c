"""What lab 05 says about its clusters, after what it asks the student to do."""

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of
from helpers.raft_network import terms_of
from helpers.student import Student, on_any_machine

from raftcore import Cluster
from raftcore.consensus import Reason
from raftcore.vocabulary.events import VoteDenied, VoteGranted
from raftcore.vocabulary.messages import AppendEntries, Message, RequestVote
from widgets.text.cluster_status import chances
from widgets.views.log.log_grid import log_state

LAB = "05_safety.ipynb"


def deliver(
    cluster: Cluster, source: str, target: str, kind: type[Message] = AppendEntries
) -> None:
    """Delivers the latest waiting message of this kind, and waits for the answer."""
    ends = source, target
    sent = [
        it.id
        for it in cluster.view.messages.values()
        if (it.source, it.target) == ends and isinstance(it.message, kind)
    ]
    cluster.release_message(max(sent))
    cluster.run_for(50)


def elect(cluster: Cluster, candidate: str, *voters: str) -> None:
    cluster.time_out(candidate)
    cluster.run_for(5)
    for voter in voters:
        deliver(cluster, candidate, voter, RequestVote)


def band(student: Student) -> list[str]:
    return [span["wordings"][0] for span in log_state(student.view, None)["band"]["spans"]]


def logs(cluster: Cluster) -> dict[str, str]:
    return {
        name: terms_of(server.log[index] for index in range(1, server.log.last_index + 1))
        for name, server in cluster.view.servers.items()
    }


def voters(cluster: Cluster, candidate: str) -> set[str]:
    """Who has voted for this server in the current term, itself included."""
    term = cluster.view.servers[candidate].current_term
    return {
        it.server
        for it in cluster.trace
        if isinstance(it, VoteGranted) and (it.candidate, it.term) == (candidate, term)
    }


def test_only_the_log_with_the_later_term_wins():
    cluster = cluster_of(LAB, 1)
    for candidate, expected in (
        ("S1", {"S1", "S5"}),
        ("S5", {"S5"}),
        ("S2", {"S1", "S2", "S3", "S4", "S5"}),
    ):
        elect(cluster, candidate)
        cluster.run_for(100)
        assert voters(cluster, candidate) == expected
    assert cluster.leader == "S2"
    assert set(logs(cluster).values()) == {"1 1 2 5"}


def test_the_steps_give_the_reasons_for_three_refusals():
    reader = Reader(LAB, "which servers *can win*")
    sentences = reader.follow("three have refused")
    for name in ("S2", "S3", "S4"):
        assert Mentions(f"{name} refuses … S1 … term 1 … term 2") in sentences
    assert Mentions("S5 votes for S1") in sentences
    reader.follow()
    assert (reader.leaders, reader.logs["S1"]) == ({"S2": 4}, "1 1 2 4")


@on_any_machine
def test_without_the_vote_rule_a_client_loses_its_command(slice_ms: float):
    reader = Reader(LAB, "click **Heal**, then `S5`", slice_ms)
    assert reader.follow("When the lab stops") == [Mentions("Leader Completeness … S5 … SET x 1")]
    assert reader.leaders == {"S5": 2}
    assert list(reader.logs.values()) == ["1 1", "1 1", "1 1", "1 1", "1 2"]
    reader.follow()
    assert set(reader.logs.values()) == {"1 2"}
    assert reader.values("x") == [None, "1", None, None, None]
    assert "State Machine Safety" in reader.violated


def test_figure_7_takes_three_votes_and_three_messages():
    cluster = cluster_of(LAB, 3)
    asked = cluster.fork()
    elect(asked, "S1", "S2", "S3", "S4", "S5", "S6", "S7")
    assert voters(asked, "S1") == {"S1", "S2", "S3", "S6", "S7"}

    elect(cluster, "S1", "S7", "S3", "S6")
    assert [(server.id, server.current_term) for server in cluster.view.leaders] == [("S1", 8)]
    refused = logs(cluster)["S7"]
    for expected in (refused, refused, logs(cluster)["S1"]):
        deliver(cluster, "S1", "S7")
        assert logs(cluster)["S7"] == expected
    deliver(cluster, "S1", "S5")
    assert logs(cluster)["S5"] == logs(cluster)["S1"]


def test_each_delivery_to_s7_tells_why_it_is_refused_or_what_it_repairs():
    reader = Reader(LAB, "Make `S1` the leader", choice="S2 S3 S6")
    reader.follow("of its requests")
    assert reader.leaders == {"S1": 8}
    assert reader.view.servers["S1"].progress["S7"].next_index == 11
    assert reader.follow("logs match") == [
        Mentions("S7 refuses … index 10"),
        Mentions("S7 refuses … index 6"),
        Mentions("S7 deletes entries 4–11"),
    ]
    reader.play_for(900)  # A slow reader still finds the sentence.
    assert reader.sentence == Mentions("S7 deletes entries 4–11")
    assert reader.follow() == [Mentions("S5 deletes entries 11–12")]
    assert reader.logs["S5"] == reader.logs["S7"] == reader.logs["S1"]


def committed_after_s2_has_timed_out(cluster: Cluster) -> str:
    """The term of the committed entry 2."""
    for _ in range(2):
        cluster.time_out("S2")
        cluster.run_for(300)
    server = next(server for server in cluster.view.servers.values() if server.commit_index >= 2)
    return str(server.log.term_at(2))


def sentence_below_the_logs(cluster: Cluster) -> str:
    return log_state(cluster.view, None)["fate_wordings"][0]


def test_the_ring_marks_who_can_win():
    cluster = cluster_of(LAB, 1)
    assert cluster.config.election_timeout_ms[0] > 5 * 60_000
    marks = chances(cluster.view)
    assert marks == {"S1": False, "S2": True, "S3": True, "S4": True, "S5": False}


def test_figure_8_overwrites_an_entry_on_three_servers():
    cluster = cluster_of(LAB, 4)
    elect(cluster, "S1", "S2", "S3")
    for follower in ("S2", "S3", "S3"):
        deliver(cluster, "S1", follower)
    assert [log[:3] for log in logs(cluster).values()] == ["1 2", "1 2", "1 2", "1", "1 3"]
    assert (cluster.leader, cluster.view.servers["S1"].commit_index) == ("S1", 0)
    committing = cluster.fork()
    assert sentence_below_the_logs(cluster) == Mentions("entry 2 … not safe … overwrite")

    cluster.crash("S1")
    elect(cluster, "S5", "S3")
    assert [(it.server, it.reason) for it in cluster.trace if isinstance(it, VoteDenied)] == [
        ("S3", Reason.ALREADY_VOTED)
    ]
    elect(cluster, "S5", "S3", "S4")
    for _ in range(2):
        deliver(cluster, "S5", "S3")
    assert logs(cluster)["S3"] == "1 3"
    assert sentence_below_the_logs(cluster) == Mentions("S1's entry 2 … not safe")
    assert committed_after_s2_has_timed_out(cluster.fork()) == "2"

    for follower in ("S3", "S4", "S4", "S4"):
        assert cluster.view.servers["S5"].commit_index == 0
        deliver(cluster, "S5", follower)
    assert cluster.view.servers["S5"].commit_index == 3
    assert committed_after_s2_has_timed_out(cluster.fork()) == "3"
    for _ in range(2):
        deliver(cluster, "S5", "S2")
    assert logs(cluster)["S2"] == "1 3"
    assert sentence_below_the_logs(cluster) == Mentions("from 2 … will be overwritten … S1")
    assert cluster.violations == ()

    deliver(committing, "S1", "S3")  # exercise 1
    assert committing.view.servers["S1"].commit_index == 3
    committing.crash("S1")
    elect(committing, "S5")
    elect(committing, "S5", "S2", "S3", "S4")
    assert voters(committing, "S5") == {"S4", "S5"}


def test_the_band_tells_when_the_entries_of_figure_8_are_committed():
    reader = Reader(LAB, "It leads term 4")
    sentences = reader.follow("but not entry 3")
    assert sentences[-1] == Mentions("majority … entry 2 … can't commit … older term")
    reader.play_for(900)
    assert band(reader)[0] == Mentions("old term")

    reader.follow("until entry 2 changes there")
    assert (reader.leaders, reader.logs["S2"], reader.logs["S3"]) == ({"S5": 5}, "1 2 4", "1 3")
    sentences = reader.follow("of term 5")
    assert sentences[-1] == Mentions("majority … entry 3 … own term … S5 commits")
    assert band(reader) == ["committed", "committed as in S5's log"]  # S2's log still conflicts.
    reader.follow()
    assert log_state(reader.view, None)["fate_wordings"][0] == Mentions("overwritten … S1")


@pytest.mark.parametrize("slice_ms", [1.0, 5.0, 13.0, 20.0, 50.0, 400.0])
def test_counting_copies_of_old_entries_breaks_the_state_machines(slice_ms: float):
    """The lab stops at the end of a slice, so at a higher speed S1 leads on for longer."""
    reader = Reader(LAB, "commits the entry of term 2", slice_ms)
    assert reader.follow("The lab stops") == [Mentions("Commit Only Own Term … S1 … term 2")]
    assert reader.values("x2") == ["2", None, None, None, None]
    reader.follow()
    assert "State Machine Safety" in reader.violated
    if slice_ms <= 5:  # a longer slice includes S5's election, and stops with that violation
        assert reader.sentence == Mentions("State Machine Safety … S5 … SET x2 3 … S1 … SET x2 2")
    assert (reader.logs["S1"], reader.logs["S5"]) == ("1 2", "1 3")
    assert reader.values("x2")[-1] == "3"


def test_three_other_servers_of_figure_7_could_lead():
    for candidate in ("S2", "S3", "S4", "S5", "S6", "S7"):
        cluster = cluster_of(LAB, 3)
        cluster.crash("S1")
        cluster.time_out(candidate)
        cluster.run_for(100)
        assert (cluster.leader == candidate) is (candidate in {"S2", "S4", "S5"})


def test_logs_that_no_election_can_produce_are_accepted_and_the_help_says_so():
    logs = dict.fromkeys(["S1", "S2", "S3", "S4"], "1 2 2") | {"S5": "1 3"}
    assert Cluster(size=5, logs=logs, term=3).view.servers["S5"].log.last_index == 2
    assert Cluster.__doc__ == Mentions("logs: … not check … elections … term:")
