"""The convergence check of a lab, at the end of a run and at earlier moments."""

from collections.abc import Callable
from itertools import permutations

import pytest
from helpers.answers import answer_to
from helpers.mentions import Mentions
from msgspec.structs import replace

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config, Rules
from raftcore.bugs.availability import never_lose_a_majority, refuse_everything
from raftcore.checks.liveness.convergence import answer_limit_ms, convergence_limit_ms
from raftcore.checks.liveness.liveness_checker import LivenessChecker
from raftcore.consensus import election
from raftcore.consensus.extensions.membership import advance_change
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.events import Acted
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply
from raftcore.vocabulary.reasons import Reason
from widgets.play.frame import Frame
from widgets.play.run_checker import RunChecker
from widgets.views.checks.checks_panel import ChecksPanel

WAIT_MS = convergence_limit_ms(Config())


def vote_for_nobody(me: NodeState, request: RequestVote) -> RequestVoteReply:
    return election.refuse_vote(me, Reason.ALREADY_VOTED)


def commit_nothing(me: NodeState) -> None:
    pass


LEADERLESS = Rules(answer_request_vote=vote_for_nobody)


def sign(run: Cluster, at_ms: float | None = None, checking: RunChecker | None = None) -> str:
    """The overdue condition that the lab shows at this moment; "" if there is none."""
    moment_ms = run.now_ms if at_ms is None else at_ms
    view = run.trace.view_at(moment_ms)
    checked = (checking or RunChecker(run)).report_at(
        run.trace.position_at(moment_ms), paused=False, view=view
    )
    picture = ChecksPanel().view_state(Frame(view=view, check_report=checked))["overdue"]
    return f"{picture['title']}: {picture['sentence']}" if picture else ""


NO_LEADER = (
    f"The run has not converged: for {WAIT_MS:,.0f} ms there was no fault, "
    "but there is no leader with a majority."
)


def test_a_cluster_without_an_election_is_overdue_after_the_limit_and_not_at_earlier_moments() -> (
    None
):
    cluster = Cluster(3, rules=LEADERLESS)
    cluster.run_for(WAIT_MS + 4_000)
    checking = RunChecker(cluster)
    assert sign(cluster, checking=checking) == NO_LEADER
    assert sign(cluster, WAIT_MS - 1, checking) == ""
    assert sign(cluster, WAIT_MS + 1, checking) == NO_LEADER
    assert sign(cluster, 100, checking) == ""
    recorded = cluster.recording
    assert sign(recorded) == NO_LEADER


def test_a_cluster_with_constant_client_traffic_is_not_overdue() -> None:
    cluster = Cluster(5, seed=2)
    checking = RunChecker(cluster)
    behind = 0
    for number in range(180):
        cluster.submit(f"SET x {number}", client=f"C{number % 5 + 1}")
        cluster.run_for(77)
        leader = cluster.view.servers.get(cluster.leader or "")
        behind += leader is not None and any(
            it.last_applied < leader.log.last_index for it in cluster.view.servers.values()
        )
        assert sign(cluster, checking=checking) == ""
    assert behind > 100
    assert cluster.now_ms > WAIT_MS + 3_000


def test_an_action_starts_the_time_limit_again() -> None:
    cluster = Cluster(3, rules=LEADERLESS)
    cluster.run_for(WAIT_MS)
    cluster.pause("S1")
    cluster.resume("S1")
    cluster.run_for(WAIT_MS - 1)
    assert sign(cluster) == ""
    cluster.run_for(2)
    assert sign(cluster) == NO_LEADER


@pytest.mark.parametrize(
    "fault",
    [
        lambda cluster: cluster.set_disk("S1", sync_fails=True),
        lambda cluster: cluster.set_clock_rate("S1", 2),
        lambda cluster: (cluster.crash("S1"), cluster.crash("S2")),
        lambda cluster: cluster.set_link("S1", "S2", loss=0.1),
        lambda cluster: cluster.set_config(loss=0.1),
        lambda cluster: cluster.set_config(delay_ms=(10, 100)),
        lambda cluster: cluster.partition(["S1"], ["S2"], ["S3"]),
    ],
)
def test_while_a_fault_keeps_every_quorum_apart_nothing_is_overdue(
    fault: Callable[[Cluster], object],
) -> None:
    config = Config(
        check_quorum=True, leader_guard=True
    )  # so that nothing is promised to a quorum that stays connected
    cluster = Cluster(3, config=config, rules=LEADERLESS)
    fault(cluster)
    cluster.run_for(WAIT_MS + 3_000)
    assert sign(cluster) == ""


def test_a_follower_that_never_applies_what_its_leader_has_is_named() -> None:
    cluster = Cluster(3, rules=Rules(advance_commit_index=commit_nothing))
    cluster.run_for(WAIT_MS + 3_000)
    assert sign(cluster) == Mentions("no fault … S1 … not applied index 1")


