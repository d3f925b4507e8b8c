"""Reads opaque messages as the RPCs of Figures 2 and 13, by the names of their fields.

The stand-ins add the keys `_terms` and `_commands` to a message with entries. A reply of the course
does not say what it answers, so `note_reply` adds the key `_reply`.
"""

import re
from functools import lru_cache
from typing import Any, TypeAlias

from raftcore.nodes.figure2.needs import Fields
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import (
    AppendEntries,
    Entry,
    Opaque,
    RequestVote,
)
from raftcore.vocabulary.opaque_notes import Reply

Request: TypeAlias = RequestVote | AppendEntries | InstallSnapshot

UNKNOWN = -1
"""Stands for an index or a term whose field is not recognised."""

_TERM = "(leader|candidate|current|cur)?term"
_APPEND = "prev?(ious)?(log)?(index|idx)|indexbefore.*", "prev?(ious)?(log)?term|termbefore.*"
_VOTE = ".*last(log)?(index|idx)", ".*last(log)?term"
_SNAPSHOT = ".*(included?|snapshot)(index|idx)", ".*(included?|snapshot)term"
_SUCCESS = "(is)?(success|succeeded|ok|accepted|(vote)?grant(ed)?)"


def read_request(message: Opaque, sender: ServerId) -> Request | None:
    """The request, or None if it is not recognised.

    Its entries have only their terms. A field that only some checks need may be UNKNOWN.
    """
    label = message.label.lower()
    fields = _flat(message)
    if "_terms" in message.body and (found := _numbers(fields, _TERM, *_APPEND)):
        term, index, log_term = found
        [commit] = _numbers(fields, ".*commit.*") or [UNKNOWN]
        entries = tuple(map(Entry, message.body["_terms"]))
        return AppendEntries(term, sender, index, log_term if index else 0, entries, commit)
    if not (found := _numbers(fields, _TERM)):
        return None
    [term] = found
    if "vote" in label:
        index, log_term = _numbers(fields, *_VOTE) or [UNKNOWN, UNKNOWN]
        return RequestVote(term, sender, index, log_term if index else 0)
    if "snap" in label:
        index, log_term = _numbers(fields, *_SNAPSHOT) or [UNKNOWN, UNKNOWN]
        return InstallSnapshot(term, sender, index, log_term)
    return None


def unknown_fields(message: Opaque, read: Request | Reply | None) -> Fields:
    """The fields that the message may have under other names. read: what it was read as."""
    if type(read) is AppendEntries and read.leader_commit == UNKNOWN:
        return Fields.LEADER_COMMIT
    if type(read) is RequestVote and read.last_log_index == UNKNOWN:
        return Fields.LAST_LOG
    if is_unknown_snapshot(read):
        return Fields.LAST_INCLUDED
    if read is not None:
        return Fields.NONE
    label = message.label.lower()
    if "vote" in label:
        return Fields.VOTE_GRANTED
    if not message.is_reply:
        return Fields.ENTRIES | Fields.SUCCESS  # it may change the log in any way
    return Fields.NONE if "snap" in label else Fields.SUCCESS  # a snapshot commits nothing


def is_unknown_snapshot(message: object) -> bool:
    """Whether this is an InstallSnapshot whose last index and term are not recognised."""
    return type(message) is InstallSnapshot and message.last_included_index == UNKNOWN


def note_reply(reply: Opaque, request: Request) -> None:
    """Annotate an opaque reply with its meaning, if that is recognised."""
    success = reply.body.get(_name(tuple(reply.body), _SUCCESS))
    if isinstance(request, InstallSnapshot):
        reply.body["_reply"] = ["snapshot", request.term]
    elif type(success) is bool and isinstance(request, RequestVote):
        reply.body["_reply"] = ["vote", request.term, success]
    elif type(success) is bool and isinstance(request, AppendEntries):
        index = request.prev_log_index
        reply.body["_reply"] = ["append", request.term, success, index, len(request.entries)]


def _flat(message: Opaque) -> dict[str, Any]:
    fields: dict[str, Any] = {"Term": message.term} if message.term else {}
    for name, value in message.body.items():
        if type(value) is dict:
            fields |= {name + inner: item for inner, item in value.items()}
        else:
            fields[name] = value
    return fields


def _numbers(fields: dict[str, Any], *patterns: str) -> list[int]:
    """A term or an index for each pattern, or [] if one is missing. Some Rafts use -1 for 0."""
    names = tuple(fields)
    found: list[Any] = [fields.get(_name(names, pattern)) for pattern in patterns]
    return [max(it, 0) for it in found] if all(type(it) is int for it in found) else []


@lru_cache(maxsize=256)
def _name(names: tuple[str, ...], pattern: str) -> str:
    """The only name that matches, ignoring case and underscores, or ""."""
    found = [name for name in names if re.fullmatch(pattern, name.lower().replace("_", ""))]
    return found[0] if len(found) == 1 else ""
