"""The tables of events and of messages."""

from typing import Any

import msgspec
import numpy as np
import pandas as pd

from raftcore.recording.event_columns import STRING_COLUMNS
from raftcore.recording.event_rows import Array, EventRows
from raftcore.recording.table_schemas import (
    APPEND_ANSWERS,
    EVENTS,
    MESSAGE_ENDS,
    MESSAGES,
    TIME,
    CategoryValues,
    NullableIntegers,
    encode_categories,
    interval_columns,
    to_frame,
)
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Message, Opaque


def events_frame(rows: EventRows) -> pd.DataFrame:
    data: dict[str, Any] = {}
    for name, column in EVENTS.items():
        if name == "ballot":
            data[name] = _ballots(rows)
        elif name in STRING_COLUMNS:
            data[name] = CategoryValues(rows.codes(name), rows.words(name))
        elif column.dtype == TIME:
            data[name] = rows.table.column(name).to_numpy()
        else:
            data[name] = NullableIntegers(rows.numbers(name), rows.present(name))
    return to_frame(EVENTS, data)


def _ballots(rows: EventRows) -> CategoryValues:
    """Whether each event is about a vote or a pre-vote. A file has this only in `rest`."""
    words = ("vote", "pre-vote")
    codes = np.full(len(rows), -1, dtype=np.int8)
    codes[rows.where(ev.VoteGranted)] = words.index("vote")  # a pre-vote is granted without one
    for position, event in rows.events(ev.VoteDenied, ev.VoteCounted):
        codes[position] = words.index("pre-vote" if event.pre_vote else "vote")
    return CategoryValues(codes, words)


def messages_frame(rows: EventRows) -> pd.DataFrame:
    """One row for each message, in the order of sending."""
    sent = rows.where(ev.MessageSent)
    ended = ends_of(rows, sent)
    ends = np.maximum(ended, 0)  # valid positions, which mean something only where `has_ended`
    has_ended = ended >= 0
    at_ms = rows.numbers("at_ms")
    what = rows.codes("what")
    dropped = has_ended & (what[ends] >= 0)  # only a drop has a reason
    copy_of = rows.numbers("copy_of")[sent]
    data: dict[str, Any] = {
        name: CategoryValues(rows.codes(name)[sent], rows.words(name))
        for name in ("source", "target")
    }
    data["kind"] = CategoryValues(what[sent], rows.words("what"))
    data["reason"] = CategoryValues(np.where(dropped, what[ends], -1), rows.words("what"))
    outcomes = np.full(len(sent), MESSAGE_ENDS.index("in flight"))
    outcomes[has_ended] = MESSAGE_ENDS.index("delivered")
    outcomes[dropped] = MESSAGE_ENDS.index("dropped")
    data["outcome"] = CategoryValues(outcomes, MESSAGE_ENDS)
    data |= {
        name: NullableIntegers(rows.numbers(name)[sent], rows.present(name)[sent])
        for name in ("id", "term", "entries", "size_bytes")
    }
    data["copy_of"] = NullableIntegers(copy_of, copy_of > 0)
    data["sent_at_ms"] = at_ms[sent]
    to_ms = np.where(has_ended, at_ms[ends], np.nan)
    data |= interval_columns(data["sent_at_ms"], to_ms, rows.now_ms)
    data["flight_ms"] = np.where(has_ended & ~dropped, data["duration_ms"], np.nan)
    is_append = _is_kind(rows, sent, AppendEntries)
    data["prev_log_index"] = NullableIntegers(rows.numbers("index")[sent], is_append)
    data["answer"] = _append_answers(rows, sent)
    return to_frame(MESSAGES, data | _opaque_columns(rows, sent))


def _is_kind(rows: EventRows, sent: Array, kind: type[Message]) -> Array:
    """Which of the messages that were sent at these positions are of this kind."""
    matches = np.array([word == kind.__name__ for word in rows.words("what")], dtype=bool)
    return matches.take(rows.codes("what")[sent])


def _append_answers(rows: EventRows, sent: Array) -> CategoryValues:
    """Whether each AppendEntriesReply accepts its request. A file has this only in `rest`."""
    is_reply = _is_kind(rows, sent, AppendEntriesReply)
    events = rows.events_at(ev.MessageSent, sent[is_reply])
    codes = np.full(len(sent), -1, dtype=np.int8)
    codes[is_reply] = [event.message.success for event in events]
    return CategoryValues(codes, APPEND_ANSWERS)


def _opaque_columns(rows: EventRows, sent: Array) -> dict[str, CategoryValues]:
    """The labels and fields of the messages that were sent at these positions."""
    opaque_rows = _is_kind(rows, sent, Opaque)
    messages = [event.message for event in rows.events_at(ev.MessageSent, sent[opaque_rows])]
    texts = {
        "label": [message.label for message in messages],
        "fields": [msgspec.json.encode(message.fields).decode() for message in messages],
    }
    columns = {}
    for name, values in texts.items():
        codes = np.full(len(sent), -1, dtype=np.int32)
        found = encode_categories(values)
        codes[opaque_rows] = found.codes
        columns[name] = CategoryValues(codes, found.words)
    return columns


def ends_of(rows: EventRows, sent: Array) -> Array:
    """The position at which each message was delivered or dropped; -1 if it is still in flight."""
    ended = rows.where(ev.MessageDelivered, ev.MessageDropped)
    ids = rows.numbers("id")
    found = np.full(len(sent), -1, dtype=np.int64)
    if len(sent) and len(ended):
        by_id = ended[np.argsort(ids[ended], kind="stable")]
        places = np.minimum(np.searchsorted(ids[by_id], ids[sent]), len(by_id) - 1)
        same = ids[by_id[places]] == ids[sent]
        found[same] = by_id[places[same]]
    return found
