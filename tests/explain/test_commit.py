"""why_not_committed: each sentence in a run in which it is true."""

import pytest
from helpers.explained_runs import ask_s1, led_by_s1
from helpers.mentions import Mentions
from helpers.trace_builder import no_op
from helpers.view_builders import cluster_view, server

from raftcore import Cluster, Config, Role
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConfigError, ServerNotFound
from raftcore.explain import why_not_committed
from raftcore.vocabulary.events import Restarted
from raftcore.vocabulary.membership import Configuration


def test_an_entry_in_a_minority_is_not_committed() -> None:
    cluster = led_by_s1()
    cluster.partition(["S1", "S2"])
    cut_ms = cluster.now_ms
    ask_s1(cluster)
    sentence = why_not_committed(cluster.view, 2)
    heard_ms = cluster.view.servers["S1"].quorum_heard_ms
    assert heard_ms is not None
    assert heard_ms <= cut_ms
    assert sentence == Mentions(
        "S1 and S2 … cut off … 2 of 5 … can't commit entry 2 … only S1 and S2 … heal … §5.3"
    )
    assert why_not_committed(cluster.view, 2, "S2") == sentence.replace(
        "reconnect S1", "reconnect S2"
    )


def test_the_sentence_says_what_is_wrong_with_each_follower() -> None:
    cluster = led_by_s1()
    cluster.crash("S2")
    cluster.pause("S3")
    cluster.set_link("S1", "S4", up=False)
    cluster.set_link("S5", "S1", up=False)
    ask_s1(cluster, wait_ms=40)
    assert why_not_committed(cluster.view, 2) == Mentions(
        "S2 … crashed … S3 … paused … S1 can't send to S4 … S5 can't send to S1"
    )


def test_a_cut_link_keeps_the_time_of_the_cut_when_it_is_changed_again() -> None:
    cluster = led_by_s1(3)
    cluster.set_link("S1", "S2", loss=1.0)
    cut_ms = cluster.now_ms
    cluster.run_for(50)
    cluster.set_link("S1", "S2", delay_ms=(1, 2))
    assert dict(cluster.view.cut_ms) == {("S1", "S2"): cut_ms}
    cluster.heal()
    assert not cluster.view.cut_ms
    cluster.run_for(50)
    cluster.cut("S1", "S2")
    assert dict(cluster.view.cut_ms) == {("S1", "S2"): cluster.now_ms, ("S2", "S1"): cluster.now_ms}


def test_an_entry_counts_once_it_is_synced_and_acknowledged() -> None:
    cluster = led_by_s1(3)
    for name in ("S1", "S2", "S3"):
        cluster.set_disk(name, sync_ms=100)
    cluster.submit("SET x 1", through="S1")
    run_until_view(cluster, lambda view: view.servers["S1"].log.last_index == 2)
    assert why_not_committed(cluster.view, 2) == Mentions(
        "no … S2 and S3 … not stored … S1 … not synced … disk"
    )
    run_until_view(cluster, lambda view: view.servers["S1"].synced_index == 2)
    cluster.run_for(1)
    assert why_not_committed(cluster.view, 2) == Mentions("S2 and S3 … not received")
    run_until_view(
        cluster, lambda view: all(other.log.last_index == 2 for other in view.servers.values())
    )
    assert why_not_committed(cluster.view, 2) == Mentions("S1 … S2 and S3 … not synced … disk")
    run_until_view(
        cluster, lambda view: all(other.synced_index == 2 for other in view.servers.values())
    )
    cluster.run_for(1)
    assert why_not_committed(cluster.view, 2) == Mentions("S2 and S3 … stored … reply … flight")
    cluster.run_for(50)
    assert why_not_committed(cluster.view, 2) == Mentions("Entry 2 … committed … S1 knows … §5.3")


def test_figure_8_an_entry_of_an_earlier_term_is_not_committed_by_counting() -> None:
    cluster = led_by_s1(config=Config(client_sessions=False, max_entries_per_message=1))
    cluster.partition(["S1", "S2"])
    ask_s1(cluster)
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.heal()
    cluster.isolate("S5")
    cluster.run_until(lambda cluster: cluster.leader is not None)
    leader = cluster.view.servers[cluster.leader or ""]
    assert leader.id in ("S1", "S2"), "who lacks entry 2 can't win"
    run_until_view(
        cluster,
        lambda view: (
            sum(progress.match_index >= 2 for progress in view.servers[leader.id].progress.values())
            >= 2
        ),
    )
    assert why_not_committed(cluster.view, 2) == Mentions(
        "Entry 2 … term 1 … S1 leads term 3 … only … entry 3 … 3 of 5 … stored"
    )
    assert why_not_committed(cluster.view, 2).endswith("§5.4.2, Figure 8")


