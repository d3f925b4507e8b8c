"""Reads opaque messages as the RPCs of Figures 2 and 13, by the names of their fields.

An opaque message has the fields that a student chose, in a Raft for MIT's course 6.5840. The lab's
stand-ins for the course's packages (go/mit) add the keys `_terms` and `_commands` to a message with
entries. The course's replies do not say which request they answer, so `note_reply` adds that under
the key `_reply`.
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

# Patterns for the names that students give these fields. A pair is for an index and a term.
# Term, LeaderTerm
_TERM = "(leader|candidate|current|cur)?term"
# PrevLogIndex and PrevLogTerm, PreIdx and PreTerm
_APPEND = "prev?(ious)?(log)?(index|idx)|indexbefore.*", "prev?(ious)?(log)?term|termbefore.*"
# LastLogIndex and LastLogTerm, CandidateLastIdx and CandidateLastTerm
_VOTE = ".*last(log)?(index|idx)", ".*last(log)?term"
# LastIncludedIndex and LastIncludedTerm, SnapshotIndex and SnapshotTerm
_SNAPSHOT = ".*(included?|snapshot)(index|idx)", ".*(included?|snapshot)term"
# Success, Ok, VoteGranted
_SUCCESS = "(is)?(success|succeeded|ok|accepted|(vote)?grant(ed)?)"


def read_request(message: Opaque, sender: ServerId) -> Request | None:
    """Interpret a message as a request; None if it is not recognised.

    Its entries have only their terms. A field that only some checks need may be UNKNOWN. Index 0
    always gets the term 0, whatever the message says.
    """
    label = message.label.lower()
    fields = _flat_fields(message)
    if "_terms" in message.body and (numbers := _numbers(fields, _TERM, *_APPEND)):
        term, index, log_term = numbers
        [commit] = _numbers(fields, ".*commit.*") or [UNKNOWN]
        entries = tuple(map(Entry, message.body["_terms"]))
        return AppendEntries(term, sender, index, log_term if index else 0, entries, commit)
    if not (numbers := _numbers(fields, _TERM)):
        return None
    [term] = numbers
    if "vote" in label:
        index, log_term = _numbers(fields, *_VOTE) or [UNKNOWN, UNKNOWN]
        return RequestVote(term, sender, index, log_term if index else 0)
    if "snap" in label:
        index, log_term = _numbers(fields, *_SNAPSHOT) or [UNKNOWN, UNKNOWN]
        return InstallSnapshot(term, sender, index, log_term)
    return None


def unknown_fields(message: Opaque, rpc: Request | Reply | None) -> Fields:
    """The fields that the lab could not find when it interpreted `message` as `rpc`."""
    if type(rpc) is AppendEntries and rpc.leader_commit == UNKNOWN:
        return Fields.LEADER_COMMIT
    if type(rpc) is RequestVote and rpc.last_log_index == UNKNOWN:
        return Fields.LAST_LOG
    if is_unknown_snapshot(rpc):
        return Fields.LAST_INCLUDED
    if rpc is not None:
        return Fields.NONE
    label = message.label.lower()
    if "vote" in label:
        return Fields.VOTE_GRANTED
    if not message.is_reply:
        return Fields.ENTRIES | Fields.SUCCESS  # an unknown request may change the log in any way
    return Fields.NONE if "snap" in label else Fields.SUCCESS  # a snapshot's reply commits nothing


def is_unknown_snapshot(message: object) -> bool:
    """Whether this is an InstallSnapshot whose last index and term are not recognised."""
    return type(message) is InstallSnapshot and message.last_included_index == UNKNOWN


def note_reply(reply: Opaque, request: Request) -> None:
    """Annotate an opaque reply with its meaning, if that is recognised."""
    success = reply.body.get(_matching_name(tuple(reply.body), _SUCCESS))
    if isinstance(request, InstallSnapshot):
        reply.body["_reply"] = ["snapshot", request.term]
    elif type(success) is bool and isinstance(request, RequestVote):
        reply.body["_reply"] = ["vote", request.term, success]
    elif type(success) is bool and isinstance(request, AppendEntries):
        index = request.prev_log_index
        reply.body["_reply"] = ["append", request.term, success, index, len(request.entries)]


def _flat_fields(message: Opaque) -> dict[str, Any]:
    """The message's fields, with those of nested structs under joined names: ArgsTerm."""
    fields: dict[str, Any] = {"Term": message.term} if message.term else {}
    for name, value in message.body.items():
        if type(value) is dict:
            fields |= {name + inner_name: inner_value for inner_name, inner_value in value.items()}
        else:
            fields[name] = value
    return fields


def _numbers(fields: dict[str, Any], *patterns: str) -> list[int]:
    """The value of the field that matches each pattern, or [] if one of them is missing."""
    names = tuple(fields)
    values: list[Any] = [fields.get(_matching_name(names, pattern)) for pattern in patterns]
    if not all(type(value) is int for value in values):
        return []
    return [max(value, 0) for value in values]  # some Rafts use -1 where the paper uses 0


@lru_cache(maxsize=256)
def _matching_name(names: tuple[str, ...], pattern: str) -> str:
    """The only name that matches, ignoring case and underscores, or ""."""
    matches = [name for name in names if re.fullmatch(pattern, name.lower().replace("_", ""))]
    return matches[0] if len(matches) == 1 else ""
