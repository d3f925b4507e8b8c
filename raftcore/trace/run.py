"""The read-only interface that clusters and recordings share."""

from typing import Protocol

from raftcore._support.reprs import short_repr
from raftcore.errors import ConfigError
from raftcore.formats.scenario import Scenario
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.custom_rule import NODE
from raftcore.vocabulary.events import NodeStarted, RecognitionStarted
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.step_rules import OBSERVABLE_RULES


class Run(Protocol):
    """A cluster or a recording.

    Attributes:
        trace: All events so far.
        scenario: The initial settings and the actions, which repeat the run.
        config: The current settings.
        server_ids: All servers that ever existed.
        now_ms: The simulated milliseconds since the start.
        view: The cluster at `now_ms`.
    """

    @property
    def trace(self) -> Trace: ...
    @property
    def scenario(self) -> Scenario: ...
    @property
    def config(self) -> Config: ...
    @property
    def server_ids(self) -> tuple[ServerId, ...]: ...
    @property
    def now_ms(self) -> float: ...
    @property
    def view(self) -> ClusterView: ...


def known_in(run: Run) -> Known:
    """What the lab knows about every server of this run, even before they have started."""
    if not any(custom.rule == NODE for custom in run.scenario.rules):
        return Known.ALL
    return min(run.trace.view().known, Known.FIGURE_2)


def observed_rules_in(run: Run) -> tuple[str, ...]:
    """The rules for which the steps of all opaque nodes are checked; () without such nodes.

    An opaque node is another Raft implementation that has its own formats for messages and saved
    state. Its steps are checked only if the lab recognises these, as RecognitionStarted reports.
    """
    rules_by_server: dict[ServerId, tuple[str, ...]] = {}
    for event in run.trace[: run.trace.position_at(0)]:
        if type(event) is NodeStarted and event.known is Known.OUTCOMES:
            rules_by_server[event.server] = ()
        elif type(event) is RecognitionStarted:
            rules_by_server[event.server] = event.rules
    if not rules_by_server:
        return ()
    common_rules = set(OBSERVABLE_RULES).intersection(*rules_by_server.values())
    return tuple(rule for rule in OBSERVABLE_RULES if rule in common_rules)


_RUN_PROPERTIES = [name for name in vars(Run) if not name.startswith("_")]


def require_run(value: object) -> None:
    """Raise ConfigError unless the value is a cluster or a recording."""
    # Look at the type, since reading the value's properties would compute a view.
    if not all(hasattr(type(value), name) for name in _RUN_PROPERTIES):
        raise ConfigError(
            f"{short_repr(value)} is not a run; give a cluster or a recording, such as "
            'Recording.load("run.parquet")'
        )
