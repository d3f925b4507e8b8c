"""Monitors without the fast path, and their state as plain values."""

from collections.abc import Iterable

from msgspec.structs import asdict

from raftcore.checks.entry_tree import EntryNode
from raftcore.checks.monitor import Monitor
from raftcore.vocabulary.config import Config


def monitor_without_fast_path(server_ids: Iterable[str], config: Config) -> Monitor:
    """A monitor that passes every event to all its handlers."""
    monitor = Monitor(server_ids, config)
    monitor._dispatch = dict.fromkeys(monitor._handlers, monitor._check_all)
    return monitor


def state_of(monitor: Monitor) -> dict[str, object]:
    """All that a monitor knows of the run after an event."""
    state = monitor._state
    return {
        "servers": {
            name: {field: _plain(value) for field, value in vars(server).items()}
            for name, server in state.servers.items()
        },
        "entries": {
            index: [_plain(node) for node in _siblings(latest)]
            for index, latest in state.entry_tree._latest.items()
        },
        "committed": _plain(state.committed),
        "commitments": state.commitments,
        "requests": {
            client: [asdict(it) for it in requests.values()]
            for client, requests in state.requests.items()
        },
        "duplicates": state.duplicates,
        "answered": (state.answered_index, state.answered_at),
        "applied": (
            state.reference_kv.applied,
            state.reference_kv.applied_at,
            state.reference_kv._values,
        ),
        "latest_leader_term": state.latest_leader_term,
        "leases": vars(state.leases),
        "coverage": monitor.coverage.first_seen,
    }


def _siblings(node: EntryNode | None) -> Iterable[EntryNode]:
    while node is not None:
        yield node
        node = node.sibling


def _plain(value: object) -> object:
    """A value without references to nodes, which are compared by identity."""
    if isinstance(value, EntryNode):
        return (
            value.index,
            value.entry,
            value.variants,
            value.at,
            value.server,
            value.parent and (value.parent.index, value.parent.entry),
        )
    return [_plain(item) for item in value] if isinstance(value, list) else value
