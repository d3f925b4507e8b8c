"""Each step of a counterexample is a true sentence, and its heading counts the steps."""

import re
from typing import Any, get_args

import pytest

from raftcore import Cluster, Scenario
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.violation import Violation
from raftcore.fuzz import Counterexample, hunt, silent
from raftcore.fuzz.reports.story import planned_steps, steps_of
from raftcore.narration import narrate
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.custom_rule import CustomRule
from tests.helpers.transfers import SETUP, money_is_kept, transfer

CODE = re.compile(r"\w\(|[=\[\]{}]|\B'|\b(True|False|None|UNSET)\b|\.\d{4}")

FACTS: list[tuple[act.Action, str]] = [
    (act.Crash(0, "S1"), "S1 crash"),
    (act.Crash(0, "S1", power_loss=False), "S1 .*killed"),
    (act.Restart(0, "S1"), "S1 .*restart"),
    (act.Pause(0, "S1"), "S1 .*pause"),
    (act.Resume(0, "S1"), "S1 .*resume"),
    (act.TimeOut(0, "S1"), "S1.* timer"),
    (act.SetTimers(0, {"S1": 20.0, "S2": 1 / 3}), "S1 in 20 ms.*S2 in 0.33 ms"),
    (act.SetLink(0, "S1", "S2", up=False), "S1 to S2 .*cut"),
    (act.SetLink(0, "S1", "S2", True, (1, 100), 0.1, 0.2, 0), "restored.*1 to 100.*10 %.*20 %.*no"),
    (act.Partition(0, (("S2",),)), r"S2 \| S1 S3"),
    (act.Partition(0, (("S2", "C1"),)), "C1 .*only S2"),
    (act.Isolate(0, "S1"), "S1 .*cut off"),
    (act.Heal(0), "all links"),
    (act.SetConfig(0, (150, 300), 50, (5, 5), 0.5), "150 to 300 ms.*50 ms.*by 5 ms.*50 %"),
    (act.Submit(0, "C1", Get("x")), "C1 .*GET x"),
    (act.CreateServer(0, "S4"), "S4 .*created"),
    (act.ChangeMembership(0, ("S1", "S2"), ("S3",)), "voters .*S1 and S2.*learners .*S3"),
    (act.TransferLeadership(0, "S2"), "leadership to S2"),
    (act.TakeSnapshot(0, "S1"), "S1 .*snapshot"),
    (act.SetClockRate(0, "S1", 1.25), "S1 .*125 %"),
    (act.SetDisk(0, "S1", 30, True, 500, True, True), "30 ms.*can't sync.*500.*lose.*can't be"),
    (act.SetDisk(0, "S1", 0, False, None, False, False), " 0 ms.*can sync.*no .*keeps.*can be"),
    (act.Wipe(0, "S1"), "disk .*S1"),
    (act.FlipBit(0, "S1"), "bit .*S1"),
    (act.SwapRules(0, ()), "all servers .*own rules"),
    (act.SwapRules(0, (CustomRule(None, "answer_read", "a:b", True),), "S1"), "S1 .*answer_read"),
    (act.DropMessage(0, 1), "lost"),
    (act.DuplicateMessage(0, 1), "second time"),
    (act.HoldMessage(0, 1), "held"),
    (act.ReleaseMessage(0, 1), "released"),
    (act.DelayMessage(0, 1, 40), "delayed .*40 ms"),
    (act.StartWorkload(0, 10), "10 clients .*20 a second"),
    (act.StartWorkload(0, 3, programs=("buy", "sell")), "C101 and C103 .*buy.*C102 .*sell"),
    (act.StopWorkload(0), "stops"),
    (act.StartNemesis(0), "2,000 ms.*crash"),
    (act.StopNemesis(0), "end"),
]


def test_every_kind_of_action_is_a_sentence_with_its_facts() -> None:
    assert {type(action) for action, _ in FACTS} == set(get_args(act.Action))
    for action, facts in FACTS:
        (step,) = planned_steps(Scenario(size=3, seed=0, actions=(action,)))
        assert re.search(facts, step.text)
        assert not CODE.search(step.text)


def test_a_partition_tells_which_client_is_back_in_the_steps_and_in_the_lab() -> None:
    cluster = Cluster(size=3)
    for clients, facts in [
        (["C1", "C2"], "^C1 and C2 are cut off"),
        (["C2"], "^C1 .*again; C2 is still cut off"),
        (cluster.server_ids, "^C2 .*again"),
    ]:
        cluster.run_for(1)
        cluster.partition(clients)
        assert re.search(facts, steps_of(cluster.trace)[-1].text)
        assert re.search(facts, narrate(cluster.trace, len(cluster.trace)).text)
    assert "cluster.partition(['C2'])" in cluster.as_code()


def assert_reads_plainly(found: Counterexample | None) -> None:
    assert found
    steps = re.findall(r"^ *\d+\. +[\d,]+ ms  (.*)", str(found), re.MULTILINE)
    assert re.findall(r"^(\d+) steps?\b", str(found), re.MULTILINE) == [str(len(steps))]
    for step in steps:
        assert re.match(r"C\d+: ", step) or not CODE.search(step)


@pytest.mark.slow
@pytest.mark.parametrize("bug", ["1", "7", "10"])
def test_the_counterexample_of_a_planted_bug_reads_plainly(bug: str) -> None:
    assert_reads_plainly(PLANTED_BUGS[bug].hunt(cores=1, on_progress=silent))


def test_the_commands_of_programs_count_as_steps() -> None:
    async def payer(client: Any) -> None:
        await client.get("ada")
        await client.call("transfer", "ada", "ada", 1)

    said: list[str] = []
    found = hunt(
        commands=[transfer],
        invariants=[money_is_kept],
        setup=SETUP,
        workload=payer,
        cores=1,
        on_progress=said.append,
    )
    assert_reads_plainly(found)
    assert not re.search(r"\d actions?", "\n".join([*said, str(found), repr(found)]))


def test_a_step_names_the_message_that_is_lost() -> None:
    cluster = Cluster(size=2)
    cluster.time_out("S1")
    while not cluster.view.messages:
        cluster.run_for(0.1)
    cluster.drop_message(min(cluster.view.messages))
    violation = Violation("Linearizability", cluster.now_ms, "", (), ())
    found = Counterexample(0, cluster.scenario, violation, 2, Rulebook())
    assert_reads_plainly(found)
    assert re.search("Vote from S1 to S2 .*lost", str(found))
