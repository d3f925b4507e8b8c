"""The tables of events and of messages.

A "position" is an event's row number in the trace. A string column is held as codes, which are
indexes into its words; the code -1 is a missing value. The column `what` has the class of the
message for a MessageSent, and the reason for a MessageDropped.
"""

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
    VOTE_ANSWERS,
    CategoryValues,
    NullableIntegers,
    encode_categories,
    interval_columns,
    to_frame,
)
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.extension_messages import PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Message,
    Opaque,
    RequestVoteReply,
)


def events_frame(rows: EventRows) -> pd.DataFrame:
    columns: dict[str, Any] = {}
    for name, column in EVENTS.items():
        if name == "ballot":
            columns[name] = _ballots(rows)
        elif name in STRING_COLUMNS:
            columns[name] = CategoryValues(rows.codes(name), rows.words(name))
        elif column.dtype == TIME:
            columns[name] = rows.table.column(name).to_numpy()
        else:
            columns[name] = NullableIntegers(rows.numbers(name), rows.present(name))
    return to_frame(EVENTS, columns)


def _ballots(rows: EventRows) -> CategoryValues:
    """Whether each event is about a vote or a pre-vote. No stored column says this."""
    words = ("vote", "pre-vote")
    codes = np.full(len(rows), -1, dtype=np.int8)
    # Granting a pre-vote emits no VoteGranted.
    codes[rows.where(ev.VoteGranted)] = words.index("vote")
    for position, event in rows.events(ev.VoteDenied, ev.VoteCounted):
        codes[position] = words.index("pre-vote" if event.pre_vote else "vote")
    return CategoryValues(codes, words)


def messages_frame(rows: EventRows) -> pd.DataFrame:
    """One row for each message, in the order of sending."""
    sent_positions = rows.where(ev.MessageSent)
    end_positions = ends_of(rows, sent_positions)
    # Replace -1, so that `ends` can index a column. It means something only where `has_ended`.
    ends = np.maximum(end_positions, 0)
    has_ended = end_positions >= 0
    at_ms = rows.numbers("at_ms")
    what_codes = rows.codes("what")
    is_dropped = has_ended & (what_codes[ends] >= 0)  # only a drop has a reason
    copy_of = rows.numbers("copy_of")[sent_positions]
    columns: dict[str, Any] = {
        name: CategoryValues(rows.codes(name)[sent_positions], rows.words(name))
        for name in ("source", "target")
    }
    columns["kind"] = CategoryValues(what_codes[sent_positions], rows.words("what"))
    columns["reason"] = CategoryValues(
        np.where(is_dropped, what_codes[ends], -1), rows.words("what")
    )
    outcomes = np.full(len(sent_positions), MESSAGE_ENDS.index("in flight"))
    outcomes[has_ended] = MESSAGE_ENDS.index("delivered")
    outcomes[is_dropped] = MESSAGE_ENDS.index("dropped")
    columns["outcome"] = CategoryValues(outcomes, MESSAGE_ENDS)
    columns |= {
        name: NullableIntegers(
            rows.numbers(name)[sent_positions], rows.present(name)[sent_positions]
        )
        for name in ("id", "term", "entries", "size_bytes")
    }
    columns["copy_of"] = NullableIntegers(copy_of, copy_of > 0)
    columns["sent_at_ms"] = at_ms[sent_positions]
    to_ms = np.where(has_ended, at_ms[ends], np.nan)
    columns |= interval_columns(columns["sent_at_ms"], to_ms, rows.now_ms)
    columns["flight_ms"] = np.where(has_ended & ~is_dropped, columns["duration_ms"], np.nan)
    is_append = is_kind(rows, sent_positions, AppendEntries)
    columns["prev_log_index"] = NullableIntegers(rows.numbers("index")[sent_positions], is_append)
    columns["answer"] = _append_answers(rows, sent_positions)
    columns["vote"] = _votes(rows, sent_positions)
    columns["sequence_num"] = _sequence_nums(rows, sent_positions)
    return to_frame(MESSAGES, columns | _opaque_columns(rows, sent_positions))


def is_kind(rows: EventRows, sent_positions: Array, kind: type[Message]) -> Array:
    """Which of the messages that were sent at these positions are of this kind."""
    matches = np.array([word == kind.__name__ for word in rows.words("what")], dtype=bool)
    is_of_kind: Array = matches.take(rows.codes("what")[sent_positions])
    return is_of_kind


def _append_answers(rows: EventRows, sent_positions: Array) -> CategoryValues:
    """Whether each AppendEntriesReply accepts its request. No stored column says this."""
    is_reply = is_kind(rows, sent_positions, AppendEntriesReply)
    events = rows.events_at(ev.MessageSent, sent_positions[is_reply])
    codes = np.full(len(sent_positions), -1, dtype=np.int8)
    codes[is_reply] = [event.message.success for event in events]
    return CategoryValues(codes, APPEND_ANSWERS)


def _votes(rows: EventRows, sent_positions: Array) -> CategoryValues:
    """Whether each reply to a request for a vote or a pre-vote grants it."""
    is_reply = is_kind(rows, sent_positions, RequestVoteReply)
    is_reply |= is_kind(rows, sent_positions, PreVoteReply)
    events = rows.events_at(ev.MessageSent, sent_positions[is_reply])
    codes = np.full(len(sent_positions), -1, dtype=np.int8)
    codes[is_reply] = [event.message.vote_granted for event in events]
    return CategoryValues(codes, VOTE_ANSWERS)


def _sequence_nums(rows: EventRows, sent_positions: Array) -> NullableIntegers:
    """The command of each message from or to a client. No stored column says this."""
    is_request = is_kind(rows, sent_positions, ClientRequest)
    has_number = is_request | is_kind(rows, sent_positions, ClientReply)
    events = rows.events_at(ev.MessageSent, sent_positions[has_number])
    numbers = np.zeros(len(sent_positions), dtype=np.int64)
    numbers[has_number] = [event.message.sequence_num for event in events]
    return NullableIntegers(numbers, has_number)


def _opaque_columns(rows: EventRows, sent_positions: Array) -> dict[str, CategoryValues]:
    """The labels and fields of the messages that were sent at these positions."""
    opaque_rows = is_kind(rows, sent_positions, Opaque)
    messages = [
        event.message for event in rows.events_at(ev.MessageSent, sent_positions[opaque_rows])
    ]
    texts = {
        "label": [message.label for message in messages],
        "fields": [msgspec.json.encode(message.fields).decode() for message in messages],
    }
    columns = {}
    for name, values in texts.items():
        codes = np.full(len(sent_positions), -1, dtype=np.int32)
        categories = encode_categories(values)
        codes[opaque_rows] = categories.codes
        columns[name] = CategoryValues(codes, categories.words)
    return columns


def ends_of(rows: EventRows, sent_positions: Array) -> Array:
    """The position at which each message was delivered or dropped; -1 if it is still in flight."""
    all_ends = rows.where(ev.MessageDelivered, ev.MessageDropped)
    ids = rows.numbers("id")
    end_positions = np.full(len(sent_positions), -1, dtype=np.int64)
    if len(sent_positions) and len(all_ends):
        # Sort the deliveries and drops by message id, and look up each sent message among them.
        # A message without an end finds the place of another id, which `has_end` detects.
        ends_by_id = all_ends[np.argsort(ids[all_ends], kind="stable")]
        places = np.minimum(
            np.searchsorted(ids[ends_by_id], ids[sent_positions]), len(ends_by_id) - 1
        )
        has_end = ids[ends_by_id[places]] == ids[sent_positions]
        end_positions[has_end] = ends_by_id[places[has_end]]
    return end_positions
