"""The planted bugs: each violates the property that it names, and the same actions violate nothing
with correct rules.
"""

import pytest
from helpers.paths import ROOT

from raftcore import Cluster, Config, Scenario
from raftcore.bugs import PLANTED_BUGS, PlantedBug
from raftcore.checks.liveness.convergence import why_not_converged
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached
from raftcore.fuzz.runner import run_seed
from raftcore.fuzz.runs.guided_run import GuidedRun
from raftcore.staging import MANUAL_ELECTIONS
from raftcore.trace.view import ClusterView

CATALOGUE = ROOT / "docs" / "use" / "reference" / "planted_bugs.md"


def bug_id(bug: PlantedBug) -> str:
    return f"{bug.number} {bug.name}"


def has_converged(view: ClusterView) -> bool:
    return not why_not_converged(view)


each_planted_bug = pytest.mark.parametrize("bug", PLANTED_BUGS.values(), ids=bug_id)


# ---- triggers


@each_planted_bug
def test_trigger_violates_the_named_property(bug: PlantedBug) -> None:
    cluster = bug.reproduce()
    assert bug.symptom(cluster)
    if cluster.violations and bug.number != "37":  # its trigger makes a disk lose entries
        assert cluster.violations[0].property in (bug.property, *bug.violates_first)


def test_bug_38_violates_nothing_in_a_restart_without_a_clock_change() -> None:
    cluster = Cluster(1, config=Config(sync_ms=30), rules=PLANTED_BUGS["38"].rules, checks="full")
    cluster.run_until_elected()
    cluster.crash("S1", power_loss=False)
    cluster.restart("S1")
    cluster.run_for(100)
    assert not cluster.violations


@pytest.mark.slow
@pytest.mark.parametrize("number, seed", [("9", 1_000_010), ("12", 1_000_008), ("15", 3_000_584)])
def test_bug_has_no_second_mistake(number: str, seed: int) -> None:
    """These runs have a joint election, a refusal without an index, and a failed sync."""
    bug = PLANTED_BUGS[number]
    failure = run_seed(seed, bug.rules, run_type=GuidedRun).failure
    assert not failure or failure.violation.property in (bug.property, *bug.violates_first)


LASTING = [
    bug
    for bug in PLANTED_BUGS.values()
    if bug.property == "Convergence" and bug.number not in ("36", "39")
]
"""Without 36 and 39, which show only while clients send commands or reads."""


@pytest.mark.slow
@pytest.mark.parametrize("bug", LASTING, ids=bug_id)
def test_cluster_that_does_not_converge_stays_so(bug: PlantedBug) -> None:
    with pytest.raises(ConditionNotReached):
        run_until_view(bug.reproduce(), has_converged, limit_ms=3_000)


@pytest.mark.slow
@each_planted_bug
def test_trigger_violates_nothing_with_correct_rules_and_the_cluster_converges_after_a_heal(
    bug: PlantedBug,
) -> None:
    cluster = bug.fixed().reproduce()
    # its disk loses acknowledged entries
    expected = ["Committed Is Durable"] if bug.number == "37" else []
    assert [violation.property for violation in cluster.violations] == expected
    assert bug.property == "Convergence" or not bug.symptom(cluster)

    cluster.heal()
    for server in cluster.view.servers.values():
        if not server.alive and not server.halted:
            cluster.restart(server.id)
    run_until_view(cluster, has_converged, limit_ms=5 * MANUAL_ELECTIONS.election_timeout_ms[1])
    assert [violation.property for violation in cluster.violations] == expected


@pytest.mark.slow
@each_planted_bug
def test_run_is_repeated_from_its_file_and_from_its_code(bug: PlantedBug) -> None:
    cluster = bug.reproduce()
    again = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    again.run_to(cluster.now_ms)
    assert again.trace.to_bytes() == cluster.trace.to_bytes()

    names: dict[str, Cluster] = {}
    exec(cluster.as_code(), names)
    assert names["cluster"].trace.to_bytes() == cluster.trace.to_bytes()


# ---- random testing, and the catalogue


FOUND_BEFORE = {
    "1": 1_000_003,
    "2": 1_000_002,
    "3": 1_000_005,
    "4": 1_000_000,
    "5": 1_000_001,
    "6": 1_000_001,
    "7": 1_000_006,
    "8": 1_000_024,
    "9": 1_000_001,
    "10": 1_000_017,
    "11": 1_000_023,
    "12": 1_000_006,
    "13": 1_000_002,
    "14a": 1_000_032,
    "14b": 1_000_014,
    "16": 1_000_024,
    "17": 1_000_007,
    "18": 1_000_022,
    "19": 1_000_010,
    "21": 1_000_009,
    "22a": 1_000_010,
    "22b": 1_000_010,
    "23": 1_000_066,
    "24": 1_000_183,
    "25": 1_000_030,
    "26": 1_000_257,
    "27a": 1_000_019,
    "27b": 1_000_000,
    "27d": 1_000_000,
    "29": 1_000_007,
    "30": 1_000_000,
    "31": 1_000_006,
    "32": 1_000_049,
    "33": 1_000_011,
    "34": 1_000_010,
    "35": 1_000_000,
    "36": 1_000_000,
    "37": 1_000_000,
    "38": 1_000_108,
    "39": 1_000_003,
    "40": 1_000_032,
    "41": 1_000_033,
    "42": 1_000_009,
    "43": 1_000_000,
    "44": 1_000_002,
    "45": 1_000_000,
    "46": 1_000_014,
    "47": 1_000_014,
    "20": 2_000_919,
    "28": 2_002_590,
    "15": 2_499,
}
"""Seeds with which a hunt has found each bug but 27c. The search begins there."""


@pytest.mark.slow
@pytest.mark.parametrize("number", FOUND_BEFORE)
def test_search_without_hints_finds_the_bug_and_nothing_with_correct_rules(number: str) -> None:
    bug, first = PLANTED_BUGS[number], FOUND_BEFORE[number]
    seeds = range(first, first + 2_000)
    runs = ((seed, run_seed(seed, bug.rules, run_type=GuidedRun)) for seed in seeds)
    seed, result = next((seed, result) for seed, result in runs if result.failure)
    assert result.verdict in (bug.property, *bug.violates_first)
    assert run_seed(seed, run_type=GuidedRun).failure is None


def test_catalogue_lists_all_planted_bugs() -> None:
    catalogue, _, _ = CATALOGUE.read_text(encoding="utf-8").partition("| # | bounds |")
    lines = catalogue.splitlines()
    assert [line for line in lines if line.startswith("| ") and line[2].isdigit()] == [
        row(bug) for bug in PLANTED_BUGS.values()
    ]
    numbers = {int(bug.number.rstrip("abcd")) for bug in PLANTED_BUGS.values()}
    assert numbers == set(range(1, max(numbers) + 1))
    assert len({bug.name for bug in PLANTED_BUGS.values()}) == len(PLANTED_BUGS)


def row(bug: PlantedBug) -> str:
    return f"| {bug.number} | {bug.description} | {bug.property} | {bug.seen_in} |"
