"""Liveness after a heal, and while a quorum stays connected: a leader is elected and clients are
answered, each within a time limit.
"""

import re

import pytest
from helpers.samples import sample
from msgspec.structs import replace

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config, Rules
from raftcore.bugs.availability import lead_without_no_op, never_lose_a_majority, refuse_everything
from raftcore.checks.liveness.convergence import CONVERGENCE, answer_limit_ms, check_answered
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.extensions.reads import answer_read
from raftcore.consensus.replication import (
    advance_commit_index,
    answer_client_request,
    handle_append_entries_reply,
)
from raftcore.consensus.state import NodeState
from raftcore.explain.eligible_leaders import eligible_leaders, has_disruptive_server
from raftcore.fuzz import FaultMix, hunt, silent
from raftcore.fuzz.liveness.availability import (
    NOT_APPLICABLE,
    PROBE_KEY,
    LivenessResult,
    check_while_connected,
)
from raftcore.fuzz.liveness.liveness_after_heal import (
    check_after_heal,
    heal_all,
    why_not_live,
    why_not_live_after_heal,
)
from raftcore.fuzz.runner import run_seed
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.commands import Append, Cas, ReadMode
from raftcore.vocabulary.messages import AppendEntriesReply, ClientReply, ClientRequest
from raftcore.vocabulary.reasons import Reason
from tests.helpers.led_clusters import led

REFUSING = Rules(answer_client_request=refuse_everything, answer_read=refuse_everything)
ONLY_PARTIAL_PARTITIONS = FaultMix(
    **dict.fromkeys(FaultMix.__struct_fields__, 0) | {"commands": 1, "partial_partitions": 1}
)


def connect_by_bridge_only(cluster: Cluster) -> tuple[str, str]:
    """Leave one follower connected to the leader and to two others, and cut all other links.

    Returns the leader and that follower.
    """
    leader = cluster.leader
    assert leader
    bridge, *others = [name for name in cluster.server_ids if name != leader]
    for one in (leader, *others):
        for other in others:
            if one < other or one == leader:
                cluster.cut(one, other)
    for name in others[:2]:
        cluster.set_link(bridge, name, up=True)
        cluster.set_link(name, bridge, up=True)
    cluster.cut(bridge, others[2])
    return leader, bridge


# ---- after a heal


def refuse_writes(me: NodeState, request: ClientRequest) -> ClientReply:
    return refuse_everything(me, request)


def refuse_appends(me: NodeState, request: ClientRequest) -> ClientReply | None:
    return (
        refuse_everything(me, request)
        if isinstance(request.command, Append)
        else answer_client_request(me, request)
    )


def leave_unanswered(me: NodeState, request: ClientRequest) -> None:
    return None


@pytest.mark.parametrize(
    "rules",
    [
        REFUSING,
        Rules(answer_client_request=refuse_writes),
        Rules(answer_client_request=refuse_appends),
        Rules(answer_read=leave_unanswered),
    ],
)
def test_converged_cluster_that_answers_no_client_is_not_live(rules: Rules) -> None:
    cluster = led(3, rules=rules)
    not_live = why_not_live_after_heal(cluster)
    assert not_live is not None
    assert (not_live.kind, not_live.property) == ("unanswered", "Answered")
    assert "has had no answer to" in not_live.sentence
    assert re.search(f"healed: {cluster.leader} leads$", not_live.sentence)


def test_scenario_of_a_missing_convergence_leads_up_to_the_heal() -> None:
    """Else a replay heals another state, does not fail, and the rule seems not to be
    deterministic.
    """

    def ignore_some_refusals(me: NodeState, reply: AppendEntriesReply) -> None:
        if reply.success or reply.prev_log_index % 3:
            handle_append_entries_reply(me, reply)

    failure = run_seed(13, Rules(handle_append_entries_reply=ignore_some_refusals)).failure
    assert failure is not None
    assert failure.violation.property == CONVERGENCE
    assert any(
        isinstance(action, Submit) and action.command.key == PROBE_KEY
        for action in failure.scenario.actions
    )
    after_heal = failure.full_scenario.actions[len(failure.scenario.actions) :]
    assert not [action for action in after_heal if isinstance(action, Submit)]


def test_reads_must_not_wait_for_a_write_except_in_figure_2() -> None:
    rules = Rules(start_leading=lead_without_no_op)
    not_live = why_not_live(led(3, rules=rules))
    assert not_live is not None
    assert re.search("no-op.*§8", not_live.sentence)
    assert why_not_live(led(3, config=FIGURE_2, rules=rules)) is None


