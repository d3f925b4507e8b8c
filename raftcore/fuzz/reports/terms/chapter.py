"""The parts of a run's story. A chapter lasts from one election that is won until the next."""

import textwrap
from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.wording import join_with_and, log_text

LINE_WIDTH = 65
"""An output of this width fits beside a docked lab."""

INDENT = "    "

NOTE_MARK = "  > "

CAPTION_CHARACTERS = 300
"""About five lines of a docked lab."""

MAX_LISTED_ENTRIES = 16
"""A longer log is described by its length and its last term."""


class Passage(NamedTuple):
    """A few sentences about what happened up to `at_ms`.

    Attributes:
        is_prelude: Whether it tells a fault or a candidacy, which leads up to what follows.
        is_repair: Whether it tells a restart or a heal.
        is_win: Whether it tells that an election is won.
    """

    at_ms: float
    text: str
    is_prelude: bool = False
    is_repair: bool = False
    is_win: bool = False


class Chapter(NamedTuple):
    """The passages of one leader's time, and the logs afterwards; "" if none has changed.

    A `note` ends a chapter early, and the next chapter goes on from there.
    """

    passages: Sequence[Passage]
    logs: str
    note: str = ""

    def __str__(self) -> str:
        paragraphs = [fill(" ".join(passage.text for passage in self.passages))]
        if self.logs:
            logs = f"{INDENT}Now {self.logs}."
            if len(logs) > LINE_WIDTH:  # Don't break a line inside a log.
                logs = logs.replace("; ", f";\n{INDENT}{INDENT}")
            paragraphs.append(logs)
        if self.note:
            paragraphs.append(fill(f"{NOTE_MARK}{self.note}"))
        return "\n".join(filter(None, paragraphs))


def fill(text: str) -> str:
    """Break a paragraph into lines, and indent all but the first."""
    return textwrap.fill(text, LINE_WIDTH, subsequent_indent=INDENT, break_on_hyphens=False)


def captions(chapters: Iterable[Chapter]) -> list[Passage]:
    """Join the passages into captions, of which one ends at each election that is won.

    A prelude goes with what follows it, so that a caption ends where something has changed. A
    repair begins a new caption, so that the one before it shows the fault. What happens at the very
    moment of an election goes with it, since the picture of that moment shows it.
    """
    joined: list[Passage] = []
    preludes: list[Passage] = []
    election_ms: float | None = None
    for chapter in chapters:
        for passage in chapter.passages:
            if passage.at_ms == election_ms and not passage.is_win:
                _add_to_captions(joined, [passage], begins_caption=False)
            elif passage.is_prelude:
                preludes.append(passage)
            else:
                begins_caption = passage.is_win or _ends_at(joined, election_ms)
                _add_to_captions(joined, [*preludes, passage], begins_caption)
                preludes = []
                if passage.is_win:
                    election_ms = passage.at_ms
    _add_to_captions(joined, preludes, begins_caption=_ends_at(joined, election_ms))
    return joined


def _ends_at(joined: list[Passage], at_ms: float | None) -> bool:
    return bool(joined) and joined[-1].at_ms == at_ms


def _add_to_captions(joined: list[Passage], passages: list[Passage], begins_caption: bool) -> None:
    """Add the passages to the last caption if they all fit, and otherwise begin a new one."""
    if not _fit_in_caption([*joined[-1:], *passages]):
        begins_caption = True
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
    if log.base_index or last_index > MAX_LISTED_ENTRIES:
        return f"a log that ends with entry {last_index:,} of term {last_term}"
    return log_text(entry.term for entry in log)


def with_verb(names: Iterable[ServerId], singular: str, plural: str) -> str:
    """The names as the subject of a sentence, followed by the verb."""
    name_list = list(names)
    return f"{join_with_and(name_list)} {singular if len(name_list) == 1 else plural}"


def as_sentence(clause: str) -> str:
    return f"{clause[0].upper()}{clause[1:]}."
