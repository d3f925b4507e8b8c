"""150 random runs of correct Raft, and the command line that runs thousands."""

import multiprocessing
import subprocess
import sys
from itertools import pairwise
from typing import Any

import pytest
from helpers.broken_rules import deny_every_vote

from raftcore import Config, Rules
from raftcore.__main__ import main
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.liveness.convergence import why_not_converged
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.fuzz import FaultMix, liveness_after_heal, runner, silent, swarm
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.liveness_after_heal import why_not_live_after_heal
from raftcore.fuzz.runner import run_seed
from raftcore.fuzz.workload import RandomRun
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.events import MessageDropped
from raftcore.vocabulary.reasons import Reason


@pytest.mark.slow
def test_raft_holds_in_random_runs_in_which_everything_happens() -> None:
    """A swarm in which nothing happens would find nothing."""
    result = swarm(seeds=150, cores=1, on_progress=silent)
    assert not [f"seed {seed}: {failure.violation}" for seed, failure in result.failed]
    assert not result.undecided
    rare = {"Figure 8, overwritten", "disk full"}  # test_situations.py triggers them
    assert {name for name, runs in result.situations.items() if runs < 10} <= rare
    assert not [name for name, runs in result.properties.items() if runs < 10]


@pytest.mark.slow
def test_run_is_deterministic_and_converges_after_a_heal() -> None:
    one, other = RandomRun(5), RandomRun(5)
    for run in (one, other):
        run.run_faults()
        assert why_not_live_after_heal(run.cluster) is None
    assert one.cluster.trace.to_bytes() == other.cluster.trace.to_bytes()
    one.cluster.run_for(500)  # followers learn that the last probe is committed
    assert why_not_converged(one.cluster.view) == ""
    assert all(earlier.at_ms <= later.at_ms for earlier, later in pairwise(one.cluster.trace))
    assert all(
        isinstance(event.reason, Reason)
        for event in one.cluster.trace
        if isinstance(event, MessageDropped)
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", [2, 6, 8])
def test_disruption_by_removed_servers_is_no_violation_without_leader_guard(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Thesis 4.2.3."""
    unguarded = Config(pre_vote=False, check_quorum=False, leader_guard=False)
    assert run_seed(seed, config=unguarded).verdict == "no violation"
    monkeypatch.setattr(liveness_after_heal, "has_disruptive_server", lambda *_: False)
    assert run_seed(seed, config=unguarded).verdict != "no violation", (
        "this run has no disruptive server"
    )


def test_fault_mix_limits_the_actions() -> None:
    run = RandomRun(1, faults=FaultMix.only(["crashes"]))
    run.run_faults()
    kinds = {type(action).__name__ for action in run.cluster.scenario.actions}
    assert kinds == {"Submit", "Crash", "Restart"}


# ---- swarm


BROKEN = Rules(answer_request_vote=deny_every_vote)


@pytest.mark.slow
def test_each_failure_is_reported_at_once_and_counted() -> None:
    reported: list[tuple[int, Failure]] = []
    counts: list[int] = []
    result = swarm(
        BROKEN,
        5,
        1,
        on_failure=lambda *failure: reported.append(failure),
        on_progress=lambda _: counts.append(len(reported)),
    )
    assert result.failed == tuple(reported)
    assert reported
    assert {failure.violation.property for _, failure in reported} == {"Answered", "Convergence"}
    assert counts == [sum(seed <= last for seed, _ in reported) for last in range(5)]
    assert str(result).endswith(f": {len(reported)} failed")


def test_swarm_reports_progress_and_stops_at_its_time_limit() -> None:
    messages: list[str] = []
    result = swarm(cores=1, limit_s=0.0, on_progress=messages.append)
    assert result.runs == 1
    assert messages[0].startswith("1 of 1,000 runs, 0 failed")


def test_swarm_counts_undecided_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(runner, "MAX_CHECK_STEPS", 1)
    messages: list[str] = []
    result = swarm(seeds=[8, 11], cores=1, on_progress=messages.append)
    assert (result.undecided, result.failed) == (2, ())
    assert messages[1].startswith("2 of 2 runs, 0 failed, 2 undecided, ")
    assert str(result).endswith(" s: 2 undecided")


@pytest.mark.slow
def test_two_cores_have_the_same_result() -> None:
    one, two = (swarm(seeds=range(3, 11), cores=cores, on_progress=silent) for cores in (1, 2))
    assert (one.runs, one.failed) == (two.runs, two.failed) == (8, ())
    assert (one.properties, one.situations) == (two.properties, two.situations)
    assert one.properties["Election Safety"] == one.situations["leader elected"] == 8
    assert 0 < one.properties["Joint Quorum"] < 8
    assert multiprocessing.active_children() == []


# ---- command line


def test_command_line_prints_the_table_and_the_verdict(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["swarm", "--seeds", "3", "--first", "44", "--cores", "1"]) == 0
    *table, _, verdict = capsys.readouterr().out.splitlines()
    assert verdict.startswith("3 runs in ")
    assert verdict.endswith(" s: no violation")
    assert table[0].split(maxsplit=1) == ["property", "of 3 runs"]
    assert f"{'Election Safety':40}{'3  100.0%':>18}" in table
    assert f"{'Joint Quorum':40}{'not exercised':>18}" in table
    assert f"{'truncation':40}{'2   66.7%':>18}" in table
    assert f"{'disk full':40}{'never':>18}" in table


def test_command_line_repeats_one_run(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["swarm", "--seed", "4711"]) == 0
    verdict, idle, situations = capsys.readouterr().out.splitlines()
    assert verdict == "seed 4711: no violation"
    assert idle.startswith("not exercised: ")
    assert "Joint Quorum" in idle.removeprefix("not exercised: ").split(", ")
    assert "truncation" in situations.removeprefix("situations: ").split(", ")


def test_command_line_repeats_and_shrinks_a_failure(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("raftcore.fuzz.command_line", "raftcore.custom_rules.rulebook"):
        monkeypatch.setattr(f"{name}.CORRECT", Rulebook.of(PLANTED_BUGS["2"].rules))
    assert main(["swarm", "--seeds", "2", "--cores", "1"]) == 1
    out = capsys.readouterr().out
    seed = out.split()[2].rstrip(":")
    line = out.splitlines()[0]
    assert line.startswith(f"FAILED seed {seed}: Vote Once")
    assert line.endswith(f"repeat: python -m raftcore swarm --seed {seed}")
    assert main(["swarm", "--seed", seed]) == 1
    out = capsys.readouterr().out
    assert "cluster = Cluster(" in out
    assert "0 actions" in out


def test_command_line_reports_progress_after_an_interrupt(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    begin = RandomRun.__init__

    def interrupted_at_42(run: RandomRun, seed: int, *given: Any) -> None:
        if seed == 42:
            raise KeyboardInterrupt
        begin(run, seed, *given)

    monkeypatch.setattr(RandomRun, "__init__", interrupted_at_42)
    assert main(["swarm", "--seeds", "1000", "--first", "40", "--cores", "1"]) == 130
    assert capsys.readouterr().out.startswith("interrupted: 2 of 1,000 runs, 0 failed, ")


@pytest.mark.parametrize(
    "arguments, sentence",
    [
        (["swarm", "--seeds", "0"], "'0' must be a whole number, 1 or more"),
        (["swarm", "--seeds", "many"], "'many' must be a whole number"),
        (["swarm", "--seed", "x"], "invalid int value: 'x'"),
        (["swarm", "--cores", "-1"], "'-1' must be a whole number"),
        (["sworm"], "invalid choice: 'sworm'"),
        ([], "required: command"),
    ],
)
def test_invalid_arguments_are_refused(
    arguments: list[str], sentence: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as refused:
        main(arguments)
    assert refused.value.code == 2
    assert sentence in capsys.readouterr().err


@pytest.mark.slow
def test_command_line_in_a_process() -> None:
    line = [sys.executable, "-m", "raftcore", "swarm", "--seeds", "8", "--cores", "2"]
    done = subprocess.run(line, capture_output=True, check=True, text=True)
    assert all(" of 8 runs, " in line for line in done.stderr.splitlines())
    assert "8 runs in" in done.stdout


@pytest.mark.parametrize("seeds", [0, "12", None, ["x"]])
def test_invalid_seeds_are_refused(seeds: Any) -> None:
    with pytest.raises(ConfigError, match="must be a number of seeds"):
        swarm(seeds=seeds)


def test_a_leadership_that_a_sole_voter_lost_before_its_sync_does_not_count() -> None:
    """S1 leads term 30 in memory only, restarts in term 13, and commits in term 14."""
    assert run_seed(496_296).failure is None