def test_client_that_has_waited_longest_is_named() -> None:
    cluster = led(3, rules=REFUSING)
    for name in ("C2", "C1"):
        cluster.submit("SET x 1", client=name)
        cluster.run_for(10)
    not_live = check_answered(cluster.view)
    assert not_live is not None
    assert not_live.sentence.startswith("C2 has waited since ")


@pytest.mark.slow
def test_hunt_finds_that_every_command_is_refused() -> None:
    found = hunt(REFUSING, seeds=[3], cores=1, on_progress=silent)
    assert found is not None
    assert found.violation.property == "Answered"
    names: dict[str, object] = {}
    exec(found.as_test(), names)
    with pytest.raises(AssertionError):
        names[f"test_the_run_with_seed_{found.seed}"]()  # type: ignore[operator]


def test_waiting_client_without_links_is_no_violation() -> None:
    cluster = led(3)
    cluster.set_link("C1", "S1", up=False)
    cluster.set_link("C1", "S2", up=False)
    cluster.set_link("C1", "S3", up=False)
    cluster.submit("SET x 1", client="C1")
    assert why_not_live(cluster) is None


def cluster_without_member(config: Config) -> Cluster:
    """A cluster that answers no client, and a removed server that still runs."""
    cluster = led(3, config=config, rules=REFUSING)
    removed = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.change_membership([name for name in cluster.server_ids if name != removed])
    cluster.run_for(2_000)
    assert removed not in cluster.view.configuration.members
    assert cluster.view.servers[removed].alive
    return cluster


@pytest.mark.parametrize("pre_vote, guard", [(True, True), (True, False), (False, True)])
def test_removed_server_that_cannot_disrupt_is_no_excuse(pre_vote: bool, guard: bool) -> None:
    not_live = why_not_live_after_heal(
        cluster_without_member(Config(pre_vote=pre_vote, leader_guard=guard, check_quorum=True))
    )
    assert not_live is not None
    assert not_live.property == "Answered"


def test_check_is_not_applicable_with_a_disruptive_server() -> None:
    """Thesis 4.2.3."""
    assert check_after_heal(cluster_without_member(Config(check_quorum=True))) == NOT_APPLICABLE


@pytest.mark.parametrize("config", [Config(loss=0.6), Config(delay_ms=(200, 400))])
def test_check_is_not_applicable_with_an_unreliable_network(config: Config) -> None:
    """No leader stays, whatever the rules are."""
    assert check_after_heal(Cluster(3, 1, config)) == NOT_APPLICABLE


def test_removed_server_that_is_down_is_not_disruptive() -> None:
    config = Config(check_quorum=True)
    cluster = cluster_without_member(config)
    assert has_disruptive_server(cluster.view, cluster.config)
    cluster.crash(
        next(name for name in cluster.server_ids if name not in cluster.view.configuration.members)
    )
    assert not has_disruptive_server(cluster.view, cluster.config)


# ---- while a quorum stays connected


def test_bridge_replaces_a_leader_without_quorum() -> None:
    cluster = led(config=PRODUCTION)
    old, bridge = connect_by_bridge_only(cluster)
    assert bridge in eligible_leaders(cluster.view, cluster.config)
    assert check_while_connected(cluster) == LivenessResult(("Answered",))
    assert (cluster.leader, cluster.leader == old) == (bridge, False)


def test_leader_that_never_steps_down_blocks_a_connected_quorum() -> None:
    cluster = led(config=PRODUCTION, rules=Rules(has_lost_majority=never_lose_a_majority))
    _, bridge = connect_by_bridge_only(cluster)
    result = check_while_connected(cluster)
    assert result.checked == ("Answered",)
    assert result.not_live is not None
    assert (result.not_live.property, result.not_live.kind) == ("Answered", "no leader")
    assert re.search(f"{bridge} could lead.*no leader", result.not_live.sentence)


def test_clients_are_answered_though_the_leader_receives_nothing() -> None:
    """All servers hear the leader, but it hears none, and check-quorum makes it step down
    (thesis 6.2).
    """
    cluster = led(config=PRODUCTION)
    leader = str(cluster.leader)
    for name in cluster.server_ids:
        if name != leader:
            cluster.set_link(name, leader, up=False)
    assert leader not in eligible_leaders(cluster.view, cluster.config)
    assert check_while_connected(cluster) == LivenessResult(("Answered",))
    assert cluster.leader not in (None, leader)


