"""With `no_op=False`, a new leader appends nothing, as in the paper's figures."""

import re
from pathlib import Path

import pytest
from helpers.mentions import Mentions
from helpers.rule_changes import drop_uncommitted

from raftcore import (
    FIGURE_2,
    PRODUCTION,
    AppendEntries,
    Cluster,
    ConditionNotReached,
    Config,
    ControlError,
    Recording,
    Rules,
    by_hand,
    diff,
)
from raftcore.checks import Fate, entry_fate, why_not_committed
from raftcore.course.predictions import Prediction
from raftcore.fuzz import hunt
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.initial_logs import FIGURE_7, FIGURE_8_C
from widgets import figures
from widgets.play.notable_events import NotableEvents


def logs_of(cluster: Cluster) -> list[str]:
    return [" ".join(str(it.term) for it in server.log) for server in cluster.servers.values()]


def elect(cluster: Cluster, name: str) -> None:
    cluster.time_out(name)
    cluster.run_until(lambda: cluster.servers[name].role == "leader", limit_ms=100)


def after_failover(**settings: object) -> Cluster:
    """The new leader has an acknowledged write, but does not know that it is committed."""
    cluster = Cluster(size=3, seed=1, no_op=False, **settings)
    cluster.client().set("city", "Oslo")
    cluster.crash(cluster.leader)
    cluster.run_until_elected()
    return cluster


def test_the_ready_made_configs_have_the_no_op():
    assert all(config.no_op for config in (Config(), FIGURE_2, PRODUCTION))


def test_a_new_leader_sends_empty_heartbeats_at_once():
    cluster = by_hand({"S1": "1", "S2": "1", "S3": "1"}, no_op=False, sync_ms=0)
    elect(cluster, "S1")
    cluster.run_for(0)
    sends = [it for it in cluster.trace if isinstance(it, MessageSent)]
    heartbeats = [it for it in sends if isinstance(it.message, AppendEntries)]
    assert [(it.target, it.message.entries) for it in heartbeats] == [("S2", ()), ("S3", ())]


def test_figure_8d_has_the_indexes_of_the_paper():
    cluster = by_hand(FIGURE_8_C, no_op=False)
    elect(cluster, "S5")
    assert cluster.run_until_converged() == "S5"
    assert logs_of(cluster) == ["1 3"] * 5
    assert cluster.view.highest_commit == 0
    assert entry_fate(cluster.view, "S5", 2) is not Fate.COMMITTED
    answer = why_not_committed(cluster.view, 2)
    assert answer == Mentions("term 3 … next write")
    assert "no-op" not in answer


def test_in_figure_7_only_a_write_removes_the_extra_entries():
    cluster = by_hand(FIGURE_7, no_op=False, client_sessions=False)
    elect(cluster, "S1")
    cluster.run_until_converged()
    assert logs_of(cluster) == [
        FIGURE_7[name] for name in ["S1", "S1", "S1", "S4", "S5", "S1", "S1"]
    ]
    cluster.submit("SET x 1", through="S1").result()
    cluster.run_for(100)
    assert logs_of(cluster) == [f"{FIGURE_7['S1']} 8"] * 7


def test_stepping_stops_where_a_majority_has_an_entry_that_can_not_be_committed():
    cluster = by_hand(FIGURE_8_C, no_op=False)
    elect(cluster, "S5")
    position = len(cluster.trace)
    cluster.run_for(200)
    notable_events = NotableEvents(cluster.trace)
    notable_events.update(len(cluster.trace))
    kinds = []
    while notable := notable_events.after(position):
        kinds.append(notable.kind)
        position = notable.position + 1
    assert "copy" in kinds


@pytest.mark.parametrize("mode", ["read index", "lease", "log"])
def test_a_read_after_a_failover_sees_the_last_write(mode: str):
    cluster = after_failover(leader_guard=True)
    leader = cluster.servers[cluster.leader]
    assert "city" not in leader.kv_store
    assert leader.log[-1].term < leader.term
    assert cluster.client().get("city", mode=mode) == "Oslo"


