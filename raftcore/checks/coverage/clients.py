"""Situations of clients: reads, leases, retries and sessions.

A situation is something that tests should cover. Each function returns whether its situation occurs
at an event; `run` is the state just before that event. Users see the functions' docstrings.
"""

from typing import assert_never

from raftcore.checks.coverage.situation import CoverageState, situation
from raftcore.checks.leases import is_read
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.commands import Append, Call, Cas, Delete, Get, OpenSession, ReadMode, Set


@situation(ev.Applied)
def client_command_applied(run: CoverageState, event: ev.Applied) -> bool:
    """A server applies a client's command (§8)."""
    node = run.servers[event.server].node_at(event.index)
    return node is not None and node.entry.client_id != ""


@situation(ev.Completed)
def read_completed(run: CoverageState, event: ev.Completed) -> bool:
    """A client gets the outcome of a read, a compare-and-set or a custom command, which reveals a
    value of the store.
    """
    match event.command:
        case Get() | Cas():
            return event.ok is not None
        case Call():
            return event.value is not None
        case Set() | Delete() | Append() | OpenSession():
            return False
        case _:
            assert_never(event.command)


@situation(ev.Completed)
def outcome_unknown(run: CoverageState, event: ev.Completed) -> bool:
    """A client gives up and does not know whether its command was applied (§8)."""
    return event.ok is None


@situation(ev.ReadStarted)
def read_awaits_a_majority(run: CoverageState, event: ev.ReadStarted) -> bool:
    """A read waits until a majority has confirmed the leader (thesis 6.4)."""
    return True


@situation(ev.ReadServed, name="read by ReadIndex")
def read_by_read_index(run: CoverageState, event: ev.ReadServed) -> bool:
    """A server answers a read by ReadIndex (thesis 6.4)."""
    return event.mode is ReadMode.READ_INDEX


@situation(ev.ReadStarted, ev.ReadServed)
def read_by_lease(run: CoverageState, event: ev.ReadStarted | ev.ReadServed) -> bool:
    """A leader with a lease answers a read without asking a majority (thesis 6.4.1)."""
    # Only a read that waits for a majority has a ReadStarted. Remember such a read, so that it does
    # not count as a lease read when it is served.
    if isinstance(event, ev.ReadStarted):
        run.awaiting_quorum[event.client] = event.sequence_num
        return False
    return (
        event.mode is ReadMode.LEASE and run.awaiting_quorum.get(event.client) != event.sequence_num
    )


@situation(ev.Completed)
def read_by_log(run: CoverageState, event: ev.Completed) -> bool:
    """A read is answered as a log entry (thesis 6.4)."""
    return event.ok is not None and is_read(event.command, ReadMode.LOG, run.state.config.reads)


@situation(ev.ReadServed)
def stale_read(run: CoverageState, event: ev.ReadServed) -> bool:
    """A server answers a read from its own store, which may be stale, as requested."""
    return event.mode is ReadMode.STALE


@situation(ev.QuorumHeard)
def quorum_heard(run: CoverageState, event: ev.QuorumHeard) -> bool:
    """A majority of several voters answers a leader's heartbeat round (thesis 6.4)."""
    return len(run.servers[event.server].configuration.all_voters) > 1


@situation(ev.QuorumHeard)
def lease_held(run: CoverageState, event: ev.QuorumHeard) -> bool:
    """A leader of several voters has a lease while Raft guarantees leases (thesis 6.4.1)."""
    has_other_voters = len(run.servers[event.server].configuration.all_voters) > 1
    return (
        has_other_voters
        and run.state.config.leader_guard
        and run.state.leases.held_since(event.sent_ms)
        and event.lease_until_ms > event.at_ms
    )


@situation(ev.ReadStarted)
def lease_refused(run: CoverageState, event: ev.ReadStarted) -> bool:
    """A lease read waits for a majority, since the leader has no lease (thesis 6.4.1)."""
    request = run.state.request(event.client, event.sequence_num)
    return request is not None and is_read(request.command, ReadMode.LEASE, run.state.config.reads)


@situation(ev.EntriesAppended)
def retry_across_leaders(run: CoverageState, event: ev.EntriesAppended) -> bool:
    """After a retry, a second leader appends a command that another leader has appended before
    (§8).
    """
    if run.servers[event.server].role is not LEADER:
        return False
    for entry in event.entries:
        if entry.client_id:
            # Compare with this client's previous command that any leader has appended.
            sequence_num, previous_leader = run.writers.get(entry.client_id, (0, ""))
            if sequence_num == entry.sequence_num and previous_leader != event.server:
                return True
            run.writers[entry.client_id] = entry.sequence_num, event.server
    return False


@situation(ev.Applied)
def duplicate_suppressed(run: CoverageState, event: ev.Applied) -> bool:
    """A session suppresses a repeated command (thesis 6.3)."""
    return event.repeated


@situation(ev.SessionExpired)
def session_expired(run: CoverageState, event: ev.SessionExpired) -> bool:
    """The session of an inactive client expires (thesis 6.3)."""
    return True


CLIENTS = (
    client_command_applied,
    read_completed,
    outcome_unknown,
    read_awaits_a_majority,
    read_by_read_index,
    read_by_lease,
    read_by_log,
    stale_read,
    quorum_heard,
    lease_held,
    lease_refused,
    retry_across_leaders,
    duplicate_suppressed,
    session_expired,
)
