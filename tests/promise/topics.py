"""The topics of the record, by the names of their files."""

import warnings
from contextlib import chdir
from functools import partial
from tempfile import TemporaryDirectory

from helpers.samples import sample

from promise import course, edge_cases, interface, members, runs, tables
from promise.facts import Facts, as_text

QUICK_TOPICS = {
    "interface": interface.interface_facts,
    "actions": runs.action_facts,
    "settings": runs.setting_facts,
    "calls": members.call_facts,
    "members": members.member_facts,
    "tables": tables.table_facts,
    "combinations": edge_cases.combination_facts,
    "limits": edge_cases.limit_facts,
    "unfinished_tables": edge_cases.unfinished_table_facts,
    "questions": course.question_facts,
    "challenges": course.challenge_facts,
    "points": course.point_facts,
    "class": course.class_facts,
}

SLOW_TOPICS = {
    "more_students": course.more_student_facts,
    "more_points": course.more_point_facts,
}

TOPICS = QUICK_TOPICS | SLOW_TOPICS


def current_facts(topic: str) -> dict[str, str]:
    return as_texts(TOPICS[topic]())


def sampled_facts(topic: str) -> dict[str, str]:
    """Some facts of a slow topic, which mostly repeats quick ones with more cases."""
    return as_texts(SLOW_TOPICS[topic](partial(sample, every=5)))


def as_texts(values: Facts) -> dict[str, str]:
    facts = {}
    # Some runs have unwise settings on purpose.
    with TemporaryDirectory() as folder, chdir(folder), warnings.catch_warnings(action="ignore"):
        for name, value in values:
            assert name not in facts, f"two facts are called {name}"
            facts[name] = value if type(value) is str and value else as_text(value)
    return facts
