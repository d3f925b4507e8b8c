"""Events survive a round trip through columns."""

from enum import Enum
from types import UnionType
from typing import Any, Literal, Union, get_args, get_origin, get_type_hints

import numpy as np
import pyarrow as pa
import pyarrow.compute
import pytest
from helpers.paths import ROOT
from helpers.samples import ALL_CASES
from helpers.strategies import tricky
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import UNSET, Struct, UnsetType, msgpack
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.recording.event_columns import (
    EVENT_TYPES,
    SCHEMA,
    STRING_COLUMNS,
    EventEncoder,
    column_layout,
    fill_missing,
    is_present,
    masked_array,
    raw_values,
    to_events,
)
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.custom_rule import CustomRule
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.events import AnyEvent
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.messages import Message

times = st.floats(0, 1e9)
SIMPLE: dict[Any, st.SearchStrategy[Any]] = {
    str: tricky,
    bytes: st.binary(max_size=10),
    bool: st.booleans(),
    int: st.integers(-(2**63), 2**63 - 1),
    float: times,
    type(None): st.none(),
    Any: st.integers(0, 9) | tricky,  # in the body of an opaque message
    UnsetType: st.just(UNSET),
    Link: st.builds(Link, st.just((1.0, 2.5)), st.booleans(), st.floats(0, 1)),
    CustomRule: st.builds(
        CustomRule, st.none() | st.just("S1"), st.just("answer_request_vote"), tricky, st.booleans()
    ),
    Config: st.builds(Config, loss=st.floats(0, 1)),
    DiskState: st.builds(
        DiskState, st.floats(0, 100), st.booleans(), st.none() | st.integers(0, 9)
    ),
}


def anything(hint: Any) -> st.SearchStrategy[Any]:
    """Values of this type."""
    if hint in SIMPLE:
        return SIMPLE[hint]
    if get_origin(hint) in (Union, UnionType):
        return st.one_of(map(anything, get_args(hint)))
    if get_origin(hint) is tuple:
        inner = get_args(hint)
        return (
            st.lists(anything(inner[0]), max_size=3).map(tuple)
            if inner[-1] is ...
            else st.tuples(*map(anything, inner))
        )
    if get_origin(hint) is dict:
        return st.dictionaries(*map(anything, get_args(hint)), max_size=3)
    if get_origin(hint) is Literal:
        return st.sampled_from(get_args(hint))
    if issubclass(hint, Enum):
        return st.sampled_from(hint)
    assert issubclass(hint, Struct)
    hints = get_type_hints(hint)
    return st.deferred(
        lambda: st.builds(hint, *(anything(hints[field]) for field in hint.__struct_fields__))
    )


def portions_of(events: list[Any], count: int) -> pa.Table:
    """Their columns, converted so many at a time."""
    converter = EventEncoder()
    return pa.concat_tables(
        converter.table(events[start : start + count]) for start in range(0, len(events), count)
    )


@pytest.mark.slow
@pytest.mark.parametrize("kind", EVENT_TYPES.values(), ids=EVENT_TYPES)
@settings(max_examples=8 if ALL_CASES else 3)
@given(data=st.data())
def test_an_event_of_each_type_survives(kind: type[ev.Event], data: st.DataObject) -> None:
    event = data.draw(anything(kind))
    (back,) = to_events(EventEncoder().table([event]))
    assert msgpack.encode(back) == msgpack.encode(event)
    assert back == event


@settings(max_examples=30)
@given(drawn=st.lists(anything(AnyEvent), min_size=1, max_size=6), count=st.integers(1, 4))
def test_events_survive_in_order_in_chunks_of_any_size(drawn: list[Any], count: int) -> None:
    sent = {event.id: event for event in drawn if isinstance(event, ev.MessageSent)}
    events = [*(event for event in drawn if not isinstance(event, ev.MessageSent)), *sent.values()]
    assert to_events(portions_of(events, count)) == events


def test_every_event_type_has_columns() -> None:
    assert set(EVENT_TYPES.values()) == set(get_args(AnyEvent))
    for kind in EVENT_TYPES.values():
        shape = column_layout(kind)
        assert {"at_ms", "message", *shape.columns, *shape.rest} >= set(kind.__struct_fields__)
        assert set(shape.columns.values()) <= set(SCHEMA.names)


SENT = ev.MessageSent(1.0, 7, "S1", "S2", TimeoutNow(3, "S1"), 9.0)
ARRIVED = ev.MessageDelivered(9.0, 7, "S1", "S2", SENT.message)


