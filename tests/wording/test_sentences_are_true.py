"""No sentence about a random run is false, with Raft's rules or wrong ones."""

import ast
import sys
from pathlib import Path

import pytest
from helpers.seeds import seeds
from wording.judge import ALL_KINDS, Findings
from wording.runs import staged_runs

RUNS_PER_CASE = 50

CALLERS = {"__main__", "judge", "own_rules", "runs", "said", "test_sentences_are_true"}
"""The modules that make runs and ask the lab about them. All others judge."""

VOCABULARY = {"events", "extension_messages", "membership", "messages"}

OPINIONS = {
    "AppendRefused",
    "LeaderRecognized",
    "PreVoteStarted",
    "ProgressChanged",
    "QuorumHeard",
    "VoteCounted",
    "VoteDenied",
}
"""The events in which a rule reports what it thinks."""


def judged(run_seeds: range) -> Findings:
    findings = Findings()
    for seed in run_seeds:
        findings.add_random_run(seed)
    return findings


def test_no_claim_is_false_in_a_few_runs() -> None:
    findings = judged(range(16))
    assert not findings.false, findings.report()
    assert findings.met


@pytest.fixture(scope="module")
def findings() -> Findings:
    """The verdicts on fixed runs, which between them have every kind of claim."""
    findings = judged(range(300))
    for name, cluster in staged_runs():
        findings.add(cluster.trace, name)
    return findings


@pytest.mark.slow
def test_no_claim_is_false(findings: Findings) -> None:
    assert not findings.false, findings.report()


@pytest.mark.slow
def test_each_kind_of_claim_is_made(findings: Findings) -> None:
    """If a kind is never made, its sentence has been reworded, and nothing checks it."""
    assert set(findings.met) == ALL_KINDS


@pytest.mark.slow
def test_each_so_and_because_is_part_of_a_claim(findings: Findings) -> None:
    assert not findings.unread, "\n".join(findings.unread.values())


@pytest.mark.slow
@pytest.mark.parametrize("case", seeds(1, weekly=10))
def test_no_claim_is_false_in_other_runs(case: int) -> None:
    start = 1_000 + case * RUNS_PER_CASE
    findings = judged(range(start, start + RUNS_PER_CASE))
    assert not findings.false, findings.report()


@pytest.mark.parametrize(
    "path",
    [path for path in sorted(Path(__file__).parent.glob("*.py")) if path.stem not in CALLERS],
    ids=lambda path: path.stem,
)
def test_the_checker_shares_nothing_with_what_it_checks(path: Path) -> None:
    imported = set()
    attributes = set()
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.Import):
            imported |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            imported |= {f"{node.module}.{alias.name}" for alias in node.names}
        elif isinstance(node, ast.Attribute):
            attributes.add(node.attr)
    for name in imported:
        match name.split("."):
            case ["raftcore", "vocabulary", module, *_]:
                assert module in VOCABULARY
            case ["wording", module, *_]:
                assert module not in CALLERS
            case [package, *_]:
                assert package in sys.stdlib_module_names
    assert OPINIONS.isdisjoint(attributes | {name.rpartition(".")[2] for name in imported})
