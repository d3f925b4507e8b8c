"""The planted bugs: each violates the property that it names, and the same actions violate nothing
with correct rules.
"""

import pytest
from helpers.paths import ROOT
from raftcore.bugs.fuzz_configs import FUZZ_CONFIGS

from raftcore import Cluster, Scenario
from raftcore.bugs import PLANTED_BUGS, PlantedBug
from raftcore.bugs.planted_bug import MANUAL_ELECTIONS
from raftcore.checks.liveness.convergence import why_not_converged
from raftcore.cluster.cluster import AnyRules
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.runner import run_seed
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.errors import ConditionNotReached

CATALOGUE = ROOT / "docs" / "planted_bugs.md"


def bug_id(bug: PlantedBug) -> str:
    return f"{bug.number} {bug.name}"


def has_converged(view: ClusterView) -> bool:
    return not why_not_converged(view)


each_planted_bug = pytest.mark.parametrize("bug", PLANTED_BUGS.values(), ids=bug_id)


# ---- triggers


@each_planted_bug
def test_trigger_violates_the_named_property(bug: PlantedBug) -> None:
    assert bug.symptom(bug.reproduce())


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
        bug.reproduce().run_until(has_converged, limit_ms=3_000)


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
    cluster.run_until(has_converged, limit_ms=5 * MANUAL_ELECTIONS.election_timeout_ms[1])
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
    "7": 7,
    "8": 324,
    "9": 29,
    "10": 38,
    "11": 5,
    "12": 4,
    "15": 345,
    "16": 76,
    "17": 6,
    "19": 82,
    "20": 53,
    "21": 4,
    "22b": 6,
    "24": 44,
    "25": 6,
    "26": 21,
    "27a": 13,
    "27b": 59,
    "28": 12,
    "31": 33,
    "35": 3,
    "38": 5,
    "40": 123,
    "41": 77,
}
"""Seeds that exposed a bug before. They are tried first."""


@pytest.mark.slow
@pytest.mark.parametrize("number", FUZZ_CONFIGS)
def test_random_testing_finds_the_bug_and_nothing_with_correct_rules(number: str) -> None:
    search, bug = FUZZ_CONFIGS[number], PLANTED_BUGS[number]

    def run(seed: int, rules: AnyRules) -> Failure | None:
        return run_seed(
            seed, rules, search.faults, search.property or bug.property, search.size, search.config
        ).failure

    seeds = sorted(range(search.seeds), key=lambda seed: seed != FOUND_BEFORE.get(number))
    seed = next((seed for seed in seeds if run(seed, bug.rules)), None)
    assert seed is not None
    assert run(seed, None) is None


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
    search = FUZZ_CONFIGS.get(bug.number)
    found = (
        f"{search.seeds} seeds{f' for {search.property}' if search.property else ''}"
        if search
        else "trigger only"
    )
    return (
        f"| {bug.number} | {bug.name} | {bug.description} | {bug.property} | {found} | "
        f"{bug.seen_in} |"
    )
