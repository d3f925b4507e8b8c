"""The lab does what the previous release did, unless the changelog names the change."""

import re
from collections.abc import Mapping
from pathlib import Path

import pytest
from helpers.needs import needs_posix
from helpers.records import read_record, write_record
from helpers.samples import ALL_CASES
from msgspec.structs import fields

from promise.runs import SETTINGS, action_runs
from promise.topics import SLOW_TOPICS, TOPICS, current_facts, sampled_facts

RECORD = Path(__file__).with_name("recorded")

ADVICE = """
We promise to keep these results (docs/use/reference/stability.md). If the change is right, name it
in CHANGELOG.md, run this test with --rewrite, and check that the entry explains git's whole diff.
"""


def marks_of(topic: str) -> list[pytest.MarkDecorator]:
    if topic == "interface":
        return [needs_posix("raftcore.live")]
    return [pytest.mark.slow] if topic in SLOW_TOPICS else []


@pytest.mark.parametrize("topic", [pytest.param(topic, marks=marks_of(topic)) for topic in TOPICS])
def test_the_promised_facts_hold(topic: str, pytestconfig: pytest.Config):
    file = RECORD / f"{topic}.txt"
    if pytestconfig.getoption("--rewrite"):
        write_record(file, current_facts(topic))
        return
    promised = read_record(file)
    if topic in SLOW_TOPICS and not ALL_CASES:
        current = sampled_facts(topic)
        promised = {name: value for name, value in promised.items() if name in current}
        assert promised
    else:
        current = current_facts(topic)
    if changes := changed_facts(promised, current):
        headline = f"{len(changes)} of {len(promised)} facts about {topic} have changed:"
        pytest.fail("\n".join([headline, *changes, ADVICE]), pytrace=False)


def changed_facts(promised: Mapping[str, str], current: Mapping[str, str]) -> list[str]:
    return [
        f"{name}\n    promised: {value}\n    now:      {current.get(name, '(gone)')}"
        for name, value in promised.items()
        if current.get(name) != value
    ]


def test_a_changed_or_missing_fact_counts_and_a_new_one_does_not():
    promised = {"same": "1", "changed": "2", "missing": "3"}
    current = {"new": "0", "same": "1", "changed": "4"}
    names = [change.splitlines()[0] for change in changed_facts(promised, current)]
    assert names == ["changed", "missing"]


def test_each_recorded_file_is_compared():
    assert {file.stem for file in RECORD.iterdir()} == set(TOPICS)


def recorded_names(pattern: str) -> set[str]:
    text = (RECORD / "interface.txt").read_text(encoding="utf-8")
    names = set(re.findall(pattern, text))
    assert names
    return names


@pytest.mark.filterwarnings("ignore::UserWarning")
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