@pytest.mark.parametrize("target_runs", [True, False])
def test_a_read_does_not_disturb_a_transfer_and_is_answered_after_it(*, target_runs: bool):
    cluster = after_failover()
    (crashed,) = (name for name, server in cluster.servers.items() if not server.alive)
    cluster.run_for(200)
    leader = cluster.leader
    target = cluster.followers[0] if target_runs else crashed
    read = cluster.submit("GET city", through=leader)
    cluster.run_for(3)
    cluster.transfer_leadership(target)
    assert read.result() == "Oslo"
    assert cluster.leader == (target if target_runs else leader)
    assert cluster.servers[cluster.leader].term == (3 if target_runs else 2)


def test_a_membership_change_waits_for_a_write_and_says_so():
    cluster = after_failover()
    with pytest.raises(ControlError, match="submit a write"):
        cluster.remove_server(cluster.followers[0])
    cluster.client().set("color", "green")
    cluster.add_server()


def test_a_new_leader_finishes_an_inherited_change_without_a_write():
    cluster = Cluster(size=5, seed=1, no_op=False)
    cluster.client().set("city", "Oslo")
    voters = cluster.followers[:3]
    cluster.change_membership(voters)
    cluster.run_until(lambda: all(cluster.view.servers[it].configuration.is_joint for it in voters))
    cluster.crash(cluster.leader)
    cluster.run_for(5_000)
    assert cluster.view.servers[cluster.leader].configuration.all_voters == tuple(sorted(voters))


def test_a_cluster_converges_unless_only_a_write_could_make_its_stores_equal():
    after_failover().run_until_converged(limit_ms=1_000)

    cluster = Cluster(size=3, seed=1, no_op=False)
    cluster.client().set("city", "Oslo")
    cluster.isolate(cluster.leader)
    cluster.run_until_elected()
    cluster.heal()
    with pytest.raises(ConditionNotReached, match="next write"):
        cluster.run_until_converged(limit_ms=1_000)
    cluster.client().set("color", "green")
    cluster.run_until_converged()


def test_files_and_links_keep_the_setting(tmp_path: Path):
    cluster = after_failover()
    cluster.recording.save(tmp_path / "run.parquet")
    recording = Recording.load(tmp_path / "run.parquet")
    assert not recording.parameters["no_op"]
    link = cluster.to_url("https://example.org")
    for copy in (Cluster.from_scenario(recording.scenario), Cluster.from_url(link)):
        copy.run_to(cluster.now_ms)
        assert not copy.config.no_op
        assert diff(copy, cluster) is None


def test_a_short_hunt_finds_nothing():
    assert hunt(config=Config(no_op=False), seeds=20) is None


def test_a_question_about_votes_says_how_to_choose_the_candidate():
    cluster = by_hand(FIGURE_8_C, no_op=False)
    question = "Which servers will vote for the next candidate?"
    with pytest.raises(ControlError, match="set_timers"):
        Prediction(question, cluster)
    cluster.set_timers({"S5": 20})
    assert set(Prediction(question, cluster).answer.right) >= {"S2", "S3", "S4"}
    assert Prediction("Who will be the next leader?", cluster).answer.right == "S5"


@pytest.mark.parametrize("fate", ["will be overwritten", "safe"])
@pytest.mark.parametrize("fates", [True, False])
def test_a_picture_can_leave_out_the_answers(fate: str, *, fates: bool):
    figure = figures.log_grid(by_hand(FIGURE_7), fates=fates)
    texts = str([(trace.text, trace.hovertext) for trace in figure.data])
    (borders,) = figure.select_traces({"name": "will be overwritten"})
    assert (bool(borders.x), fate in texts) == (fates, fates)


@pytest.mark.parametrize("rules", [Rules(), Rules(start_leading=drop_uncommitted)])
@pytest.mark.parametrize("has_leader", [True, False])
@pytest.mark.parametrize("fates", [True, False])
def test_a_picture_can_leave_out_what_entries_need(rules: Rules, *, has_leader: bool, fates: bool):
    cluster = by_hand(FIGURE_7, rules=rules)
    if has_leader:
        cluster.time_out("S1")
        cluster.run_until_elected()
    figure = figures.log_grid(cluster, fates=fates)
    texts = str([trace.text for trace in figure.data])
    assert bool(re.search(r"no leader|needs|old term|not committed|pending", texts)) == fates