def test_a_connected_quorum_without_a_leader_is_overdue() -> None:
    cluster = Cluster(
        5, seed=4, rules=Rules(has_lost_majority=never_lose_a_majority), config=PRODUCTION
    )
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.run_for(500)
    leader = cluster.leader
    bridge, *others = (name for name in cluster.server_ids if name != leader)
    for name in others:
        cluster.cut(leader, name)
        for other in others:
            if name < other:
                cluster.cut(name, other)
    cluster.run_for(WAIT_MS - 1_000)
    assert sign(cluster) == ""
    cluster.run_for(3_000)
    assert sign(cluster) == Mentions(f"{bridge} … quorum … no leader")


def test_with_correct_rules_the_same_cut_links_leave_nothing_overdue() -> None:
    cluster = Cluster(5, seed=4, config=PRODUCTION)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.partition(["S1", "S2", "S3"], ["S4", "S5"])
    cluster.run_for(WAIT_MS + 5_000)
    assert sign(cluster) == ""


def test_a_client_that_gives_up_in_a_healthy_cluster_is_overdue() -> None:
    cluster = Cluster(3, rules=Rules(answer_client_request=refuse_everything))
    cluster.run_for(WAIT_MS)
    cluster.submit("SET x 1")
    cluster.run_for(9_000)
    assert sign(cluster) == ""
    cluster.run_for(2_000)
    said = sign(cluster)
    assert said == Mentions(f"no answer … {WAIT_MS:,.0f} ms … C1 gave up … command 1 … 10,")
    patient = Cluster(
        3,
        config=Config(client_limit_ms=60_000),
        rules=Rules(answer_client_request=refuse_everything),
    )
    patient.run_for(WAIT_MS)
    patient.submit("SET x 1")
    patient.run_for(15_000)
    assert sign(patient) == Mentions("C1 … since 10,000 ms … command 1")


def test_a_client_whose_own_links_are_cut_is_not_overdue() -> None:
    cluster = Cluster(3, config=PRODUCTION)
    cluster.run_for(WAIT_MS)
    for name in cluster.server_ids:
        cluster.set_link("C1", name, up=False)
    cluster.run_for(WAIT_MS)
    cluster.submit("SET x 1", client="C1")
    cluster.run_for(12_000)
    assert cluster.view.completed[-1].ok is None
    assert sign(cluster) == ""


def test_the_memory_for_a_long_run_is_bounded() -> None:
    cluster = Cluster(3, rules=LEADERLESS)
    checking = RunChecker(cluster)
    for _ in range(12):
        cluster.run_for(WAIT_MS)
        sign(cluster, checking=checking)
    assert len(checking._liveness._views) <= 32
    assert checking._liveness._fault_times_ms == []


def sign_after_giving_up(cluster: Cluster) -> str:
    """What the lab shows when a new client has given up, long after the last fault."""
    cluster.run_for(WAIT_MS)
    assert answer_to(cluster, "SET x 1").ok is None
    return sign(cluster)


def test_a_client_that_gives_up_before_a_late_reply_is_not_overdue() -> None:
    config = Config(
        delay_ms=(1, 2),
        late_replies_ms=(100, 100),
        client_retry_ms=110,
        client_limit_ms=80,
    )
    assert sign_after_giving_up(Cluster(3, config=config)) == ""


def test_a_client_that_waits_for_no_redirect_is_not_overdue() -> None:
    config = Config(delay_ms=(20, 20), client_retry_ms=35, client_limit_ms=260)
    assert sign_after_giving_up(Cluster(9, config=config)) == ""


@pytest.mark.parametrize("retry_ms", [5, 300])
def test_a_client_may_give_up_at_servers_that_know_no_leader(retry_ms: float) -> None:
    cluster = Cluster(
        5, config=replace(PRODUCTION, delay_ms=(1, 1), client_retry_ms=retry_ms, client_limit_ms=80)
    )
    cluster.isolate("S1")
    cluster.isolate("S2")
    assert sign_after_giving_up(cluster) == ""


def test_a_client_may_give_up_during_a_short_backlog() -> None:
    """The backlog begins after the latest of the earlier moments that the check samples."""
    cluster = Cluster(
        3,
        config=Config(max_entries_per_message=1, max_messages_in_flight=1, client_limit_ms=300),
    )
    cluster.run_for(WAIT_MS + 1_300)
    for number in range(1, 31):
        cluster.submit("SET x 1", client=f"C{number}", through=cluster.leader)
    cluster.run_for(700)
    assert cluster.view.completed[-1].ok is None
    assert sign(cluster) == ""


def test_a_leader_that_is_paused_while_it_removes_itself_is_a_fault() -> None:
    """Only its own log has the configuration without it, so the other server still
    needs its vote.
    """
    cluster = Cluster(2, config=PRODUCTION)
    cluster.run_for(1_000)
    leader = cluster.leader
    assert leader
    cluster.remove_server(leader)
    cluster.pause(leader)
    cluster.run_for(WAIT_MS + 3_000)
    assert cluster.leader is None
    assert sign(cluster) == ""


