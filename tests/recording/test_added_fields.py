"""A recording stays readable when a release adds a field to an event."""

from raftcore.recording.event_columns import column_layout
from raftcore.vocabulary.events import RoleChanged


def test_an_events_first_field_without_a_column_gets_its_default():
    class Extended(RoleChanged, frozen=True):
        forced: bool = False

    assert column_layout(Extended).decode(None) == (False,)
