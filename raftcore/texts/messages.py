"""Messages in words.

A node is a server that runs another Raft. Its messages may be `Opaque`, with only a label and their
own fields, or may be ordinary messages with `extra` fields.
"""

import json
from collections.abc import Mapping
from typing import assert_never

from raftcore._support.printable import printable
from raftcore.explain.refusal import reason_suffix, reason_text
from raftcore.statemachine.display_text import value_text
from raftcore.texts.commands import command_text, commands_text
from raftcore.texts.format import clip
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    Message,
    Opaque,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.opaque_notes import first_commands
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.wording import counted

_LONGEST_OPAQUE_VALUE = 12
"""How many characters of each value are shown in the commands of an opaque message."""

LONGEST_VALUE = 120
MAX_LISTED_ENTRIES = 3
MAX_FIELDS = 12

NAMES: dict[type, str] = {
    RequestVoteReply: "vote",
    PreVoteReply: "pre-vote",
    AppendEntriesReply: "reply",
    InstallSnapshot: "snapshot",
    InstallSnapshotReply: "reply",
    ClientRequest: "request",
    ClientReply: "reply",
}


def sign(good: bool) -> str:
    """The sign of a positive or negative reply."""
    return "+" if good else "−"


def message_name(message: Message) -> str:
    """The kind of a message in a sentence.

    >>> message_name(PreVote(2, "S1", 0, 0)), message_name(AppendEntries(1, "S1", 0, 0, (), 0))
    ('PreVote', 'heartbeat')
    """
    if isinstance(message, AppendEntries) and not message.entries:
        return "heartbeat"
    if isinstance(message, InstallSnapshot) and not message.data and not message.done:
        return "heartbeat"
    if isinstance(message, RequestVoteReply | PreVoteReply) and not message.vote_granted:
        return "refusal"
    if isinstance(message, Opaque):
        return _printable(message.label)
    return NAMES.get(type(message), type(message).__name__)


def message_text(message: Message) -> str:
    """A message and its fields, without source and target."""
    summary = message_summary(message)
    details = message_details(message)
    return f"{summary}, {details}" if details else summary


def message_details(message: Message) -> str:
    """The fields that `message_summary` leaves out, or ""."""
    extra_fields = fields_text(getattr(message, "extra", None) or {})
    match message:
        case RequestVote() | PreVote():
            return _log_end(message) + extra_fields
        case AppendEntries(prev_log_index=0, prev_log_term=0, entries=(), leader_commit=0):
            # A heartbeat that overtakes data has these values, whatever the leader has committed.
            return f"names no entry and commits nothing{extra_fields}"
        case AppendEntries():
            prev_index = message.prev_log_index
            if prev_index or message.prev_log_term:
                position_text = f"after entry {prev_index} of term {message.prev_log_term}"
            else:
                position_text = "from the first entry"
            return f"{position_text}, committed up to {message.leader_commit}{extra_fields}"
        case Opaque():
            return fields_text(message.fields).removeprefix(", ")
        case _:
            return extra_fields.removeprefix(", ")


