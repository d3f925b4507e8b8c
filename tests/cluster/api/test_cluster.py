"""The public interface of Cluster, and the effect of each action."""

import pytest
from helpers.answers import answer_to

from raftcore import PRODUCTION, Cluster, Config, Role, Rules
from raftcore.cluster.control.scripting import run_until_view
from raftcore.cluster.engine.waits import run_until_won
from raftcore.consensus.state import NodeState
from raftcore.errors import ConditionNotReached, ControlError
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import (
    Acted,
    Crashed,
    LeaderRecognized,
    LinkChanged,
    MessageDelivered,
    Paused,
    Restarted,
    Resumed,
    RoleChanged,
)
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.messages import AppendEntries


def led(size: int = 5, seed: int = 7, config: Config | None = None) -> tuple[Cluster, str]:
    cluster = Cluster(size, seed, config or Config())
    cluster.run_until(lambda cluster: cluster.leader is not None)
    leader = cluster.leader
    assert leader is not None
    return cluster, leader


def others(cluster: Cluster, *names: str) -> list[str]:
    return [name for name in cluster.server_ids if name not in names]


# ---- time


def test_time_passes_only_when_the_cluster_runs() -> None:
    cluster = Cluster(3)
    before = len(cluster.trace)
    assert (cluster.now_ms, cluster.view.at_ms, cluster.leader) == (0.0, 0.0, None)
    cluster.run_for(0)
    assert len(cluster.trace) == before
    cluster.run_for(1_234.5)
    assert (cluster.now_ms, cluster.view.at_ms) == (1_234.5, 1_234.5)


def test_step_runs_until_the_next_event() -> None:
    cluster = Cluster(3)
    for _ in range(300):
        before, at_ms = len(cluster.trace), cluster.now_ms
        assert cluster.step()
        events = cluster.trace[before:]
        assert events
        assert {event.at_ms for event in events} == {cluster.now_ms}
        assert cluster.now_ms >= at_ms


def test_steps_and_run_for_make_the_same_run() -> None:
    stepped, strode = Cluster(3, seed=3), Cluster(3, seed=3)
    strode.run_for(800)
    while stepped.now_ms < 800 and len(stepped.trace) < len(strode.trace):
        stepped.step()
    assert stepped.trace.to_bytes() == strode.trace.to_bytes()


def test_run_until_stops_at_the_event_that_makes_it_true() -> None:
    cluster = Cluster(3)
    run_until_view(cluster, lambda view: view.servers["S1"].current_term == 1)
    views = cluster.view
    assert views.servers["S1"].current_term == 1
    assert cluster.trace[-1].at_ms == cluster.now_ms


def test_run_until_view_checks_only_after_events_of_the_given_types() -> None:
    cluster, asked = Cluster(3), []

    def has_leader(view: ClusterView) -> bool:
        asked.append(len(cluster.trace))
        return view.leader is not None

    run_until_view(cluster, has_leader, after={RoleChanged, LeaderRecognized})
    often = Cluster(3)
    often.run_until(lambda cluster: cluster.leader is not None)
    assert cluster.trace.to_bytes() == often.trace.to_bytes()
    assert len(asked) < len(cluster.trace) / 4


def test_a_condition_that_never_holds_raises_an_error_and_the_run_can_continue() -> None:
    cluster = Cluster(3)

    def pigs_fly(_view: object) -> bool:
        return False

    with pytest.raises(
        ConditionNotReached,
        match=(r"\(pigs_fly\).* 500 ms;.*limit_ms"),
    ):
        cluster.run_until(pigs_fly, limit_ms=500)
    assert cluster.now_ms == 500
    cluster.run_for(2_000)
    assert cluster.leader


# ---- servers


def test_a_crashed_leader_is_replaced_and_restarts_as_a_follower() -> None:
    cluster, leader = led()
    cluster.client("C1").set("x", 1)
    cluster.crash(leader)
    assert (cluster.view.servers[leader].alive, cluster.leader) == (False, None)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    assert cluster.leader != leader
    cluster.client("C1").set("y", 2)

    cluster.restart(leader)
    cluster.run_for(500)
    server = cluster.view.servers[leader]
    assert (server.role, server.leader, dict(server.encoded_store)) == (
        Role.FOLLOWER,
        cluster.leader,
        {"x": "1", "y": "2"},
    )


