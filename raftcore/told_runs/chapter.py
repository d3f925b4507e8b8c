"""The parts of a run's story. A chapter lasts from one election that is won until the next."""

import re
import textwrap
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from html import escape
from typing import Literal, NamedTuple

from raftcore.facts.logs import has_entry, has_same_entry
from raftcore.statemachine.sentence_text import describe_entry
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

    A "prelude" tells a fault or a candidacy, and a "repair" the end of a fault. Both lead up to
    what follows.
    """

    at_ms: float
    text: str
    kind: Literal["prelude", "repair", "win", "change", "answer", "note"] = "change"


class Chapter(NamedTuple):
    """The passages of one leader's time, and the logs afterwards; "" if none has changed.

    A `note` ends a chapter early, and the next chapter goes on from there.
    """

    passages: Sequence[Passage]
    logs: str
    note: Passage | None = None

    def __str__(self) -> str:
        paragraphs = [fill(" ".join(passage.text for passage in self.passages))]
        if self.logs:
            logs = f"{INDENT}Now {self.logs}."
            if len(logs) > LINE_WIDTH:  # Don't break a line inside a log.
                logs = logs.replace("; ", f";\n{INDENT}{INDENT}")
            paragraphs.append(logs)
        if self.note:
            paragraphs.append(fill(f"{NOTE_MARK}{self.note.text}"))
        return "\n".join(filter(None, paragraphs))


def fill(text: str) -> str:
    """Break a paragraph into lines, and indent all but the first."""
    return textwrap.fill(text, LINE_WIDTH, subsequent_indent=INDENT, break_on_hyphens=False)


def as_html(text: str) -> str:
    """Join the lines that `fill` has broken, so that a browser breaks them where it needs to."""
    text = re.sub(rf"\n{INDENT}(?!Now |\s)", " ", text)
    text = re.sub(r"(?<=\d) (?=\d)", "\N{NO-BREAK SPACE}", text)  # A log stays on one line.
    style = "white-space: pre-wrap; padding-left: 2em; text-indent: -2em; min-height: 1em"
    return "".join(f'<div style="{style}">{escape(line)}</div>' for line in text.splitlines())


def captions(chapters: Iterable[Chapter]) -> list[Passage]:
    """Join the passages into captions. Each has one win or one change, and what leads up to it."""
    joined: list[Passage] = []
    for chapter in chapters:
        for passage in chapter.passages:
            if joined and _continues(joined[-1], passage):
                caption = joined.pop()
                kind = "win" if caption.kind == "win" else passage.kind
                joined.append(Passage(passage.at_ms, f"{caption.text} {passage.text}", kind))
            else:
                joined.append(passage)
        if chapter.note:
            joined.append(chapter.note)
    return joined


def _continues(caption: Passage, passage: Passage) -> bool:
    if caption.kind == "note" or len(caption.text) + len(passage.text) >= CAPTION_CHARACTERS:
        return False
    is_same_moment = passage.at_ms == caption.at_ms  # Then one picture shows both.
    if caption.kind == "win":
        return is_same_moment and passage.kind != "win"
    if caption.kind in ("prelude", "repair"):  # A fault is shown before it is repaired.
        return is_same_moment or passage.kind != "repair"
    return passage.kind == "answer" or (is_same_moment and passage.kind == "change")


def describe_logs(view: ClusterView) -> str:
    """The terms of all entries, as in 'S1 and S2 have "1 2"; S3 has an empty log'.

    Where a wrong rule has put different commands at an index in one term, they are named.
    """
    logs = {name: server.log.uncompacted() for name, server in view.servers.items()}
    names_by_log: dict[str, list[ServerId]] = defaultdict(list)
    for name, log in logs.items():
        text = _describe_log(log)
        if entries := list(_ambiguous_entries(log, logs.values())):
            text += f" with {join_with_and(entries)}"
        names_by_log[text].append(name)
    if len(names_by_log) == 1 < len(view.servers):
        return f"all have {next(iter(names_by_log))}"
    return "; ".join(
        f"{with_verb(names, 'has', 'have')} {log}" for log, names in names_by_log.items()
    )


def _ambiguous_entries(log: LogView, logs: Collection[LogView]) -> Iterator[str]:
    """Those of its last entries for which another log has another command of the same term."""
    first_index = max(log.base_index, log.last_index - MAX_LISTED_ENTRIES) + 1
    for index in range(first_index, log.last_index + 1):
        rivals = [other for other in logs if has_entry(other, index, log[index].term)]
        rivals = [rival for rival in rivals if not has_same_entry(rival, log, index)]
        if rivals:
            entry = log[index]
            sender = f" from {entry.client_id}" if entry.client_id else ""
            # Two requests of one client may have the same command.
            if sender and any(rival[index].client_id == entry.client_id for rival in rivals):
                sender += f" (request {entry.sequence_num})"
            yield f"{describe_entry(entry)}{sender} at index {index}"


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
