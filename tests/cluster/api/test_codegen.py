"""Generated code repeats a run, and generated tests assert its result."""

from importlib import import_module
from pathlib import Path
from textwrap import dedent
from typing import Any, get_args

import pytest
from msgspec.structs import replace

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config, ReadMode, Role, Rules, diff
from raftcore.cluster.api.codegen import as_code
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.extensions import stickiness
from raftcore.errors import RaftLabError, UnknownRulesError
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.custom_rule import CustomRule
from raftcore.vocabulary.messages import RequestVoteReply


def everything_done() -> Cluster:
    cluster = Cluster(
        3,
        seed=7,
        config=replace(PRODUCTION, reads=ReadMode.LEASE, sync_ms=2),
        rules={"S3": Rules(hears_leader=stickiness.hears_leader)},
    )
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.client("C1").set("x", 'it\'s "1"')
    cluster.submit(Get("x y", ReadMode.STALE), client="C2", through="S2")
    cluster.set_link("S1", "S2", loss=0.25, delay_ms=(5, 40.125))
    cluster.partition({"S1"}, {"S2", "S3", "C1"})
    cluster.run_for(100 / 3)
    cluster.heal()
    cluster.set_disk("S1", sync_ms=7)
    cluster.swap_rules(Rules(hears_leader=stickiness.hears_leader), "S2")
    cluster.set_clock_rate("S2", 1.5)
    cluster.set_config(election_timeout_ms=(200, 400), delay_ms=(5, 25), loss=0)
    cluster.crash("S3")
    cluster.flip_bit("S1")
    cluster.run_for(500)
    cluster.restart("S3")
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.take_snapshot(cluster.leader)
    run_until_view(
        cluster,
        lambda view: (
            view.servers[view.leader].commit_index == view.servers[view.leader].log.last_index
        ),
    )
    cluster.add_server()
    cluster.run_for(1_000)
    for server in ("S1", "S2"):
        cluster.pause(server)
        cluster.isolate(server)
        cluster.resume(server)
    cluster.time_out(
        next(name for name in ("S1", "S2") if cluster.view.servers[name].role is not Role.LEADER)
    )
    cluster.heal()
    cluster.run_for(3_000)
    cluster.transfer_leadership(next(name for name in ("S1", "S2") if name != cluster.leader))
    cluster.run_for(777.7)
    cluster.set_timers(
        {name: 100 for name, server in cluster.view.servers.items() if server.role is Role.FOLLOWER}
    )
    act_on_messages(cluster)
    cluster.start_workload(rate=30)
    cluster.start_nemesis("pause", every_ms=200, duration_ms=20)
    cluster.run_for(300)
    cluster.stop_nemesis()
    cluster.stop_workload()
    spare = cluster.create_server()
    cluster.crash(spare)
    cluster.wipe(spare)
    return cluster


def act_on_messages(cluster: Cluster) -> None:
    run_until_view(cluster, lambda view: len(view.messages) >= 2)
    one, other = sorted(cluster.view.messages)[:2]
    cluster.hold_message(one)
    cluster.delay_message(other, 5)
    cluster.duplicate_message(one)
    cluster.drop_message(other)
    cluster.run_for(30)
    cluster.release_message(one)


def test_generated_code_repeats_the_run() -> None:
    cluster = everything_done()
    cell: dict[str, Any] = {}
    exec(cluster.as_code(), cell)
    assert diff(cell["cluster"], cluster) is None
    assert {type(action) for action in cluster.scenario.actions} == set(get_args(act.Action))


def test_generated_test_fails_for_another_run() -> None:
    cluster = everything_done()
    module: dict[str, Any] = {}
    text = cluster.as_test()
    exec(text, module)
    (test,) = [value for name, value in module.items() if name.startswith("test_")]
    test()
    exec(text.replace("seed=7", "seed=8"), module)
    with pytest.raises((AssertionError, RaftLabError)):
        module[test.__name__]()


def assertions(cluster: Cluster) -> str:
    """The generated test after the run itself. It passes."""
    text = cluster.as_test()
    module: dict[str, Any] = {}
    exec(text, module)
    next(value for name, value in module.items() if name.startswith("test_"))()
    return dedent(text[text.index("    assert cluster.leader") :])


def test_generated_test_asserts_leader_committed_entries_and_answers() -> None:
    cluster = Cluster(5, seed=7)
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.client("C1").set("x", 1)
    cluster.client("C1").get("x")
    cluster.crash(cluster.leader)
    cluster.run_for(500)
    cluster.submit("SET y 2", client="C2")
    assert "def test_s1_leads_term_2_at_948_ms() -> None:" in cluster.as_test()
    assert (
        assertions(cluster)
        == """\
assert cluster.leader == 'S1'

s1 = cluster.servers['S1']
assert s1.term == 2
assert s1.commit_index == 4
assert s1.log[4].term == 2
assert s1.kv_store == {'x': 1}

assert operation_1.outcome == 'ok'  # SET x 1
assert operation_2.outcome == 'ok'  # GET x
assert operation_2.result() == 1
assert not operation_3.done()
"""
    )


