"""Faults that test a recovery, such as a follower's return with an empty disk.

They come at the end of a random run, since a later election would hide a failure to recover.
"""

from collections.abc import Callable
from contextlib import suppress

from raftcore.checks.liveness.convergence import CONVERGING, check_convergence
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached, ControlError
from raftcore.fuzz.liveness.liveness_after_heal import heal_all
from raftcore.fuzz.lost_writes import may_lose_after
from raftcore.fuzz.runs.fault_mix import FaultMix
from raftcore.fuzz.runs.last_faults import SNAPSHOTS, LastFaults
from raftcore.trace.view import LEADERSHIP, ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import Completed, ProgressChanged, Synced

PROBABILITY = 0.85
"""The probability that a run ends with one of these faults, if its mix has any."""

HEARTBEATS_TO_FORGET = 12
"""How many heartbeat intervals to wait at most until a removed server's name is free."""


class RecoveryFaults(LastFaults):
    """Faults that start from a converged cluster whose running servers are all voters."""

    def end_run(self, mix: FaultMix) -> bool:
        """Usually apply one of the faults that the mix has, and return whether one was tried.

        It is abandoned if the cluster does not reach the state that it needs.
        """
        kinds: dict[str, Callable[[ServerId, ServerId], None]] = {
            "rejoins": self._rejoin_with_empty_disk,
            "lost_entries": self._lose_acknowledged_entries,
            "promotions": self._promote_unheard,
            "long_snapshots": self._send_snapshot_under_load,
        }
        faults = [fault for kind, fault in kinds.items() for _ in range(getattr(mix, kind))]
        if not faults or self.cluster.view.has_nodes or self.random.random() >= PROBABILITY:
            return False
        with suppress(ConditionNotReached, ControlError):
            leader = self._converge_with_all_voting()
            if followers := self._followers(leader):
                fault = self.random.choice(faults)
                fault(leader, self.random.choice(followers))
        return True

    def _rejoin_with_empty_disk(self, leader: ServerId, follower: ServerId) -> None:
        """Remove a crashed server, and add a new one under its name (thesis 4.4)."""
        cluster = self.cluster
        crashed_servers = [
            name for name, server in cluster.view.servers.items() if not server.alive
        ]
        name = crashed_servers[0] if crashed_servers else follower
        if not crashed_servers:
            cluster.crash(name)
        if name in cluster.view.configuration.members:
            cluster.remove_server(name)
        for _ in range(HEARTBEATS_TO_FORGET):
            cluster.run_for(cluster.config.heartbeat_ms + self.round_ms * self.random.random())
            with suppress(ControlError):  # refused as long as the name is in use
                cluster.create_server(name)
                break
        else:
            return  # every attempt was refused
        cluster.add_server(name)
        if self.random.random() < 0.5:
            self.write(leader, "x")
        cluster.run_for(self.election_wait_ms)

    def _lose_acknowledged_entries(self, leader: ServerId, follower: ServerId) -> None:
        """Let a follower lose entries that it has acknowledged, and that all other voters have.

        It crashes before it applies them, since with a snapshot it would lose its vote too.
        """
        cluster = self.cluster
        kept_index = cluster.view.servers[follower].log.last_index

        def is_acknowledged(view: ClusterView) -> bool:
            progress = view.servers[leader].progress.get(follower)
            is_known = progress is not None and progress.match_index > kept_index
            return is_known and may_lose_after(view, follower, kept_index)

        cluster.set_disk(follower, loses_writes=True)
        for _ in range(self.random.choice([1, 1, 2])):
            self.write(leader, "x")
        run_until_view(cluster, is_acknowledged, self.election_wait_ms, {ProgressChanged, Synced})
        cluster.crash(follower)
        cluster.set_disk(follower, loses_writes=False)
        cluster.restart(follower)

    def _promote_unheard(self, leader: ServerId, follower: ServerId) -> None:
        """Make a learner the third voter without its knowledge, and take the leader away.

        The second voter then needs the vote of a server that still believes it is a learner
        (thesis 4.1).
        """
        cluster = self.cluster
        other_followers = [name for name in self._followers(leader) if name != follower]
        if not other_followers:
            return
        second_voter = other_followers.pop(self.random.randrange(len(other_followers)))
        voters = [leader, second_voter]
        cluster.change_membership(voters, [follower, *other_followers])
        self._converge()
        cluster.set_link(leader, follower, up=False)
        cluster.change_membership([*voters, follower], other_followers)
        run_until_view(
            cluster,
            lambda view: follower in view.servers[second_voter].configuration.voters,
            self.election_wait_ms,
            LEADERSHIP,
        )
        cluster.run_for(self.random.choice([0, 4]) * self.round_ms)
        faults: list[Callable[[ServerId], None]] = [cluster.crash, cluster.isolate]
        fault = self.random.choice(faults)
        fault(leader)

    def _send_snapshot_under_load(self, leader: ServerId, follower: ServerId) -> None:
        """Let a leader commit commands and take snapshots while it sends an older one (§7).

        The follower pauses at first, so that a snapshot of one chunk takes long too.
        """
        cluster = self.cluster
        if len(self._followers(leader)) < 2:  # the leader could not commit
            return
        self._fall_behind_snapshot(leader, follower)
        cluster.pause(follower)
        for _ in range(SNAPSHOTS):
            self._write_at_once_and_compact(leader)
            if cluster.view.servers[follower].paused:
                cluster.resume(follower)

    def _write_at_once_and_compact(self, leader: ServerId) -> None:
        clients = {self.write(leader, key) for key in "xyz"}
        with suppress(ConditionNotReached):
            run_until_view(
                self.cluster,
                lambda view: clients.isdisjoint(view.pending),
                self.election_wait_ms,
                {Completed},
            )
        with suppress(ControlError):  # the leader may just have taken one by itself
            self.cluster.take_snapshot(leader)

    def _converge_with_all_voting(self) -> ServerId:
        """Heal the cluster, make all running servers voters, converge, and return the leader."""
        cluster = self.cluster
        heal_all(cluster)
        self._converge()
        running_servers = {name for name, server in cluster.view.servers.items() if server.alive}
        if not running_servers <= set(cluster.view.configuration.voters):
            cluster.change_membership(running_servers)
            self._converge()
        return self.latest_leader()

    def _followers(self, leader: ServerId) -> list[ServerId]:
        return [name for name in self.others(leader) if self.cluster.view.servers[name].alive]

    def _converge(self) -> None:
        """Run until the cluster has converged. Raises ConditionNotReached."""
        run_until_view(self.cluster, _has_converged, 4 * self.election_wait_ms, CONVERGING)


def _has_converged(view: ClusterView) -> bool:
    """Whether all members have applied the log of the only leader."""
    return len(view.leaders) == 1 and check_convergence(view) is None
