"""No sentence about a random run is false, with Raft's rules or wrong ones."""

import ast
import sys
from functools import cache
from pathlib import Path

import pytest
from helpers.seeds import seeds
from wording.judge import ALL_KINDS, Findings
from wording.runs import staged_runs

RUNS_PER_PART = 50

FIXED_PARTS = [*range(6), "staged"]
"""Between them, these runs have every kind of claim."""

RARE_SEEDS = {
    500426: "a server that is cut off from the voters reaches a server that is none",
    100208: "a server restarts with an empty disk, and refuses a vote at once",
    100388: "a voter refuses a rival while its vote waits for a sync",
    1020: "a rival starts its election between the winner's start and the leader's step down",
    2313: "an election for a later term starts before the leader steps down",
    7087: "entries are refused, and then a cut costs only heartbeats",
    7222: "a later term refuses an entry, and then a cut costs only a heartbeat",
    7253: "a candidate is refused, asks for pre-votes and gives way to a rival",
    7297: "a candidate gives way to a rival long after its election",
    7364: "an old leader's entries are lost after the new leader has copied its own",
    20273: "a duplicated pre-vote is on its way while the refusal of the vote waits for a sync",
    92161: "a refusal waits for the sync of a vote that a wrong rule has erased",
    92173: "a range of lost elections reaches back to one that was told with its votes",
    92315: "two logs have equal commands of one client, from different requests",
}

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


@cache
def judged_part(part: int | str) -> Findings:
    if isinstance(part, int):
        return judged(range(part * RUNS_PER_PART, (part + 1) * RUNS_PER_PART))
    findings = Findings()
    for name, cluster in staged_runs():
        findings.add(cluster.trace, name)
    return findings


def test_no_claim_is_false_in_a_few_runs() -> None:
    findings = judged(range(16))
    assert not findings.false, findings.report()
    assert findings.met


@pytest.mark.parametrize("seed", RARE_SEEDS)
def test_no_claim_is_false_in_a_rare_run(seed: int) -> None:
    findings = judged(range(seed, seed + 1))
    assert not findings.false, f"{RARE_SEEDS[seed]}: {findings.report()}"


@pytest.mark.slow
@pytest.mark.parametrize("part", [*FIXED_PARTS, *seeds(0, weekly=10)])
@pytest.mark.sample(every=4)
def test_no_claim_is_false(part: int | str) -> None:
    findings = judged_part(part)
    assert not findings.false, findings.report()


@pytest.mark.slow
def test_each_kind_of_claim_is_made() -> None:
    """If a kind is never made, its sentence has been reworded, and nothing checks it."""
    assert {kind for part in FIXED_PARTS for kind in judged_part(part).met} == ALL_KINDS


@pytest.mark.slow
def test_each_sentence_about_an_event_and_each_so_and_because_is_part_of_a_claim() -> None:
    assert not [sentence for part in FIXED_PARTS for sentence in judged_part(part).unread.values()]


@pytest.mark.slow
def test_no_sentence_shows_a_raw_label_or_nested_brackets() -> None:
    assert not [text for part in FIXED_PARTS for text in judged_part(part).labels]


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