def test_generated_test_of_a_run_between_two_events_of_one_moment_passes() -> None:
    """The answers of the followers arrive together, and the second one commits the entry."""
    cluster = Cluster(5, seed=1, config=Config(delay_ms=(10, 10)))
    leader = cluster.run_until_elected()
    run_until_view(
        cluster,
        lambda view: any(
            progress.match_index for progress in view.servers[leader].progress.values()
        ),
    )
    assert cluster.view.servers[leader].commit_index == 0
    assert f"assert {leader.lower()}.commit_index == 1" in assertions(cluster)


def test_generated_test_of_a_run_without_delays_passes() -> None:
    """All that follows the last action happens at the same time."""
    cluster = Cluster(3, seed=1, config=replace(FIGURE_2, delay_ms=(0, 0), sync_ms=0))
    cluster.time_out("S1")
    assert "assert cluster.leader == 'S1'" in assertions(cluster)


def test_generated_test_shows_two_leaders() -> None:
    cluster = Cluster(5, seed=7, config=Config(pre_vote=True, leader_guard=True))
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.isolate(cluster.leader)
    cluster.run_for(900)
    assert (
        "assert {server.id: server.term for server in leaders} == {'S2': 2, 'S4': 1}"
        in assertions(cluster)
    )


def test_generated_test_of_a_run_without_a_leader_asserts_what_is_committed() -> None:
    cluster = Cluster(3, seed=7)
    assert assertions(cluster) == "assert cluster.leader is None\n"
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.client("C1").set("x", 1)
    for server in cluster.server_ids:
        cluster.isolate(server)
    cluster.run_for(1_000)
    assert "cluster.leader is None" in assertions(cluster)
    assert "kv_store == {'x': 1}" in assertions(cluster)


def test_assertions_do_not_grow_with_the_run() -> None:
    cluster = Cluster(3, seed=7)
    cluster.run_until(lambda cluster: cluster.leader)
    sizes = []
    for first in (100, 200):
        for number in range(first, first + 100):
            cluster.client("C1").set(f"key {number}", 'a "quoted"\n\x00 value' * 3)
        sizes.append(len(assertions(cluster)))
    assert sizes[1] < sizes[0] + 20  # some numbers have one more digit
    assert "30 of these 200" in cluster.as_test()


def test_generated_test_asserts_each_value_of_twenty_keys() -> None:
    cluster = Cluster(3, seed=7)
    values = {f"shop/shelf {number}": [number, f"item {number}"] for number in range(20)}
    for key, value in values.items():
        cluster.client("C1").set(key, value)
    text = assertions(cluster)
    for key, value in values.items():
        assert f".kv_store[{key!r}] == {value!r}" in text


def test_generated_code_names_the_rules_to_define() -> None:
    cluster = Cluster(
        3,
        rules=Rules(
            answer_request_vote=lambda me, _ask: RequestVoteReply(
                me.current_term, me.id, vote_granted=False
            )
        ),
    )
    assert "# The rule answer_request_vote was" in cluster.as_code()


OWN_RULES = """
from raftcore.consensus import election
def cluster(me, request):
    return election.answer_request_vote(me, request)
def Rules(me):
    election.start_election(me)
"""


def test_generated_code_renames_rules_whose_names_it_uses_itself(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "own_rules.py").write_text(OWN_RULES)
    monkeypatch.syspath_prepend(tmp_path)
    own = import_module("own_rules")
    cluster = Cluster(3, rules=Rules(answer_request_vote=own.cluster, start_election=own.Rules))
    cluster.run_for(500)
    cell: dict[str, Any] = {}
    exec(as_code(cluster.scenario, cluster.now_ms, trusted=True), cell)
    assert diff(cell["cluster"], cluster) is None


@pytest.mark.parametrize(
    "function",
    [
        "raftcore._support.atomic_files:os.system",
        "raftcore._support.atomic_files:Path",
        "raftcore.user_code.common.errors:safe_repr",
    ],
)
def test_a_name_that_leads_out_of_the_package_is_neither_pasted_nor_imported(function: str) -> None:
    scenario = replace(
        Cluster(3).scenario,
        rules=(CustomRule(None, "start_election", function, importable=True),),
    )
    code = as_code(scenario, 500.0)
    assert "from raftcore." not in code
    assert "Rules(start_election=my_start_election)" in code
    with pytest.raises(UnknownRulesError, match="not a function defined there"):
        Cluster.from_scenario(scenario)


def test_a_class_is_not_imported_as_a_rule() -> None:
    rule = CustomRule(
        None, "start_election", "raftcore.arguments.keywords:KeywordsOnly", importable=True
    )
    with pytest.raises(UnknownRulesError, match="not a function defined there"):
        Cluster.from_scenario(replace(Cluster(3).scenario, rules=(rule,)))
