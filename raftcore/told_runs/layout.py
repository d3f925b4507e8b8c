"""Lays out a told run as text or HTML, and describes all logs in one sentence."""

import re
import textwrap
from collections import defaultdict
from collections.abc import Collection, Iterator
from html import escape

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

MAX_LISTED_ENTRIES = 16
"""A longer log is described by its length and its last term."""


def fill(text: str) -> str:
    """Break a paragraph into lines, and indent all but the first."""
    return textwrap.fill(text, LINE_WIDTH, subsequent_indent=INDENT, break_on_hyphens=False)


def as_html(text: str) -> str:
    """Join the lines that `fill` has broken, so that a browser breaks them where it needs to."""
    text = re.sub(rf"\n{INDENT}(?!Now |\s)", " ", text)
    text = re.sub(r"(?<=\d) (?=\d)", "\N{NO-BREAK SPACE}", text)  # A log stays on one line.
    style = "white-space: pre-wrap; padding-left: 2em; text-indent: -2em; min-height: 1em"
    return "".join(f'<div style="{style}">{escape(line)}</div>' for line in text.splitlines())


def logs_line(logs: str) -> str:
    """The result of `describe_logs` as a line of its own. It never breaks inside a log."""
    line = f"{INDENT}Now {logs}."
    return line if len(line) <= LINE_WIDTH else line.replace("; ", f";\n{INDENT}{INDENT}")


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
        f"{join_with_and(names)} {'has' if len(names) == 1 else 'have'} {log}"
        for log, names in names_by_log.items()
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