def test_the_restart_event_shows_which_entries_were_lost() -> None:
    """The leader crashes with an entry that its disk has not synced yet."""
    cluster, leader = led(3, config=Config(sync_ms=40))
    cluster.run_for(500)
    kept = cluster.view.servers[leader].log.last_index
    cluster.submit(Set("x", "lost"), through=leader)
    run_until_view(cluster, lambda view: view.servers[leader].log.last_index == kept + 1)
    cluster.crash(leader)
    assert cluster.view.servers[leader].log.last_index == kept + 1
    cluster.restart(leader)

    told = [event for event in cluster.trace if isinstance(event, Restarted)]
    assert [(event.server, event.kept_index, event.entries) for event in told] == [
        (leader, kept, ())
    ]
    assert cluster.view.servers[leader].log.last_index == kept


def test_a_cluster_without_a_majority_stops_and_recovers_after_restarts() -> None:
    cluster, leader = led()
    cluster.client("C1").set("x", 1)
    for name in [leader, *others(cluster, leader)[:2]]:
        cluster.crash(name)
    cluster.run_for(3_000)
    assert cluster.leader is None
    for name in cluster.server_ids:
        if not cluster.view.servers[name].alive:
            cluster.restart(name)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    assert cluster.client("C1").get("x") == 1


def test_a_paused_server_processes_its_messages_when_it_resumes() -> None:
    cluster, leader = led(3)
    follower = others(cluster, leader)[0]
    cluster.run_for(300)
    cluster.pause(follower)
    cluster.client("C1").set("x", 1)
    cluster.run_for(1_000)
    assert dict(cluster.view.servers[follower].encoded_store) == {}
    assert cluster.view.servers[follower].paused
    cluster.resume(follower)
    cluster.run_for(100)
    assert dict(cluster.view.servers[follower].encoded_store) == {"x": "1"}
    assert cluster.view.servers[follower].current_term == cluster.view.servers[leader].current_term
    assert [type(event) for event in cluster.trace if isinstance(event, Paused | Resumed)] == [
        Paused,
        Resumed,
    ]


def test_a_server_that_is_timed_out_starts_an_election() -> None:
    cluster, leader = led(config=Config(check_quorum=True))
    follower = others(cluster, leader)[0]
    term = cluster.view.servers[leader].current_term
    cluster.run_for(100)
    cluster.time_out(follower)
    assert cluster.view.servers[follower].role is Role.CANDIDATE
    cluster.run_for(100)
    assert cluster.leader == follower
    assert cluster.view.servers[follower].current_term == term + 1


def test_a_timed_out_server_does_not_depose_a_leader_that_others_hear() -> None:
    cluster, leader = led(config=PRODUCTION)
    before = cluster.view.servers[leader].current_term
    cluster.run_for(100)
    cluster.time_out(others(cluster, leader)[0])
    cluster.run_for(300)
    assert {server.current_term for server in cluster.view.servers.values()} == {before}
    assert cluster.leader == leader


# ---- links


def test_a_minority_commits_nothing_and_its_entries_are_truncated() -> None:
    cluster, leader = led(config=Config(pre_vote=True, leader_guard=True))
    minority = [leader, others(cluster, leader)[0]]
    cluster.partition(minority)
    cluster.submit(Set("x", "minority"), client="C1", through=leader)
    cluster.run_until(lambda cluster: cluster.leader not in (None, leader))
    assert cluster.view.servers[leader].role is Role.LEADER  # it has not heard of the new term
    cluster.submit(Set("x", "majority"), client="C2", through=cluster.leader)
    cluster.run_for(200)
    assert dict(cluster.view.servers[leader].encoded_store) == {}

    cluster.heal()
    cluster.run_for(500)
    log = [entry.command for entry in cluster.view.servers[leader].log]
    assert Set("x", "majority") in log
    assert {server.role for server in cluster.view.servers.values()} == {Role.LEADER, Role.FOLLOWER}


