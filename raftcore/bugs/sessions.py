"""Bugs in client sessions, which keep a retry from being applied twice (§8, thesis 6.3).

Each bug has a wrong state machine, in which a comment "wrong:" marks the mistake, and a trigger: a
function that drives a new cluster until the mistake shows.
"""

from collections.abc import Iterable

import msgspec
from msgspec.structs import replace

from raftcore.bugs.planted_bug import PlantedBug
from raftcore.cluster.api.cluster import Cluster
from raftcore.server import Server
from raftcore.staging import MANUAL_ELECTIONS, elect, settle
from raftcore.statemachine.state_machine import StateMachine
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.commands import Result
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import SnapshotData

WITH_SESSIONS = replace(MANUAL_ELECTIONS, client_sessions=True, client_retry_ms=300.0)

# ---- wrong state machines


class StateMachineWithoutSessionHistory(StateMachine):
    """Snapshots contain the sessions, but not their latest commands."""

    def snapshot_data(self) -> bytes:
        """The state, without each client's latest command."""
        snapshot = msgspec.msgpack.decode(super().snapshot_data(), type=SnapshotData)
        # wrong: without its sequence number, a session takes a retry for a new command
        reset_sessions = {
            number: replace(session, sequence_num=0)
            for number, session in snapshot.sessions.items()
        }
        return msgspec.msgpack.encode(replace(snapshot, sessions=reset_sessions))


class ServerWithoutSessionHistory(Server):
    """A server whose snapshots omit the session history."""

    machine_type = StateMachineWithoutSessionHistory


class StateMachineWithoutSessions(StateMachine):
    """Applies every entry in the log."""

    def apply_all(self, first_index: Index, entries: Iterable[Entry]) -> list[Result]:
        """Apply the entries in order."""
        # wrong: without its session, a retry is applied again
        return super().apply_all(first_index, [replace(entry, session_id=0) for entry in entries])


class ServerWithoutSessions(Server):
    """A server that applies a command as often as it was sent."""

    machine_type = StateMachineWithoutSessions


# ---- triggers


def lose_reply(cluster: Cluster) -> None:
    """The reply to C1's command is lost, and C1 retries."""
    elect(cluster, "S1")
    cluster.submit("SET x -", client="C1")
    settle(cluster)
    cluster.set_link("S1", "C1", up=False)
    cluster.submit("APPEND x +", client="C1", through="S1")
    settle(cluster)
    cluster.set_link("S1", "C1", up=True)
    cluster.run_for(2_000)


def retry_after_snapshot_restart(cluster: Cluster) -> None:
    """The reply to C1 is lost, and C1 retries at a leader that has restarted from a snapshot."""
    elect(cluster, "S1")
    cluster.submit("SET x -", client="C1")
    settle(cluster)
    cluster.set_link("S1", "C1", up=False)
    cluster.submit("APPEND x +", client="C1", through="S1")
    settle(cluster)
    cluster.take_snapshot("S2")
    cluster.run_for(10)
    cluster.crash("S2")
    cluster.restart("S2")
    cluster.crash("S1")
    elect(cluster, "S2")
    cluster.run_for(2_000)


SESSIONS = (
    PlantedBug(
        number="29",
        name="Session history missing in snapshots",
        description="A snapshot omits the latest command and answer of each client session.",
        property="Client Integrity",
        violates_first=("State Machine Safety",),
        seen_in="openraft PR#2096",
        rules=Rulebook(server=ServerWithoutSessionHistory),
        trigger=retry_after_snapshot_restart,
        config=WITH_SESSIONS,
    ),
    PlantedBug(
        number="30",
        name="Retries applied again",
        description=(
            "The state machine does not check whether it has already applied a client's command."
        ),
        property="Client Integrity",
        seen_in="summitdb#5",
        rules=Rulebook(server=ServerWithoutSessions),
        trigger=lose_reply,
        config=WITH_SESSIONS,
    ),
)
