"""The read-only interface that clusters and recordings share."""

from typing import Protocol

from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.custom_rule import NODE
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.facts import Facts
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scenario import Scenario


class Run(Protocol):
    """A cluster or a recording.

    config: the latest one; `scenario` has the initial one. now_ms: simulated milliseconds since the
    start. server_ids: all servers that ever existed.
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


def known_in(run: Run) -> Facts:
    """What the lab knows about every server of this run, even before they have started."""
    if not any(custom.rule == NODE for custom in run.scenario.rules):
        return Facts.ALL
    return run.trace.view().known & Facts.FIGURE_2


_ASKED = [name for name in vars(Run) if not name.startswith("_")]


def require_run(value: object) -> None:
    """Raise ConfigError unless the value is a cluster or a recording."""
    # on the type, so that no view is computed
    if not all(hasattr(type(value), name) for name in _ASKED):
        raise ConfigError(f"{short_repr(value)} is not a run; give a cluster or a recording")