def test_chain_elects_a_server_with_a_majority() -> None:
    """The first leader is at the end of the chain."""
    cluster = led(config=PRODUCTION)
    chain = [str(cluster.leader), *(name for name in cluster.server_ids if name != cluster.leader)]
    for place, name in enumerate(chain):
        for other in chain[place + 2 :]:
            cluster.cut(name, other)
    assert set(eligible_leaders(cluster.view, cluster.config)) == set(chain[1:4])
    assert check_while_connected(cluster) == LivenessResult(("Answered",))
    assert cluster.leader in chain[1:4]


@pytest.mark.parametrize("switch", ["pre_vote", "check_quorum", "leader_guard"])
def test_check_is_not_applicable_without_leader_guarantees(switch: str) -> None:
    cluster = led(config=replace(PRODUCTION, **{switch: False}))
    assert check_while_connected(cluster) == NOT_APPLICABLE


def test_check_is_not_applicable_without_a_connected_quorum() -> None:
    cluster = led(3, config=PRODUCTION)
    leader = str(cluster.leader)
    behind, ahead = [name for name in cluster.server_ids if name != leader]
    cluster.isolate(behind)
    cluster.submit("SET x 1", through=leader)
    cluster.run_for(1_000)
    cluster.heal()
    cluster.cut(leader, ahead)
    cluster.pause(leader)
    assert eligible_leaders(cluster.view, cluster.config) == (ahead,)
    cluster.resume(leader)
    for name in cluster.server_ids:
        for other in cluster.server_ids:
            if name < other:
                cluster.cut(name, other)
    assert eligible_leaders(cluster.view, cluster.config) == ()
    assert check_while_connected(cluster) == NOT_APPLICABLE


@pytest.mark.parametrize(
    "inject_fault",
    [
        lambda cluster, name: cluster.pause(name),
        lambda cluster, name: cluster.crash(name),
        lambda cluster, name: cluster.set_clock_rate(name, 2),
        lambda cluster, name: cluster.set_disk(name, sync_fails=True),
        lambda cluster, name: cluster.set_disk(name, sync_ms=1_000),
    ],
)
def test_faulty_server_is_not_eligible(inject_fault: object) -> None:
    cluster = led(3)
    name = cluster.server_ids[0]
    inject_fault(cluster, name)  # type: ignore[operator]
    assert name not in eligible_leaders(cluster.view, cluster.config)


def test_time_limit_grows_with_the_number_of_servers() -> None:
    assert answer_limit_ms(Config(), 5) > answer_limit_ms(Config(), 3)


@pytest.mark.slow
@pytest.mark.parametrize("block", sample(range(2), every=2))
def test_raft_answers_clients_in_random_partial_partitions(block: int) -> None:
    config = PRODUCTION
    results = [
        run_seed(seed, faults=ONLY_PARTIAL_PARTITIONS, size=5, config=config)
        for seed in range(block * 10, block * 10 + 10)
    ]
    assert not [result.failure for result in results if result.failure]
    assert sum("Answered" in result.properties for result in results) >= 8


def test_a_heal_releases_held_messages() -> None:
    cluster = Cluster(3, seed=1)
    run_until_view(cluster, lambda view: view.messages)
    cluster.hold_message(min(cluster.view.messages))
    heal_all(cluster)
    assert not cluster.view.held_ms


@pytest.mark.slow
def test_answers_may_take_longer_while_little_is_in_flight() -> None:
    config = Config(
        max_entries_per_message=1,
        max_messages_in_flight=1,
        snapshot_every=2,
        snapshot_chunk_bytes=1,
        sync_ms=30,
    )
    assert run_seed(18, config=config).failure is None


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed, sessions",
    [(2, True), (5, False), (24, False)],
    ids=["without a leader at first", "after the heal", "by a later leader"],
)
def test_a_backlog_of_impatient_clients_may_be_worked_off(seed: int, sessions: bool) -> None:
    config = Config(
        max_entries_per_message=1,
        max_messages_in_flight=1,
        client_retry_ms=10,
        sync_ms=20,
        client_sessions=sessions,
    )
    assert run_seed(seed, config=config, size=3).failure is None


def test_progress_right_after_a_heal_is_no_excuse_for_a_later_standstill() -> None:
    def stop_at_five_waiting(me: NodeState) -> None:
        if me.log.last_index - me.commit_index < 5:
            advance_commit_index(me)

    config = Config(max_entries_per_message=1, max_messages_in_flight=1)
    rules = Rules(advance_commit_index=stop_at_five_waiting)
    assert run_seed(8, rules, wanted=CONVERGENCE, config=config, size=3).verdict == CONVERGENCE