def test_a_joint_configuration_needs_two_majorities() -> None:
    cluster = led_by_s1(3)
    for _ in range(2):
        cluster.create_server()
    cluster.change_membership(["S1", "S4", "S5"])
    run_until_view(cluster, lambda view: view.servers["S1"].configuration.is_joint)
    cluster.partition(["S1", "S2", "S3"])
    cluster.run_for(60)
    sentence = why_not_committed(cluster.view, cluster.view.servers["S1"].configuration_index)
    assert sentence == Mentions("2 of 3 old and 2 of 3 new voters … only S1, S2 and S3 … stored")
    assert sentence == Mentions("S1, S2 and S3 … cut off")
    assert sentence.endswith("§6")


def test_a_learner_does_not_count() -> None:
    cluster = led_by_s1(3)
    cluster.create_server("S4")
    cluster.change_membership(["S1", "S2", "S3"], learners=["S4"])
    cluster.run_for(200)
    for name in ("S2", "S3"):
        cluster.crash(name)
    ask_s1(cluster)
    last = cluster.view.servers["S1"].log.last_index
    assert "S2 and S3 have crashed" in why_not_committed(cluster.view, last)
    assert why_not_committed(cluster.view, last) == Mentions("S4 … learners … not")


def test_an_entry_that_conflicts_with_a_committed_one_is_never_committed() -> None:
    cluster = led_by_s1()
    cluster.partition(["S1", "S2"])
    ask_s1(cluster)
    cluster.run_until(lambda cluster: cluster.leader not in (None, "S1"))
    view = cluster.view
    later = view.leader
    assert later
    if view.servers["S1"].role is Role.LEADER:
        assert f"{later} leads term {view.servers[later].current_term}" in why_not_committed(
            view, 2, "S1"
        )
    run_until_view(cluster, lambda view: view.servers[later].commit_index >= 2)
    assert why_not_committed(cluster.view, 2, "S2") == Mentions(
        "majority … Entry 2 … overwritten … S1 and S2 … C1 … waiting … §5.3"
    )


def test_a_follower_learns_of_a_commit_later() -> None:
    cluster = led_by_s1(3)
    cluster.submit("SET x 1", through="S1")
    run_until_view(cluster, lambda view: view.servers["S1"].commit_index == 2)
    assert why_not_committed(cluster.view, 2, "S2") == Mentions(
        "Entry 2 … committed … S1 … S2 … yet to hear … §5.3"
    )
    cluster.crash("S2")
    assert "S2 has crashed" in why_not_committed(cluster.view, 2, "S2")


def test_a_new_leader_does_not_know_what_its_predecessor_committed() -> None:
    cluster = led_by_s1(3, Config(client_sessions=False, check_quorum=True))
    cluster.submit("SET x 1", through="S1")
    run_until_view(cluster, lambda view: view.servers["S1"].commit_index == 2)
    cluster.isolate("S1")
    cluster.time_out("S3")
    run_until_view(cluster, lambda view: view.servers["S3"].role is Role.LEADER)
    assert cluster.view.servers["S3"].commit_index == 1
    for name in ("S2", "S3"):
        assert why_not_committed(cluster.view, 2, name) == Mentions(
            "Entry 2 … committed … S1 … S3 … leader … term 2 … only … own term … §5.4.2"
        )


def test_without_a_leader_a_follower_learns_of_no_commit() -> None:
    cluster = led_by_s1(3)
    cluster.submit("SET x 1", through="S1")
    run_until_view(cluster, lambda view: view.servers["S1"].commit_index == 2)
    run_until_view(cluster, lambda view: view.servers["S2"].commit_index == 2)
    cluster.crash("S1")
    assert cluster.view.servers["S3"].commit_index == 1
    assert why_not_committed(cluster.view, 2, "S3") == Mentions(
        "S1 … crashed … Entry 2 … committed … S2 … S3 … yet to hear … election"
    )


def test_a_paused_leader_commits_nothing() -> None:
    cluster = led_by_s1(3)
    ask_s1(cluster, wait_ms=25)
    cluster.pause("S1")
    cluster.run_for(100)
    assert why_not_committed(cluster.view, 2) == Mentions(
        "S1 … paused … can't commit entry 2 … majority … stored … resume S1 … §5.3"
    )
    assert "S1, the last leader, is paused" in why_not_committed(
        committed_by_a_paused_leader().view, 2, "S2"
    )


def committed_by_a_paused_leader() -> Cluster:
    """A cluster whose leader was paused after a commit that its followers do not know of."""
    cluster = led_by_s1(3)
    cluster.submit("SET x 1", through="S1")
    run_until_view(cluster, lambda view: view.servers["S1"].commit_index == 2)
    cluster.pause("S1")
    return cluster


