"""The lab does what 1.0.0 did, except where the changelog names a correction."""

import re
from hashlib import sha256
from pathlib import Path

import pytest
from helpers.needs import needs_posix
from helpers.paths import ROOT
from helpers.samples import ALL_CASES
from msgspec.structs import fields

from promise import record
from promise.runs import SETTINGS, action_runs
from promise.topics import SLOW_TOPICS, TOPICS, current_facts, sampled_facts

ADVICE = """
1.x promises to keep these results (docs/use/reference/stability.md). Only the correction of a wrong
result may change them, and it needs a line in CHANGELOG.md. If this is one, write that line and run

    PYTHONPATH=tests .venv/bin/python -m promise.correct "some words from that line"
"""

CHANGELOG = """# Changelog
## Unreleased
- A paused server
  keeps its timer.
## 1.0.0 - 2026-12-31
- A crashed server keeps its log.
"""


def marks_of(topic: str) -> list[pytest.MarkDecorator]:
    if topic == "class":
        return [needs_posix("grading code")]
    return [pytest.mark.slow] if topic in SLOW_TOPICS else []


@pytest.mark.parametrize("topic", [pytest.param(topic, marks=marks_of(topic)) for topic in TOPICS])
def test_the_promised_facts_hold(topic: str):
    promised = record.promised_facts(topic)
    if topic in SLOW_TOPICS and not ALL_CASES:
        current = sampled_facts(topic)
        promised = {name: value for name, value in promised.items() if name in current}
        assert promised
    else:
        current = current_facts(topic)
    if changes := record.changed_facts(promised, current):
        headline = f"{len(changes)} of {len(promised)} facts about {topic} have changed"
        pytest.fail(f"{headline}:\n{record.describe(changes, promised)}{ADVICE}", pytrace=False)


def test_the_record_is_untouched():
    files = sorted(record.RECORD.glob("*.txt"))
    assert {file.stem for file in files} == set(TOPICS)
    text = "".join(file.read_text(encoding="utf-8") for file in files)
    assert sha256(text.encode()).hexdigest()[:12] == "6c2ca4e61d83", ADVICE


def test_each_correction_is_in_the_changelog():
    corrections = record.CORRECTIONS.read_text(encoding="utf-8")
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    assert record.unexplained_corrections(corrections, changelog) == []


def recorded_names(pattern: str) -> set[str]:
    text = (record.RECORD / "interface.txt").read_text(encoding="utf-8")
    names = set(re.findall(pattern, text))
    assert names
    return names


@pytest.mark.filterwarnings("ignore::UserWarning", "ignore::DeprecationWarning")
def test_the_runs_use_each_field_of_each_action():
    used = {
        f"{type(action).__name__}.{field.name}"
        for _, _, scenario in action_runs()
        for action in scenario.actions
        for field in fields(action)
        if getattr(action, field.name) != field.default
    }
    assert recorded_names(r"actions\.(\w+\.\w+) in files") - used == set()


def test_the_runs_use_each_setting():
    assert recorded_names(r"FIGURE_2\.(\w+)") - set(re.findall(r"(\w+)=", SETTINGS)) == set()


def test_a_changed_or_missing_fact_counts_and_a_new_one_does_not():
    promised = {"same": "1", "changed": "2", "missing": "3"}
    current = {"new": "0", "same": "1", "changed": "4"}
    assert record.changed_facts(promised, current) == {"changed": "4", "missing": record.GONE}


def test_the_latest_correction_replaces_only_its_own_fact(tmp_path: Path):
    file = tmp_path / "corrections.txt"
    record.add_correction("a fix", "class", {"exit code": "1"}, file)
    record.add_correction("a later fix", "class", {"exit code": "2"}, file)
    record.add_correction("another topic", "calls", {"exit code": "3"}, file)
    recorded = record.read_facts(record.RECORD / "class.txt")
    assert record.promised_facts("class", file) == recorded | {"exit code": "2"}


@pytest.mark.parametrize(
    "heading, unexplained",
    [
        ("## A paused server keeps its timer", []),
        ("## A crashed server keeps its log", ["calls: a => 1"]),
        ("## server", ["calls: a => 1"]),
        ("", ["calls: a => 1"]),
    ],
)
def test_a_correction_must_quote_a_later_release(heading: str, unexplained: list[str]):
    assert record.unexplained_corrections(f"{heading}\ncalls: a => 1", CHANGELOG) == unexplained
