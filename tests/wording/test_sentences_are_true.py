"""No sentence about a random run is false, with Raft's rules or wrong ones."""

import ast
import sys
from pathlib import Path

import pytest
from helpers.samples import ALL_CASES
from helpers.seeds import FIRST_SEED, seeds
from wording.judge import ALL_KINDS, Findings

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


@pytest.mark.slow
def test_no_claim_is_false_and_each_kind_is_made() -> None:
    """If a kind is never made, its sentence has been reworded, and nothing checks it."""
    findings = judged(seeds(600 if ALL_CASES else 200, weekly=500))
    assert not findings.false, findings.report()
    if FIRST_SEED is None:
        assert set(findings.met) == ALL_KINDS
        assert not findings.unread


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
