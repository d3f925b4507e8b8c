"""Reads the record and its corrections, and compares facts with them."""

from collections.abc import Mapping
from pathlib import Path

RECORD = Path(__file__).with_name("recorded_by_1.0.0")

CORRECTIONS = Path(__file__).with_name("corrections.txt")
"""A heading quotes the changelog, and the corrected facts follow it. The latest value counts."""

HEADING = "## "
ARROW = " => "
GONE = "(gone)"
MIN_QUOTED_WORDS = 4


def read_facts(file: Path) -> dict[str, str]:
    lines = file.read_text(encoding="utf-8").splitlines()
    return dict(line.split(ARROW, 1) for line in lines if line and not line.startswith("#"))


def format_facts(facts: Mapping[str, str]) -> str:
    return "".join(f"{name}{ARROW}{value}\n" for name, value in facts.items())


def promised_facts(topic: str, corrections: Path = CORRECTIONS) -> dict[str, str]:
    facts = read_facts(RECORD / f"{topic}.txt")
    for full_name, value in read_facts(corrections).items():
        corrected_topic, _, name = full_name.partition(": ")
        if corrected_topic == topic:
            facts[name] = value
    return facts


def changed_facts(promised: Mapping[str, str], current: Mapping[str, str]) -> dict[str, str]:
    """The current value of each promised fact that no longer holds."""
    values = {name: current.get(name, GONE) for name in promised}
    return {name: value for name, value in values.items() if value != promised[name]}


def describe(changes: Mapping[str, str], promised: Mapping[str, str]) -> str:
    return "".join(
        f"{name}\n    promised: {promised[name]}\n    now:      {value}\n"
        for name, value in changes.items()
    )


def add_correction(
    quotation: str, topic: str, facts: Mapping[str, str], corrections: Path = CORRECTIONS
) -> None:
    named_facts = {f"{topic}: {name}": value for name, value in facts.items()}
    with corrections.open("a", encoding="utf-8", newline="\n") as file:
        file.write(f"\n{HEADING}{' '.join(quotation.split())}\n{format_facts(named_facts)}")


def unexplained_corrections(corrections: str, changelog: str) -> list[str]:
    """The corrected facts that are not below a quotation from the changelog."""
    unexplained = []
    is_explained = False
    for line in corrections.splitlines():
        if line.startswith(HEADING):
            is_explained = is_quoted(line.removeprefix(HEADING), changelog)
        elif ARROW in line and not is_explained:
            unexplained.append(line)
    return unexplained


def is_quoted(quotation: str, changelog: str) -> bool:
    """Whether the changelog says this about a release after 1.0.0."""
    later_releases = changelog[: changelog.index("\n## 1.0.0 ")]
    words = quotation.split()
    return len(words) >= MIN_QUOTED_WORDS and " ".join(words) in " ".join(later_releases.split())
