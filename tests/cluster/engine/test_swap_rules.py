"""Rules swapped in a running cluster: Raft's state stays, the run can be repeated, and a refused
swap changes nothing.
"""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
from helpers.interrupt_at_line import at_line

from raftcore import Cluster, Config, Rules, Scenario, diff
from raftcore.cluster.api.forks import begin_fork
from raftcore.consensus import election
from raftcore.consensus.extensions import stickiness, transfer
from raftcore.consensus.state import NodeState
from raftcore.errors import ConfigError, RuleError, ServerNotFound, UnknownRulesError
from raftcore.recording import Recording
from raftcore.texts.events import event_text
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.custom_rule import CustomRule
from raftcore.vocabulary.events import Acted
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply


def deny_all(me: NodeState, _request: RequestVote) -> RequestVoteReply:
    return RequestVoteReply(me.current_term, me.id, vote_granted=False)


def forget_vote(me: NodeState, request: RequestVote) -> RequestVoteReply:
    me.voted_for = None
    return election.answer_request_vote(me, request)


def running_cluster(**options: Any) -> Cluster:
    cluster = Cluster(3, seed=7, checks="full", **options)
    cluster.client("C1").set("x", 1)
    return cluster


def test_the_state_stays_and_the_next_message_is_handled_by_the_new_rule() -> None:
    cluster = running_cluster()
    before = cluster.view
    cluster.swap_rules(Rules(answer_request_vote=deny_all))
    assert cluster.view.servers == before.servers
    cluster.crash(cluster.leader)
    cluster.run_for(3_000)
    assert cluster.leader is None
    cluster.swap_rules(Rules())
    cluster.run_until(lambda cluster: cluster.leader)
    assert cluster.client("C1").get("x") == 1
    assert not cluster.violations


def test_only_the_named_server_has_the_new_rule_also_after_a_restart() -> None:
    cluster = running_cluster(config=Config(check_quorum=True, leader_guard=True))
    cluster.swap_rules(Rules(answer_request_vote=deny_all), server="S2")
    cluster.crash("S2")
    cluster.restart("S2")
    cluster.create_server("S4")
    tables = {name: server.node.rules.custom for name, server in cluster._world.servers.items()}
    assert tables == {"S1": [], "S2": ["answer_request_vote"], "S3": [], "S4": []}


def test_a_wrong_rule_breaks_an_invariant_only_after_the_swap() -> None:
    cluster = running_cluster(config=Config(check_quorum=True))
    swapped_ms = cluster.now_ms
    cluster.swap_rules(Rules(answer_request_vote=forget_vote))
    for _ in range(40):
        for server in cluster.server_ids:
            if server != cluster.leader:
                cluster.time_out(server)
        cluster.run_for(100)
    assert cluster.violations
    assert all(violation.at_ms > swapped_ms for violation in cluster.violations)


def two_rules_of_one_name() -> list[Callable[..., Any]]:
    """Two functions of the same name, as after a cell was changed and executed again."""

    def make(granted: bool) -> Callable[..., Any]:
        def mine(me: NodeState, request: RequestVote) -> RequestVoteReply:
            return election.answer_request_vote(me, request) if granted else deny_all(me, request)

        return mine

    return [make(False), make(True)]


def test_a_run_with_swaps_is_repeated_byte_for_byte() -> None:
    cluster = running_cluster()
    for rule in two_rules_of_one_name():
        cluster.swap_rules(Rules(answer_request_vote=rule))
        cluster.time_out(next(name for name in cluster.server_ids if name != cluster.leader))
        cluster.run_for(500)
    assert diff(cluster.fork(), cluster) is None
    assert diff(cluster.fork().fork(), cluster) is None

    scenario = Scenario.from_json(cluster.scenario.to_json())
    names = [
        action.rules[0].function for action in scenario.actions if isinstance(action, act.SwapRules)
    ]
    assert [name.rpartition(".")[2] for name in names] == ["mine", "mine (2)"]
    with pytest.raises(UnknownRulesError, match=r"mine\. .*trust.*rules=Rulebook\(functions="):
        Cluster.from_scenario(scenario)
    again = Cluster.from_scenario(
        scenario, Rulebook(functions=dict(zip(names, two_rules_of_one_name(), strict=True)))
    )
    again.run_to(cluster.now_ms)
    assert diff(again, cluster) is None


def test_a_recording_keeps_the_swap(tmp_path: Path) -> None:
    cluster = running_cluster()
    cluster.swap_rules(Rules(answer_request_vote=deny_all), "S2")
    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    assert loaded.scenario == cluster.scenario
    assert diff(loaded, cluster) is None


def test_a_fork_knows_rules_that_another_thread_swaps_while_it_begins() -> None:
    cluster = running_cluster()
    swaps = []

    def swap() -> None:
        def mine(me: NodeState, request: RequestVote) -> RequestVoteReply:
            return forget_vote(me, request)

        swaps.append(Thread(target=cluster.swap_rules, args=(Rules(answer_request_vote=mine),)))
        swaps[-1].start()
        swaps[-1].join(0.01)  # it may have to wait for a lock of this thread

    for line in range(1, 30):
        with at_line(line, swap):
            begin_fork(cluster, cluster.now_ms)
        swaps[-1].join()