@pytest.mark.parametrize("count", [1, 2])
def test_a_message_is_stored_once(count: int) -> None:
    table = portions_of([SENT, ARRIVED], count)
    assert table.column("rest").is_valid().to_pylist() == [True, False]
    assert to_events(table) == [SENT, ARRIVED]


def test_a_delivered_message_that_differs_from_the_sent_one_is_stored_too() -> None:
    other = replace(ARRIVED, message=TimeoutNow(4, "S1"))
    again = replace(ARRIVED, at_ms=10.0)
    events = [SENT, other, again]
    assert to_events(portions_of(events, 1)) == events
    assert to_events(portions_of([ARRIVED], 1)) == [ARRIVED]


# ---- the page


def said_of(hint: Any) -> str:
    """A type as in docs/use/reference/recordings.md."""
    if get_origin(hint) is tuple and ... not in get_args(hint):
        return f"[{', '.join(map(said_of, get_args(hint)))}]"
    if get_origin(hint) is tuple:
        return f"array of {said_of(get_args(hint)[0])}"
    kinds = get_args(hint) if get_origin(hint) in (Union, UnionType) else (hint,)
    modules = {kind.__module__ for kind in kinds}
    if len(kinds) > 2 and len(modules) == 1:
        return f"one of {modules.pop()}"
    return " or ".join("nil" if kind is type(None) else kind.__name__ for kind in kinds)


def rest_section() -> str:
    """The table of `rest` in docs/use/reference/recordings.md."""
    rows = []
    for name, kind in EVENT_TYPES.items():
        hints = get_type_hints(kind)
        fields = [f"{field}: {said_of(hints[field])}" for field in column_layout(kind).rest]
        if fields:
            rows.append(f"| {name} | {', '.join(fields)} |")
    return "\n".join(["| kind | array of |", "| --- | --- |", *rows, ""])


def test_the_documentation_describes_rest() -> None:
    page = (ROOT / "docs/use/reference/recordings.md").read_text(encoding="utf-8")
    assert rest_section() in page, f"data.md should say:\n{rest_section()}"


def test_rest_is_message_pack() -> None:
    """As the page says: structs are maps with their class as `type` where there is a choice, or
    arrays that begin with their tag.
    """
    cluster = Cluster(size=3, seed=7)
    cluster.client("C1").set("x", 1)
    cluster.set_link("S1", "S2", loss=0.5)
    table = EventEncoder().table(cluster.trace[:])
    rest = {
        kind: table.filter(pa.compute.equal(table["kind"], kind))["rest"].to_pylist()
        for kind in EVENT_TYPES
    }
    assert msgpack.decode(rest["MessageSent"][-1])[0] in {
        kind.__name__ for kind in get_args(Message)
    }
    assert set(rest["MessageDelivered"]) == set(rest["RoleChanged"]) == {None}
    (entries,) = msgpack.decode(rest["EntriesAppended"][-1])
    assert (entries[0][1], entries[0][2]) == (["set", "x", "1"], "C1")
    (configuration,) = msgpack.decode(rest["ConfigurationChanged"][0])
    assert configuration[:2] == ["configuration", ["S1", "S2", "S3"]]
    (link,) = msgpack.decode(rest["LinkChanged"][0])
    assert link == {
        "delay_ms": [10.0, 20.0],
        "up": True,
        "loss": 0.5,
        "duplication": 0.0,
        "reordering": 0.0,
    }
    (action,) = msgpack.decode(rest["Acted"][0])
    assert action["type"] == "Submit"


@pytest.mark.parametrize(
    "pieces", [[], [(0, 0)], [(0, 20)], [(3, 13)], [(1, 2)], [(9, 5), (0, 0), (2, 11)]]
)
@pytest.mark.parametrize("missing", [0, -1])
def test_what_is_in_the_slots_of_missing_numbers_never_shows(pieces, missing):
    absent = np.arange(20) % 3 == 0
    numbers = masked_array(np.where(absent, np.iinfo(np.int64).max, np.arange(20)), absent)
    column = pa.chunked_array([numbers.slice(*piece) for piece in pieces], pa.int64())
    assert fill_missing(column, missing).tolist() == column.fill_null(missing).to_pylist()
    assert is_present(column).tolist() == column.is_valid().to_pylist()


def test_dictionary_indexes_are_in_range_also_in_null_rows():
    """Arrow looks them all up when it unifies dictionaries."""
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    encoder = EventEncoder()
    for start in range(0, len(cluster.trace), 7):
        table = encoder.table(cluster.trace[start : start + 7])
        table.validate(full=True)
        for name in STRING_COLUMNS:
            [column] = table[name].chunks
            # Arrow itself puts zeros into a column that has only nulls
            assert set(raw_values(column.indices)) <= {0, *range(len(column.dictionary))}