@pytest.mark.parametrize(
    "size, config",
    [
        (1, Config(client_sessions=False, client_retry_ms=10)),
        (
            3,
            Config(delay_ms=(1, 2), late_replies_ms=(100, 100), session_timeout_ms=90),
        ),
        (
            3,
            Config(delay_ms=(1, 2), reply_delays_ms=(100, 100), session_timeout_ms=90),
        ),
    ],
    ids=[
        "a compare-and-set fails after a retry",
        "a session expires before a late reply",
        "or before a slow one",
    ],
)
def test_unknown_outcomes_that_the_configuration_causes_are_no_violation(
    size: int, config: Config
) -> None:
    assert why_not_live(Cluster(size, 4, config)) is None


def test_refused_compare_and_set_is_found_without_sessions() -> None:
    def refuse_cas(me: NodeState, request: ClientRequest) -> ClientReply | None:
        return (
            refuse_everything(me, request)
            if isinstance(request.command, Cas)
            else answer_client_request(me, request)
        )

    not_live = why_not_live_after_heal(
        led(
            3,
            config=Config(client_sessions=False),
            rules=Rules(answer_client_request=refuse_cas),
        )
    )
    assert not_live is not None
    assert "no answer to CAS" in not_live.sentence


def test_compare_and_set_that_a_server_calls_unknown_is_found_without_sessions() -> None:
    def forget_cas(me: NodeState, request: ClientRequest) -> ClientReply | None:
        unknown = ClientReply(
            request.client_id, request.sequence_num, me.id, ok=False, reason=Reason.SESSION_EXPIRED
        )
        return unknown if isinstance(request.command, Cas) else answer_client_request(me, request)

    not_live = why_not_live_after_heal(
        led(
            3,
            config=Config(client_sessions=False),
            rules=Rules(answer_client_request=forget_cas),
        )
    )
    assert not_live is not None
    assert "no answer to CAS" in not_live.sentence


@pytest.mark.parametrize("mode", [ReadMode.READ_INDEX, ReadMode.LEASE, ReadMode.STALE])
def test_a_mode_of_reads_that_is_never_answered_is_found(mode: ReadMode) -> None:
    def ignore_mode(me: NodeState, request: ClientRequest) -> ClientReply | None:
        return None if request.command.mode is mode else answer_read(me, request)

    not_live = why_not_live_after_heal(led(3, rules=Rules(answer_read=ignore_mode)))
    assert not_live is not None
    assert f"no answer to GET answered {mode.name}" in not_live.sentence


# ---- membership changes


def take_no_step(me: NodeState) -> None:
    pass


def test_membership_change_must_end() -> None:
    stuck, correct = (
        led(3, config=PRODUCTION, rules=Rules(advance_change=take_no_step)),
        led(3, config=PRODUCTION),
    )
    for cluster in (stuck, correct):
        cluster.add_server()
    missing = why_not_live_after_heal(stuck)
    assert missing is not None
    assert (missing.property, missing.kind) == (CONVERGENCE, "membership change")
    assert why_not_live_after_heal(correct) is None
    assert "S4" in correct.view.configuration.voters


def test_membership_change_of_an_earlier_leader_is_not_waited_for() -> None:
    cluster = led(3, config=PRODUCTION)
    leader = cluster.leader
    assert leader
    cluster.set_disk(leader, capacity_bytes=0)
    cluster.add_server()
    cluster.run_for(2_000)
    assert cluster.view.servers[leader].halted
    assert why_not_live_after_heal(cluster) is None


@pytest.mark.slow
def test_hunt_finds_a_membership_change_that_never_ends() -> None:
    faults = FaultMix(**dict.fromkeys(FaultMix.__struct_fields__, 0) | {"membership": 1})
    found = hunt(
        Rules(advance_change=take_no_step), faults=faults, seeds=5, cores=1, on_progress=silent
    )
    assert found is not None
    assert re.search("neither completed.*membership change", found.violation.sentence)


@pytest.mark.parametrize("seed", range(6))
def test_the_guard_of_a_leader_with_rare_heartbeats_need_not_stop_a_removed_server(
    seed: int,
) -> None:
    cluster = led(
        3, seed, Config(heartbeat_ms=120, delay_ms=(40, 40), check_quorum=True, leader_guard=True)
    )
    removed = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.isolate(removed)
    cluster.remove_server(removed)
    cluster.run_for(1_000)
    assert check_after_heal(cluster) == NOT_APPLICABLE


def test_liveness_is_not_exercised_where_a_failure_would_not_count() -> None:
    assert check_after_heal(led(3)).checked == ("Convergence", "Answered")
    assert check_after_heal(led(3, config=Config(loss=0.01))).checked == ()
