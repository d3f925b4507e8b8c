"""`hunt` finds a violation, shrinks it, and returns it as a scenario, a cluster, code
and a test.
"""

import multiprocessing
import sys
from collections.abc import Callable
from itertools import chain, count
from threading import Lock

import pytest
from helpers.broken_rules import deny_every_vote, read_at_once
from helpers.mentions import Mentions
from helpers.rule_changes import compare_terms_only
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore import FIGURE_2, PRODUCTION, Config, Rules, Scenario
from raftcore._support.stopwatch import Stopwatch
from raftcore.bugs import PLANTED_BUGS
from raftcore.consensus import election
from raftcore.consensus.extensions import pre_vote
from raftcore.consensus.state import NodeState
from raftcore.course import Tutorial
from raftcore.errors import ConfigError, RuleError
from raftcore.fuzz import Counterexample, FaultMix, hunt, runner, silent
from raftcore.fuzz.hunt import minimize
from raftcore.fuzz.reports.run_statistics import ALL_PROPERTIES
from raftcore.fuzz.runner import replay
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import TimeOut
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply


def yes(me: NodeState, request: RequestVote) -> RequestVoteReply:
    return True  # type: ignore[return-value]


def divide(me: NodeState, request: RequestVote) -> RequestVoteReply:
    return RequestVoteReply(request.term // 0, me.id, vote_granted=True)


def wait_at_first(me: NodeState) -> None:
    if me.now_ms < 1:
        raise ValueError("no election at the start")
    pre_vote.start_pre_vote(me)


MAJORITY = "Elected by Majority"


@pytest.fixture(scope="module")
def found() -> Counterexample:
    """A vote that is counted in another term."""
    result = hunt(PLANTED_BUGS["10"].rules, seeds=200, wanted=MAJORITY, cores=1)
    assert result
    return result


@pytest.mark.slow
def test_no_action_of_a_shrunk_failure_can_be_left_out(found: Counterexample) -> None:
    actions = found.scenario.actions
    assert 1 <= len(actions) <= 6
    assert len(actions) < found.actions
    until_ms = found.violation.at_ms + 1_000
    repeated = replay(found.scenario, found.rules, MAJORITY, until_ms)
    assert repeated
    assert repeated.violation == found.violation
    for place in range(len(actions)):
        shorter = replace(found.scenario, actions=actions[:place] + actions[place + 1 :])
        again = replay(shorter, found.rules, MAJORITY, until_ms)
        assert again is None or again.signature != repeated.signature


@pytest.mark.slow
def test_figure_8_is_shrunk_to_five_actions() -> None:
    figure_8 = hunt(PLANTED_BUGS["1"].rules, cores=1)
    assert figure_8
    assert len(figure_8.scenario.actions) <= 5
    run_the_test(figure_8, fails=True)


@pytest.mark.slow
def test_planted_bug_hunts_itself() -> None:
    found = PLANTED_BUGS["14b"].hunt(cores=1, on_progress=silent)
    assert found
    assert len(found.scenario.actions) <= 5
    run_the_test(found, fails=True)


def test_counterexample_opens_as_a_cluster(found: Counterexample) -> None:
    cluster = found.cluster()
    assert cluster.now_ms == found.violation.at_ms
    assert found.violation in cluster.violations
    assert cluster.scenario.actions == found.scenario.actions
    assert f"seed {found.seed}: {MAJORITY}" in str(found)


def test_counterexample_as_code_repeats_the_run(found: Counterexample) -> None:
    names: dict[str, object] = {}
    exec(found.as_code(), names)
    assert names["cluster"].trace.to_bytes() == found.cluster().trace.to_bytes()  # type: ignore[attr-defined]


def test_the_code_ends_with_the_violation_in_short_lines(found: Counterexample) -> None:
    comment = [line for line in found.as_code().splitlines() if line.startswith("# ")]
    assert " ".join(line.removeprefix("# ") for line in comment).endswith(str(found.violation))
    assert max(map(len, comment)) <= 70 < len(str(found.violation))


def test_the_code_for_a_node_has_no_settings_that_the_cluster_makes_itself() -> None:
    found = hunt(node=Tutorial, seeds=10, size=3, config=Config(), cores=1)
    assert found
    assert "Config" not in found.as_code()
    names: dict[str, object] = {}
    with pytest.raises(RuleError, match="index 1"):
        exec(found.as_code(), names)
    assert names["cluster"].config == found.cluster().config  # type: ignore[attr-defined]


def test_counterexample_as_test_fails_until_the_rule_is_corrected(found: Counterexample) -> None:
    run_the_test(found, fails=True)
    run_the_test(
        found,
        fails=False,
        correct=lambda text: text.replace(
            "Rules(handle_request_vote_reply=count_any_vote)", "None"
        ),
    )


def run_the_test(found: Counterexample, fails: bool, correct: Callable[[str], str] = str) -> None:
    names: dict[str, Callable[[], None]] = {}
    exec(correct(found.as_test()), names)
    test = names[f"test_the_run_with_seed_{found.seed}"]
    if fails:
        with pytest.raises(AssertionError):
            test()
    else:
        test()


@pytest.mark.slow
def test_two_cores_find_the_same_and_leave_no_process(found: Counterexample) -> None:
    """Also if the seeds have no end."""
    assert (
        hunt(PLANTED_BUGS["10"].rules, seeds=count(), wanted=MAJORITY, cores=2, on_progress=silent)
        == found
    )
    assert multiprocessing.active_children() == []


@pytest.mark.slow
def test_interrupted_hunt_leaves_no_process() -> None:
    def interrupt(message: str) -> None:
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        hunt(seeds=1_000, cores=2, on_progress=interrupt)
    assert multiprocessing.active_children() == []


def test_rules_that_cannot_be_pickled_are_tested_on_one_core() -> None:
    one_at_a_time = Lock()

    def answer(me: NodeState, request: RequestVote) -> RequestVoteReply:
        with one_at_a_time:
            return election.answer_request_vote(me, request)

    messages: list[str] = []
    mine = Rules(answer_request_vote=answer)
    assert hunt(mine, seeds=[7], cores=2, on_progress=messages.append) is None
    assert hunt(mine, seeds=[7], cores=1, on_progress=messages.append) is None
    note = messages[0].removeprefix("seed 7: no violation")
    assert note == Mentions("one core … one_at_a_time … answer … lock")
    assert messages[0::2] == [f"seed 7: no violation{note}", "seed 7: no violation"]
    assert messages[1] == f"{messages[3]}{note}"


def test_invalid_seed_is_refused_when_its_turn_comes() -> None:
    with pytest.raises(ConfigError, match="iterable of whole numbers"):
        hunt(seeds=chain([7], ["many"]), cores=1)  # type: ignore[list-item]


def test_undecided_run_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(runner, "MAX_CHECK_STEPS", 1)
    messages: list[str] = []
    assert hunt(faults="commands", seeds=[7], cores=1, on_progress=messages.append) is None
    assert (
        hunt(faults="commands", seeds=[7], wanted="Vote Once", cores=1, on_progress=messages.append)
        is None
    )
    assert [messages[0], messages[2]] == ["seed 7: undecided", "seed 7: no violation"]
    assert messages[1].startswith("1 run, 1 undecided: no violation\n")
    assert "Linearizability" in listed(messages[1], "not exercised")


def listed(summary: str, title: str) -> list[str]:
    return dict(line.split(": ", 1) for line in summary.splitlines())[title].split(", ")


def test_a_hunt_that_finds_nothing_says_what_it_has_exercised_and_what_not() -> None:
    messages: list[str] = []
    assert hunt(faults="crashes", seeds=2, size=3, cores=1, on_progress=messages.append) is None
    idle, never = (listed(messages[-1], title) for title in ("not exercised", "never occurred"))
    assert "Joint Quorum" in idle
    assert "Election Safety" not in idle
    assert "disk damaged" in never
    assert f"exercised: {len(ALL_PROPERTIES) - len(idle)} of {len(ALL_PROPERTIES)} " in messages[-1]


@pytest.mark.parametrize("node", [None, PlainRaft])
def test_the_printed_summary_is_brief_and_still_says_what_was_missed(
    node: type[PlainRaft] | None,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.setattr(sys, "ps1", "In : ", raising=False)
    assert hunt(node=node, faults="crashes", seeds=2, size=3, cores=1) is None
    summary = capsys.readouterr().out.rpartition("\r")[2]
    assert len(summary.split()) < 50
    assert " had nothing to judge" in summary
    assert ("The lab skipped" in summary) == (node is not None)


def test_a_situation_that_a_node_does_not_show_is_unknown() -> None:
    messages: list[str] = []
    hunt(node=PlainRaft, faults="timeouts", seeds=1, size=3, cores=1, on_progress=messages.append)
    [unknown] = [line for line in messages[-1].splitlines() if line.startswith("unknown")]
    for situation in ("vote refused for a log behind", "log mismatch", "quorum heard"):
        assert situation in unknown
        assert situation not in listed(messages[-1], "never occurred")
    assert "disk damaged" in listed(messages[-1], "never occurred")


def test_a_hunt_for_a_time_has_no_other_end(monkeypatch: pytest.MonkeyPatch) -> None:
    messages: list[str] = []
    monkeypatch.setattr(Stopwatch, "seconds", property(lambda _: len(messages)))
    monkeypatch.setattr(sys.modules[hunt.__module__], "DEFAULT_RUNS", 1)
    assert hunt(seconds=3, size=1, cores=1, on_progress=messages.append) is None
    assert messages[-1].startswith("3 runs: no violation")


@pytest.mark.slow
def test_correct_rules_have_no_counterexample() -> None:
    messages: list[str] = []
    assert hunt(seeds=[7, 11], cores=1, on_progress=messages.append) is None
    assert messages[:2] == ["seed 7: no violation", "seed 11: no violation"]
    assert messages[2].startswith("2 runs: no violation")


@pytest.mark.slow
def test_figure_2_is_not_blamed_for_retries_and_those_properties_are_not_exercised() -> None:
    messages: list[str] = []
    assert hunt(seeds=[6], cores=1, config=FIGURE_2, on_progress=messages.append) is None
    assert {"Client Integrity", "Linearizability"} <= set(listed(messages[-1], "not exercised"))
    assert hunt(seeds=[6], cores=1, config=FIGURE_2, wanted="Client Integrity")
    assert (
        "Client Integrity"
        in runner.run_seed(8, config=FIGURE_2, wanted="Client Integrity").properties
    )
    assert "Client Integrity" in runner.run_seed(8).properties


@pytest.mark.slow
def test_cluster_without_a_leader_needs_no_action() -> None:
    never = hunt(Rules(answer_request_vote=deny_every_vote), seeds=[5], cores=1)
    assert never
    assert never.violation.property == "Convergence"
    assert "there is no leader" in never.violation.sentence
    assert never.scenario.actions == ()
    assert never.cluster().now_ms == never.violation.at_ms
    run_the_test(never, fails=True)


@pytest.mark.slow
def test_linearizability_violation_is_found() -> None:
    stale = hunt(
        Rules(answer_read=read_at_once), seeds=range(8, 100), wanted="Linearizability", cores=1
    )
    assert stale
    assert len(stale.scenario.actions) <= 8
    run_the_test(stale, fails=True)


def test_exception_of_a_rule_is_a_violation() -> None:
    broken = hunt(Rules(answer_request_vote=divide), seeds=10, cores=1)
    assert broken
    assert broken.violation.property == "ZeroDivisionError in divide"
    assert "test_hunt.py" in broken.violation.sentence
    assert broken.scenario.actions == ()


def test_exception_of_a_rule_is_raised_while_another_property_is_wanted() -> None:
    with pytest.raises(
        RuleError, match=r"seed 0: the rule answer_request_vote \(divide\) raised ZeroDivisionError"
    ):
        hunt(Rules(answer_request_vote=divide), seeds=10, wanted="Election Safety", cores=1)


@pytest.mark.parametrize("timeout_s, expected_s", [(2, runner.RULE_CPU_LIMIT_S), (60, 60)])
def test_hunt_keeps_a_longer_timeout(timeout_s: float, expected_s: float) -> None:
    assert runner.with_long_timeout(Rulebook(timeout_s=timeout_s)).timeout_s == expected_s


def test_exception_at_time_0_opens_as_a_cluster() -> None:
    rules = Rulebook(everywhere=Rules(start_pre_vote=wait_at_first))
    failure = replay(
        Scenario(size=3, seed=1, actions=(TimeOut(0.0, "S1"),), config=PRODUCTION),
        rules,
        "ValueError in wait_at_first",
        0,
    )
    assert failure
    broken = minimize(1, failure, rules)
    assert broken.cluster().scenario.actions == broken.scenario.actions == (TimeOut(0.0, "S1"),)


@pytest.mark.slow
def test_lambda_is_tested_in_worker_processes() -> None:
    broken = hunt(
        Rules(
            answer_request_vote=lambda me, request: RequestVoteReply(
                divide(me, request).term, me.id, vote_granted=True
            )
        ),
        seeds=10,
        cores=2,
    )
    assert broken
    assert broken.violation.property == "ZeroDivisionError in divide"


def test_rule_with_a_wrong_return_type_is_named() -> None:
    with pytest.raises(
        RuleError,
        match=(r"answer_request_vote \(yes\) returned True.*RequestVoteReply"),
    ):
        hunt(Rules(answer_request_vote=yes), seeds=10, cores=1)


def test_single_kind_of_fault() -> None:
    assert hunt(Rules(answer_request_vote=divide), faults="crashes", seeds=1, cores=1)
    assert FaultMix.only(["crashes"]) == FaultMix(
        initial_logs=0,
        links=0,
        pauses=0,
        timeouts=0,
        partitions=0,
        membership=0,
        transfers=0,
        snapshots=0,
        clocks=0,
        timing=0,
        disks=0,
        bit_flips=0,
        leader_faults=0,
        reads=0,
        split_brains=0,
        messages=0,
        timers=0,
        partial_partitions=0,
        rejoins=0,
        lost_entries=0,
        promotions=0,
        long_snapshots=0,
    )


@pytest.mark.parametrize(
    "given, sentence",
    [
        (
            {"faults": "lightning"},
            "'lightning'.*commands, links, crashes",
        ),
        ({"faults": ["crashes", "floods"]}, "unknown kind of fault 'floods'"),
        ({"seeds": 0}, "seeds=0 .*1 or more"),
        ({"seeds": []}, "number of seeds"),
        ({"seeds": "many"}, "number of seeds"),
        ({"seeds": 1.5}, "number of seeds"),
        ({"seconds": 0}, "seconds=0 must be a number above 0"),
        ({"seconds": "30"}, "seconds='30' must be a number above 0"),
        ({"cores": 0}, "cores=0 must be a whole number"),
        ({"wanted": "Peace"}, "unknown property 'Peace'; choose from Election Safety"),
        ({"rules": "none"}, "must be one table"),
    ],
)
def test_invalid_arguments_are_refused(given: dict[str, object], sentence: str) -> None:
    with pytest.raises(ConfigError, match=sentence):
        hunt(**given)  # type: ignore[arg-type]


def test_invalid_fault_mix_is_refused() -> None:
    with pytest.raises(ConfigError, match="crashes=-1 must be a whole number"):
        FaultMix(crashes=-1)
    with pytest.raises(ConfigError, match="nothing would happen"):
        FaultMix(**dict.fromkeys(FaultMix.__struct_fields__, 0))


async def write_and_read(client):
    await client.set("x", "1")
    await client.get("x")


def test_a_counterexample_with_programs_keeps_the_settings_too():
    def commit_at_once(me):
        me.commit_to(me.log.last_index)

    rules = Rules(advance_commit_index=commit_at_once)
    config = Config(heartbeat_ms=40)
    counterexample = hunt(
        rules, config=config, workload=write_and_read, cores=1, on_progress=silent
    )
    assert counterexample.scenario.config.heartbeat_ms == 40


def test_a_counterexample_keeps_the_settings_that_the_hunt_was_given():
    rules = Rules(answer_request_vote=compare_terms_only)
    counterexample = hunt(rules, config=FIGURE_2, seeds=20, cores=1, on_progress=silent)
    assert not counterexample.scenario.config.client_sessions