def with_reordering(cluster: Cluster) -> Cluster:
    for source, target in permutations(cluster.server_ids, 2):
        cluster.set_link(source, target, reordering=1)
    return cluster


def test_reordering_that_makes_links_too_slow_for_the_timeouts_is_a_fault() -> None:
    cluster = with_reordering(Cluster(3, seed=1, config=Config(delay_ms=(60, 70))))
    checking = RunChecker(cluster)
    for _ in range(25):
        cluster.run_for(1_000)
        assert sign(cluster, checking=checking) == ""


def test_reordering_on_fast_links_excuses_nothing() -> None:
    cluster = with_reordering(Cluster(3, rules=LEADERLESS))
    cluster.run_for(WAIT_MS + 1)
    assert sign(cluster) == NO_LEADER


def send_no_heartbeat(me: NodeState, follower: str) -> None:
    pass


@pytest.mark.parametrize("config", [PRODUCTION, FIGURE_2], ids=["production", "Figure 2"])
def test_leaders_that_never_stay_are_overdue(config: Config) -> None:
    cluster = Cluster(3, seed=1, config=config, rules=Rules(start_heartbeat=send_no_heartbeat))
    cluster.run_for(WAIT_MS - 1)
    assert sign(cluster) == ""
    for _ in range(5):
        cluster.run_for(700)
        assert sign(cluster) == Mentions("no fault … no leader … term")


def test_one_change_of_the_leader_is_not_overdue() -> None:
    cluster = Cluster(3, seed=1, config=FIGURE_2)
    cluster.run_for(1_000)
    cluster.time_out(next(name for name in cluster.server_ids if name != cluster.leader))
    cluster.run_for(WAIT_MS + 1)
    assert sign(cluster) == ""


def test_a_client_that_has_waited_since_the_start_is_overdue() -> None:
    cluster = Cluster(
        3,
        config=Config(client_limit_ms=60_000),
        rules=Rules(answer_client_request=refuse_everything),
    )
    cluster.submit("SET x 1")
    cluster.run_for(WAIT_MS + answer_limit_ms(cluster.config, 3))
    assert sign(cluster) == ""
    cluster.run_for(1)
    assert sign(cluster) == Mentions("C1 … since 0 ms … command 1")


@pytest.mark.parametrize("at_ms", [0, 500, 1_000])
def test_a_command_that_is_refused_soon_after_the_start_is_overdue(at_ms: float) -> None:
    cluster = Cluster(3, rules=Rules(answer_client_request=refuse_everything))
    cluster.run_for(at_ms)
    assert answer_to(cluster, "SET x 1").ok is None
    cluster.client("C1").get("x")
    assert "C1 gave up on its command 1" in sign(cluster)


def take_no_step(me: NodeState) -> None:
    pass


def stay_joint(me: NodeState) -> None:
    if not me.configuration.is_joint:
        advance_change(me)


def promote_nobody(me: NodeState) -> None:
    if not me.configuration.learners:
        advance_change(me)


@pytest.mark.slow
@pytest.mark.parametrize("with_commands", [False, True])
@pytest.mark.parametrize(
    "rule, sentence, waits",
    [
        (take_no_step, "has neither completed nor abandoned the membership change", 2),
        (promote_nobody, "has neither completed nor abandoned the membership change", 5),
        (stay_joint, "the joint configuration has not ended", 2),
        (advance_change, "", 2),
    ],
)
def test_a_membership_change_that_never_ends_is_overdue(
    rule: Callable[[NodeState], None], sentence: str, waits: int, with_commands: bool
) -> None:
    cluster = Cluster(3, rules=Rules(advance_change=rule))
    cluster.run_for(1_000)
    cluster.change_membership(["S1", "S2", "S3", cluster.create_server(), cluster.create_server()])
    while cluster.now_ms < waits * WAIT_MS:
        if with_commands:
            cluster.submit("SET x 1")
        cluster.run_for(90)
    assert sentence in sign(cluster) if sentence else not sign(cluster)
    assert not sign(cluster, WAIT_MS)


def test_an_old_leader_does_not_end_the_change_of_a_new_one() -> None:
    cluster = Cluster(5, rules=Rules(advance_change=take_no_step))
    old = cluster.run_until_elected()
    cluster.run_for(500)
    cluster.add_server()
    cluster.pause(old)
    cluster.run_for(2_000)
    cluster.change_membership(cluster.server_ids)
    cluster.resume(old)
    cluster.run_for(2 * WAIT_MS)
    assert sign(cluster) == Mentions("neither completed")


def test_faults_count_without_their_actions_as_in_a_live_cluster() -> None:
    cluster = Cluster(3)
    for name in cluster.server_ids:
        cluster.crash(name)
    cluster.run_for(2 * WAIT_MS)
    for name in cluster.server_ids:
        cluster.restart(name)
    checker = LivenessChecker(cluster)
    checker.absorb([event for event in cluster.trace if type(event) is not Acted])
    assert checker.overdue_at(cluster.view) is None