def message_summary(message: Message) -> str:
    """The kind of a message, and its main fields."""
    match message:
        case RequestVote():
            return f"RequestVote, term {message.term}"
        case RequestVoteReply():
            return (
                f"RequestVote reply {sign(message.vote_granted)}, "
                f"term {message.term}{_refusal_suffix(message.reason)}"
            )
        case PreVote():
            return f"PreVote for term {message.next_term}"
        case PreVoteReply():
            return (
                f"PreVote reply {sign(message.vote_granted)} for term "
                f"{message.next_term}{reason_suffix(message.reason)}"
            )
        case AppendEntries():
            return f"{entries_text(message.entries)}, term {message.term}"
        case AppendEntriesReply(success=True):
            match_text = (
                f", has the log up to entry {message.match_index}" if message.match_index else ""
            )
            return f"AppendEntries reply +{match_text}"
        case AppendEntriesReply():
            # A refusal for an older term names no index, and a node's refusal need not name one.
            # The term comes first: after the index, it would read like prevLogTerm.
            refusal = _refusal_suffix(message.reason)
            if message.prev_log_index:
                refusal = f"{refusal or ', refused'} at index {message.prev_log_index}"
            return f"AppendEntries reply −, term {message.term}{refusal}"
        case InstallSnapshot(data=b"", done=False):
            return (
                f"InstallSnapshot up to entry {message.last_included_index}: "
                f"a heartbeat without data, term {message.term}"
            )
        case InstallSnapshot():
            end = message.offset + len(message.data)
            last_piece_text = ", the last piece" if message.done else ""
            return (
                f"InstallSnapshot up to entry {message.last_included_index}: "
                f"bytes {message.offset:,}–{end:,}{last_piece_text}, term {message.term}"
            )
        case InstallSnapshotReply(reason=Reason.STALE_TERM):
            return f"InstallSnapshot reply −, term {message.term}{_refusal_suffix(message.reason)}"
        case InstallSnapshotReply():
            progress = (
                "has it all" if message.installed else f"has {counted(message.offset, 'byte')}"
            )
            return f"InstallSnapshot reply: up to entry {message.last_included_index}, {progress}"
        case TimeoutNow():
            return f"TimeoutNow: start an election, term {message.term}"
        case ClientRequest():
            return f"asks to {command_text(message.command)}"
        case ClientReply():
            return client_reply(message)
        case Opaque():
            term = f", term {message.term}" if message.term else ""
            name = message_name(message) + _opaque_commands(message)
            return f"{name}{term}"
        case _:
            assert_never(message)


def _refusal_suffix(reason: Reason | None) -> str:
    """The reason after a reply's own term, which "older term" would seem to describe."""
    return ", the request's term is older" if reason is Reason.STALE_TERM else reason_suffix(reason)


def _opaque_commands(message: Opaque) -> str:
    """The first commands in an opaque node's message, after a space; "" if it has none."""
    commands = [
        first_command.operation if first_command else None
        for first_command in first_commands(message)
    ]
    texts = [command_text(command, limit=_LONGEST_OPAQUE_VALUE) for command in commands]
    if not texts:
        return ""
    # "_terms" has the term of each entry in the message, so its length is the number of entries.
    unnamed_count = len(message.body.get("_terms", ())) - len(texts)
    more_text = f" and {unnamed_count} more" if unnamed_count > 0 else ""
    return f" {', '.join(texts)}{more_text}"


def fields_text(fields: Mapping[str, object]) -> str:
    """A node's own fields, each after a comma, with their values as JSON.

    >>> fields_text({"Success": False, "Entries": [1, 2]})
    ', Success false, Entries [1, 2]'
    """
    texts = [
        f", {_printable(name)} {clip(json.dumps(value, default=repr), LONGEST_VALUE)}"
        for name, value in list(fields.items())[:MAX_FIELDS]
    ]
    if len(fields) > MAX_FIELDS:
        texts.append(", …")
    return "".join(texts)


def _printable(name: str) -> str:
    return printable(clip(name, 40))


def _log_end(message: RequestVote | PreVote) -> str:
    if not message.last_log_index:
        return "empty log"
    return f"last entry {message.last_log_index} of term {message.last_log_term}"


def entries_text(entries: tuple[Entry, ...]) -> str:
    """The entries of an AppendEntries: the first commands, and how many more."""
    if not entries:
        return "heartbeat"
    listed_commands = commands_text([entry.command for entry in entries[:MAX_LISTED_ENTRIES]])
    unlisted_count = len(entries) - MAX_LISTED_ENTRIES
    more_text = f" and {unlisted_count} more" if unlisted_count > 0 else ""
    return f"AppendEntries {listed_commands}{more_text}"


def client_reply(reply: ClientReply) -> str:
    if reply.reason is None or reply.is_answer:
        value = f", value {value_text(reply.value, 40)}" if reply.value is not None else ""
        return (
            f"answers {'ok' if reply.ok else 'failed'}{reason_suffix(reply.reason)}{value}, "
            f"index {reply.index}"
        )
    if reply.is_unknown:
        hint = "the outcome is unknown"
    elif reply.leader_id:
        hint = f"ask {reply.leader_id}"
    else:
        hint = "try again later"
    return f"{reason_text(reply.reason)}: {hint}"
