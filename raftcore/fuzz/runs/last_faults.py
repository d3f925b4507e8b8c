"""Faults that interrupt an operation of several steps at the end of a random run.

Earlier in a run, the next election would restart the operation, and hide that it can't continue.
"""

from contextlib import suppress

from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached, ControlError
from raftcore.fuzz.liveness.liveness_after_heal import heal_all
from raftcore.fuzz.runs.fault_injector import FaultInjector
from raftcore.trace.view import LEADERSHIP, ClusterView
from raftcore.vocabulary.basic_types import SNAPSHOT, ServerId
from raftcore.vocabulary.events import ProgressChanged

SNAPSHOTS = 5
"""How many snapshots a leader must take to compact the entries that a follower lacks.

One is not enough, because a leader may keep up to half of its log each time.
"""


class LastFaults(FaultInjector):
    """Faults that end a run. Each heals the cluster first, and gives up if its setup fails."""

    def restart_during_snapshot(self) -> None:
        """Let a follower fall behind, and restart it while it receives a snapshot (Figure 13)."""
        cluster = self.cluster
        with suppress(ConditionNotReached, ControlError):
            leader = self._heal_and_await_leader()
            followers = sorted(cluster.view.servers[leader].progress)
            if not followers:
                return
            follower = self.random.choice(followers)
            self._fall_behind_snapshot(leader, follower)
            cluster.run_for(cluster.config.heartbeat_ms + 6 * self.round_ms * self.random.random())
            cluster.crash(follower)
            cluster.restart(follower)

    def stall_joint_configuration(self) -> None:
        """Start a joint configuration that the leader can't leave, as it hears no reply (§6)."""
        cluster = self.cluster
        with suppress(ConditionNotReached, ControlError):
            leader = self._heal_and_await_leader()
            voters = list(cluster.view.servers[leader].configuration.voters)
            self.random.shuffle(voters)
            # Two voters become learners at once, which takes a joint configuration.
            cluster.change_membership(voters[2:], learners=voters[:2])
            self.block_incoming(leader)
            cluster.run_for(self.round_ms)

    def _heal_and_await_leader(self) -> ServerId:
        """Heal the cluster, wait for a leader, and give it time for its first commit.

        Raises ConditionNotReached.
        """
        heal_all(self.cluster)
        run_until_view(
            self.cluster, lambda view: view.leader is not None, self.election_wait_ms, LEADERSHIP
        )
        leader = self.latest_leader()
        self.cluster.run_for(6 * self.round_ms)
        return leader

    def _fall_behind_snapshot(self, leader: ServerId, follower: ServerId) -> None:
        """Let the follower fall behind, until the leader begins to send it a snapshot.

        Raises ConditionNotReached.
        """
        cluster = self.cluster
        cluster.crash(follower)
        self._write_and_compact(leader)
        cluster.restart(follower)
        run_until_view(
            cluster,
            lambda view: _sends_snapshot(view, leader, follower),
            self.election_wait_ms,
            {ProgressChanged},
        )

    def _write_and_compact(self, leader: ServerId) -> None:
        cluster = self.cluster
        for _ in range(SNAPSHOTS):
            self.write(leader, "x")
            cluster.run_for(8 * self.round_ms + 1)
            with suppress(ControlError):  # nothing new may have been applied
                cluster.take_snapshot(leader)


def _sends_snapshot(view: ClusterView, leader: ServerId, follower: ServerId) -> bool:
    progress = view.servers[leader].progress.get(follower)
    return progress is not None and progress.state is SNAPSHOT
