"""The parts of a run's story. A chapter lasts from one election that is won until the next."""

import textwrap
from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.wording import join_with_and

LINE_WIDTH = 65
"""An output of this width fits beside a docked lab."""

INDENT = "    "

CAPTION_CHARACTERS = 300
"""About five lines of a docked lab."""

MAX_LISTED_ENTRIES = 16
"""A longer log is described by its length and its last term."""


class Passage(NamedTuple):
    """A few sentences about what happened up to `at_ms`.

    Attributes:
        is_prelude: Whether it tells a fault or a candidacy, which leads up to what follows.
        is_repair: Whether it tells a restart or a heal.
    """

    at_ms: float
    text: str
    is_prelude: bool = False
    is_repair: bool = False


class Chapter(NamedTuple):
    """The passages of one leader's time, and the logs afterwards; "" if none has changed."""

    passages: Sequence[Passage]
    logs: str

    def __str__(self) -> str:
        text = fill(" ".join(passage.text for passage in self.passages))
        if not self.logs:
            return text
        logs = f"{INDENT}Now {self.logs}."
        if len(logs) > LINE_WIDTH:  # Don't break a line inside a log.
            logs = logs.replace("; ", f";\n{INDENT}{INDENT}")
        return f"{text}\n{logs}"


def fill(text: str) -> str:
    """Break a paragraph into lines, and indent all but the first."""
    return textwrap.fill(text, LINE_WIDTH, subsequent_indent=INDENT, break_on_hyphens=False)


def captions(chapters: Iterable[Chapter]) -> list[Passage]:
    """Join the passages into one caption for each chapter, or several if it is long.

    A prelude goes with what follows it, so that a caption ends where a log has changed. A repair
    begins a new caption, so that the one before it shows the fault.
    """
    joined: list[Passage] = []
    preludes: list[Passage] = []
    for chapter in chapters:
        is_new_chapter = True
        for passage in chapter.passages:
            if passage.is_prelude:
                preludes.append(passage)
                continue
            _add_to_captions(joined, [*preludes, passage], is_new_chapter)
            preludes = []
            is_new_chapter = False
    _add_to_captions(joined, preludes, is_new_chapter=False)
    return joined


def _add_to_captions(joined: list[Passage], passages: list[Passage], is_new_chapter: bool) -> None:
    """Add the passages to the last caption if they all fit, and otherwise begin a new one."""
    begins_caption = is_new_chapter or not _fit_in_caption([*joined[-1:], *passages])
    if passages and passages[0].is_repair:
        begins_caption = True
    for passage in passages:
        if joined and not begins_caption and _fit_in_caption([joined[-1], passage]):
            joined[-1] = Passage(passage.at_ms, f"{joined[-1].text} {passage.text}")
        else:
            joined.append(passage)
        begins_caption = False


def _fit_in_caption(passages: Iterable[Passage]) -> bool:
    return sum(len(passage.text) + 1 for passage in passages) <= CAPTION_CHARACTERS


def describe_logs(view: ClusterView) -> str:
    """The terms of all entries, as in 'S1 and S2 have "1 2"; S3 has an empty log'."""
    names_by_log: dict[str, list[ServerId]] = defaultdict(list)
    for server in view.servers.values():
        names_by_log[_describe_log(server.log.uncompacted())].append(server.id)
    if len(names_by_log) == 1 < len(view.servers):
        return f"all have {next(iter(names_by_log))}"
    return "; ".join(
        f"{with_verb(names, 'has', 'have')} {log}" for log, names in names_by_log.items()
    )


def _describe_log(log: LogView) -> str:
    last_term, last_index = log.end
    if not last_index:
        return "an empty log"
    if log.base_index or last_index > MAX_LISTED_ENTRIES:
        return f"a log that ends with entry {last_index:,} of term {last_term}"
    return '"' + " ".join(str(entry.term) for entry in log) + '"'


def with_verb(names: Iterable[ServerId], singular: str, plural: str) -> str:
    """The names as the subject of a sentence, followed by the verb."""
    name_list = list(names)
    return f"{join_with_and(name_list)} {singular if len(name_list) == 1 else plural}"


def as_sentence(clause: str) -> str:
    return f"{clause[0].upper()}{clause[1:]}."