def test_without_a_leader_nothing_is_committed() -> None:
    cluster = led_by_s1(3)
    cluster.isolate("S1")
    ask_s1(cluster)
    cluster.crash("S1")
    cluster.crash("S2")
    assert why_not_committed(cluster.view, 2) == Mentions(
        "S1 and S2 … crashed … 1 of 3 … Entry 2 … leader … commit … restart S2"
    )


def test_a_crash_loses_the_commit_index() -> None:
    cluster = led_by_s1(3)
    cluster.client("C1").set("x", 1)
    for name in cluster.server_ids:
        cluster.crash(name)
    assert why_not_committed(cluster.view, 2) == Mentions(
        "crashed … Entry 2 is committed … no running server knows … §5.4.1"
    )
    cluster.restart("S1")
    assert why_not_committed(cluster.view, 2) == Mentions(
        "S2 and S3 … crashed … Entry 2 is committed … no running server knows"
    )
    cluster.restart("S2")
    cluster.run_until(lambda cluster: cluster.leader is not None)
    assert "together with entry 3" in why_not_committed(cluster.view, 2)
    run_until_view(cluster, lambda view: view.servers["S1"].commit_index >= 2)
    assert why_not_committed(cluster.view, 2, "S1") == Mentions(
        "Entry 2 … committed … S1 knows … §5.3"
    )


def test_a_restarting_sole_server_does_not_know_its_commit_index() -> None:
    cluster = Cluster(size=1, seed=1)
    cluster.client("C1").set("x", 1)
    cluster.crash("S1")
    cluster.restart("S1")
    restarted = next(at for at, event in enumerate(cluster.trace) if isinstance(event, Restarted))
    view = cluster.trace.view_after(restarted + 1)
    assert not view.configuration.members, "its configuration follows in the next event"
    assert why_not_committed(view, 2) == Mentions("Entry 2 is committed … commitIndex … crash")


def test_a_leader_of_an_earlier_term_does_not_know_what_a_later_leader_committed() -> None:
    entry = (no_op(2),)
    old, *later = (
        server("S1", role=Role.LEADER),
        server("S2", 2, alive=False, entries=entry, lost_commit_index=1),
        server("S3", 2, entries=entry),
    )
    assert why_not_committed(cluster_view(old, *later), 1, "S3") == Mentions(
        "No … knows … entry 1 of S3 … committed"
    )
    assert why_not_committed(cluster_view(old, server("S2", 2), later[1]), 1, "S3") == Mentions(
        "Entry 1 of S3 … new leader"
    )


def test_a_commit_is_said_to_be_lost_only_if_the_crashed_server_had_made_it() -> None:
    """S3 can commit it with S2 alone. S1 does not know yet that S3 has left."""
    entry, both = (no_op(1),), Configuration(("S1", "S2"))
    s2 = server("S2", entries=entry, configuration=both)
    for commit_index, opening in enumerate(["Entry 1 of S2 needs", "No running server knows"]):
        s3 = server(
            "S3", alive=False, entries=entry, configuration=both, lost_commit_index=commit_index
        )
        assert why_not_committed(cluster_view(server("S1"), s2, s3), 1, "S2").startswith(opening)


def test_an_unknown_entry_or_server_is_refused() -> None:
    cluster = led_by_s1(3)
    with pytest.raises(ConfigError, match=r"no entry 9.*S1.* 1$"):
        why_not_committed(cluster.view, 9)
    with pytest.raises(ConfigError, match=r"index=0.*index 1"):
        why_not_committed(cluster.view, 0)
    with pytest.raises(ServerNotFound, match="no server 'S9'; the servers are S1, S2, S3"):
        why_not_committed(cluster.view, 1, "S9")


def test_a_held_message_is_named() -> None:
    cluster = led_by_s1(3)
    cluster.submit("SET x 1", through="S1")
    run_until_view(
        cluster,
        lambda view: any(
            getattr(message.message, "entries", ()) for message in view.messages.values()
        ),
    )
    entries = {message.target: message.id for message in cluster.view.messages.values()}
    cluster.hold_message(entries["S2"])
    run_until_view(
        cluster, lambda view: any(message.source == "S3" for message in view.messages.values())
    )
    reply = next(message.id for message in cluster.view.messages.values() if message.source == "S3")
    cluster.hold_message(reply)
    said = why_not_committed(cluster.view, 2)
    assert said == Mentions(f"S2 … not stored … message {entries['S2']} … held")
    assert said == Mentions(f"S3 … stored … reply held … message {reply}")