def test_a_partition_cuts_exactly_the_links_between_groups() -> None:
    cluster = Cluster(5)
    cluster.partition({"S1", "S2", "C2"}, {"S3", "C1"})
    down = {ends for ends, link in cluster.view.links.items() if not link.up}
    group = {"S1": 1, "S2": 1, "C2": 1, "S3": 2, "C1": 2, "S4": 3, "S5": 3}
    apart = {(one, other) for one in group for other in group if group[one] != group[other]}
    assert down == apart - {("C1", "C2"), ("C2", "C1")}  # clients have no links with each other
    cluster.partition({"S1", "S2", "S3"})
    down = {
        ends
        for ends, link in cluster.view.links.items()
        if not link.up and not ends[0].startswith("C") and not ends[1].startswith("C")
    }
    assert down == {
        (one, other)
        for one in cluster.server_ids
        for other in cluster.server_ids
        if (one > "S3") != (other > "S3")
    }


def test_a_client_that_the_next_partition_does_not_name_reaches_every_server() -> None:
    cluster = Cluster(3)
    cluster.partition({"S1", "C1"}, {"S2", "S3"})
    cluster.partition({"S1"}, {"S2", "S3"})
    assert not [ends for ends, link in cluster.view.links.items() if "C1" in ends and not link.up]


def test_isolate_cuts_all_links_of_a_server_and_heal_restores_them() -> None:
    cluster, leader = led()
    cluster.isolate(leader)
    cluster.set_link("S1", "C1", delay_ms=(1, 2))
    assert {leader in ends for ends, link in cluster.view.links.items() if not link.up} == {True}
    assert len([link for link in cluster.view.links.values() if not link.up]) == 8
    cluster.heal()
    assert set(cluster.view.links.values()) == {Link((10.0, 20.0))}


def test_cut_and_mend_work_both_ways_and_leave_other_faults_alone() -> None:
    cluster = Cluster(3)
    cluster.set_link("S1", "S2", loss=0.5)
    cluster.cut("S1", "S2")
    cluster.cut("S1", "S2")
    assert [event.link.up for event in cluster.trace if isinstance(event, LinkChanged)] == [
        True,
        False,
        False,
    ]
    cluster.mend("S1", "S2")
    assert dict(cluster.view.links) == {
        ("S1", "S2"): Link((10.0, 20.0), loss=0.5),
        ("S2", "S1"): Link((10.0, 20.0)),
    }


def test_a_leader_can_send_over_one_way_links_without_receiving_replies() -> None:
    cluster, leader = led(3)
    for name in others(cluster, leader):
        cluster.set_link(name, leader, up=False)
    before = len(cluster.trace)
    cluster.run_for(1_000)
    heard = [event for event in cluster.trace[before:] if isinstance(event, MessageDelivered)]
    assert any(isinstance(event.message, AppendEntries) for event in heard)
    assert all(event.target != leader or event.source.startswith("C") for event in heard)


# ---- actions are values


def test_a_scheduled_action_takes_effect_after_all_events_of_its_time() -> None:
    cluster = Cluster(3, config=Config(delay_ms=(10, 10), sync_ms=0))
    cluster.run_for(400)
    at_ms = cluster.now_ms + 73
    cluster.act(act.Crash(at_ms, "S1"))
    assert cluster.view.servers["S1"].alive
    cluster.run_for(73)
    assert isinstance(cluster.trace[-1], Crashed)
    assert cluster.trace[-1].at_ms == at_ms == cluster.scenario.actions[-1].at_ms


def test_the_scenario_contains_applied_actions_but_no_refused_ones() -> None:
    cluster = Cluster(3)
    cluster.run_for(10)
    cluster.crash("S1")
    with pytest.raises(ControlError):
        cluster.crash("S1")
    cluster.run_for(10)
    cluster.restart("S1")
    cluster.submit(Set("x", "1"))
    assert cluster.scenario.actions == (
        act.Crash(10.0, "S1"),
        act.Restart(20.0, "S1"),
        act.Submit(20.0, "C1", Set("x", "1")),
    )
    assert [event.action for event in cluster.trace if isinstance(event, Acted)] == list(
        cluster.scenario.actions
    )