def test_copied_code_has_a_name_for_each_version_of_a_rule() -> None:
    cluster = running_cluster()
    first, second = two_rules_of_one_name()
    cluster.swap_rules(Rules(answer_request_vote=first), "S2")
    cluster.swap_rules(Rules(answer_request_vote=second))
    cluster.swap_rules(Rules(answer_request_vote=deny_all))
    cluster.swap_rules(Rules())
    code = cluster.as_code()
    assert "swap_rules(Rules(answer_request_vote=my_answer_request_vote), server='S2')" in code
    cell: dict[str, Any] = {"my_answer_request_vote": first, "my_answer_request_vote_2": second}
    exec(code, cell)
    cell["cluster"].run_to(cluster.now_ms)
    assert diff(cell["cluster"], cluster) is None


def test_a_rule_of_raftcore_is_imported_by_name_from_a_file() -> None:
    cluster = running_cluster()
    cluster.swap_rules(
        Rules(
            hears_leader=stickiness.hears_leader, answer_request_vote=transfer.answer_timeout_now
        ),
        "S3",
    )
    again = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    again.run_to(cluster.now_ms)
    assert diff(again, cluster) is None


@pytest.mark.parametrize(
    "rules, server, kind, said",
    [
        (Rules(answer_request_vote=deny_all), "S9", ServerNotFound, "no server 'S9'"),
        (
            Rules(answer_request_vote=partial(deny_all)),
            None,
            ConfigError,
            "has no name",
        ),
        (
            deny_all,
            None,
            ConfigError,
            r"table of rules.*Rules\(answer_request_vote=mine\)",
        ),
        (None, "S1", ConfigError, "table of rules"),
    ],
)
def test_a_refused_swap_changes_nothing(
    rules: Any, server: Any, kind: type[Exception], said: str
) -> None:
    cluster, untouched = running_cluster(), running_cluster()
    with pytest.raises(kind, match=said):
        cluster.swap_rules(rules, server)
    cluster.swap_rules(Rules(answer_request_vote=deny_all))
    untouched.swap_rules(Rules(answer_request_vote=deny_all))
    assert cluster.trace.to_bytes() == untouched.trace.to_bytes()
    assert cluster._world.rules == untouched._world.rules


@pytest.mark.parametrize(
    "rule, said",
    [
        (
            CustomRule(None, "vote", "raftcore.consensus.extensions.stickiness:hears_leader", True),
            "no rule 'vote'",
        ),
        (
            CustomRule(
                "S1", "hears_leader", "raftcore.consensus.extensions.stickiness:hears_leader", True
            ),
            "needs server=None",
        ),
        (
            CustomRule(None, "server", "raftcore.server:Server", True),
            "needs server=None",
        ),
        (
            CustomRule(None, "hears_leader", "os:getpid", True),
            "If you trust",
        ),
        (
            CustomRule(None, "hears_leader", "raftcore.consensus.election:nobody", True),
            "can't be imported here",
        ),
        (
            CustomRule(
                None,
                "start_election",
                "raftcore.consensus.extensions.pre_vote:answer_pre_vote",
                True,
            ),
            "start_election.*NodeState",
        ),
    ],
)
def test_a_swap_with_an_invalid_rule_name_is_refused_now_and_for_later(
    rule: CustomRule, said: str, subtests: pytest.Subtests
) -> None:
    cluster = running_cluster()
    before = cluster.scenario
    for at_ms in (cluster.now_ms, cluster.now_ms + 100):
        with (
            subtests.test(at_ms=at_ms),
            pytest.raises((ConfigError, UnknownRulesError), match=said),
        ):
            cluster.act(act.SwapRules(at_ms, (rule,)))
    cluster.run_for(200)
    assert cluster.scenario == before


def test_a_swapped_rule_that_raises_is_named() -> None:
    def broken(me: NodeState, request: RequestVote) -> RequestVoteReply:
        raise LookupError(request.candidate_id)

    cluster = running_cluster()
    cluster.swap_rules(Rules(answer_request_vote=broken))
    cluster.crash(cluster.leader)
    with pytest.raises(
        RuleError, match=r"the rule answer_request_vote \(broken\) raised LookupError"
    ):
        cluster.run_for(3_000)


def test_the_event_feed_shows_a_swap() -> None:
    cluster = running_cluster()
    cluster.swap_rules(Rules(answer_request_vote=deny_all), "S2")
    cluster.swap_rules(Rules())
    said = [
        event_text(event)
        for event in cluster.trace
        if isinstance(event, Acted) and isinstance(event.action, act.SwapRules)
    ]
    assert said == [
        f"action: use answer_request_vote = {__name__}:deny_all on S2",
        "action: use Raft's own rules on all servers",
    ]


def test_rules_for_an_unknown_server_are_refused_with_its_name():
    with pytest.raises(ServerNotFound, match="S7"):
        Cluster(size=3, rules={"S7": Rules()})
