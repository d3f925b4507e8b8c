"""A source for recordings of traces that a test has written or edited."""

from raftcore.formats.scenario import Scenario
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import Created


class InMemorySource:
    """A trace with its scenario."""

    def __init__(self, trace: Trace, scenario: Scenario) -> None:
        self.trace = trace
        self.scenario = scenario

    @property
    def now_ms(self) -> float:
        """The time of the last event."""
        return self.trace.end_ms

    @property
    def server_ids(self) -> tuple[ServerId, ...]:
        """The initial servers and those that were created later."""
        created = (event.server for event in self.trace if type(event) is Created)
        return tuple(dict.fromkeys((*self.trace.server_ids, *created)))