def test_a_cluster_without_a_trace_runs_but_has_no_view(subtests: pytest.Subtests) -> None:
    cluster = Cluster(3, trace=False)
    assert cluster.client("C1").set("x", 1)
    assert cluster.leader in cluster.server_ids
    reads = {"view": lambda: cluster.view, "trace": lambda: cluster.trace}
    for case, look in reads.items():
        with subtests.test(case), pytest.raises(ControlError, match=r"no trace.*trace=False"):
            look()


# ---- clients


def test_a_client_reads_what_it_wrote() -> None:
    client = Cluster(3).client("C1")
    assert client.set("x", 1)
    assert client.append("x", "2") == "12"
    assert client.cas("x", "12", 3)
    assert client.cas("x", "12", 4) is False
    assert client.run("GET x") == 3
    client.delete("x")
    assert client.get("x") is None


def test_without_an_answer_the_outcome_is_unknown() -> None:
    cluster = Cluster(3, config=Config(client_limit_ms=1_000))
    for name in cluster.server_ids:
        cluster.crash(name)
    answer = answer_to(cluster, "SET x 1")
    assert (answer.ok, answer.index) == (None, 0)


def test_run_until_elected_stops_at_the_next_leader_with_and_without_a_trace() -> None:
    traced, untraced = (
        Cluster(5, seed=4),
        Cluster(5, seed=4, trace=False),
    )
    for _ in range(3):
        winner = traced.run_until_elected()
        assert untraced.run_until_elected() == winner
        assert untraced.now_ms == traced.now_ms == traced.trace.end_ms
        assert [server.id for server in traced.view.leaders] == [winner]
        for cluster in (traced, untraced):
            assert cluster.leader == winner
            cluster.run_for(100)
            cluster.crash(winner)
            assert cluster.leader is None
            cluster.restart(winner)


@pytest.mark.parametrize("size", [1, 3, 5])
def test_the_elected_server_is_the_leader_on_the_next_line(size: int) -> None:
    for seed in range(20):
        cluster = Cluster(size, seed)
        assert cluster.run_until_elected() == cluster.leader


def test_run_until_elected_passes_over_a_winner_that_nobody_follows() -> None:
    cluster = Cluster(5, seed=4)
    winner = run_until_won(cluster._simulation)
    assert cluster.leader is None
    cluster.isolate(winner)
    assert cluster.run_until_elected() == cluster.leader != winner


def test_run_until_elected_does_not_return_the_old_leader_if_a_rival_leads_without_votes() -> None:
    def lead_without_votes(me: NodeState) -> None:
        me.become_candidate()
        me.become_leader()

    cluster, _ = led()
    rival = cluster.followers[0]
    cluster.swap_rules(Rules(start_election=lead_without_votes), rival)
    cluster.isolate(rival)
    with pytest.raises(ConditionNotReached):
        cluster.run_until_elected(1_000)
    assert cluster.view.servers[rival].role is Role.LEADER


def test_run_until_elected_completes_an_election_that_was_just_won() -> None:
    cluster = Cluster(5, seed=4)
    winner = run_until_won(cluster._simulation)
    assert cluster.run_until_elected() == cluster.leader == winner
    with pytest.raises(ConditionNotReached, match=f"{winner} was the leader already"):
        cluster.run_until_elected(1_000)


def test_wait_for_an_election_that_is_over_suggests_a_wait_that_succeeds() -> None:
    cluster = Cluster(5, seed=3)
    cluster.crash(cluster.run_until_elected())
    cluster.run_for(1_000)  # A playing lab does this between two cells.
    with pytest.raises(ConditionNotReached) as raised:
        cluster.run_until_elected(1_000)
    assert "cluster.leader or cluster.run_until_elected()" in str(raised.value)
    assert cluster.leader is not None


def test_leader_without_a_trace_needs_a_majority() -> None:
    cluster = Cluster(5, seed=4, trace=False)
    old = cluster.run_until_elected()
    cluster.run_for(100)
    cluster.isolate(old)
    new = cluster.run_until_elected()
    cluster.run_for(50)
    assert new != old
    assert cluster.leader == new
    cluster.partition(*((name,) for name in cluster.server_ids))
    with pytest.raises(ConditionNotReached, match=r"election .* within 2,000 ms"):
        cluster.run_until_elected(2_000)
