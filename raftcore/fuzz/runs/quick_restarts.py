"""Restarts servers right after they answer a leader or a candidate, and lets a rival campaign.

This shows whether a server forgets a promise when it restarts. Random crashes rarely show that,
since the server usually stays down until its promise no longer matters.
"""

from contextlib import suppress

from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.engine.waits import run_until_won
from raftcore.errors import ConditionNotReached, ControlError
from raftcore.fuzz.runs.fault_mix import FaultMix
from raftcore.fuzz.runs.split_brain_nemesis import SplitBrainNemesis
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.quorum import majority


class QuickRestarts(SplitBrainNemesis):
    """Faults for a cluster that has converged. They need three running voters."""

    def apply(self, mix: FaultMix) -> None:
        """Restart servers after a heartbeat or a vote. Give up if the setup fails."""
        cluster = self.cluster
        if not cluster.view.leaders:
            return
        leader = self.latest_leader()
        followers = self._other_voters(leader)
        if len(followers) < 2:
            return
        rival = self.random.choice(followers)
        with suppress(ConditionNotReached, ControlError):
            if cluster.config.leader_guard and self.random.random() < 0.7:
                self._restart_after_heartbeat(leader, rival)
            else:
                self._restart_after_vote(leader, force_timeout=mix.timeouts > 0)
            run_until_won(simulation_of(cluster), self.election_wait_ms)
            if mix.reads and len(cluster.view.leaders) > 1:
                self.read_from_two_leaders()

    def _restart_after_heartbeat(self, leader: ServerId, rival: ServerId) -> None:
        """Let the rival ask for votes while the leader still has its lease (thesis 6.4.1)."""
        cluster = self.cluster
        cluster.isolate(rival)
        cluster.run_for(self.round_ms)
        timer_ms = cluster.view.servers[rival].timer_ms
        # Wait until just before the rival's timer expires. After a forced timeout, the checks would
        # no longer hold the leader to its lease.
        if timer_ms:
            _, deadline_ms = timer_ms
            cluster.run_to(max(cluster.now_ms, deadline_ms - 1))
        self._restart_with_rival(leader, rival)

    def _restart_after_vote(self, leader: ServerId, force_timeout: bool) -> None:
        """Let the former leader ask for votes in the term that another has just won (§5.2)."""
        cluster = self.cluster
        cluster.crash(leader)
        winner = run_until_won(simulation_of(cluster), self.election_wait_ms)
        cluster.restart(leader)
        self._restart_with_rival(winner, leader)
        if force_timeout and not cluster.config.leader_guard:
            cluster.time_out(leader)

    def _restart_with_rival(self, leader: ServerId, rival: ServerId) -> None:
        """Put the rival in a majority without the leader, and restart the rest of that side."""
        cluster = self.cluster
        voters = cluster.view.servers[leader].configuration.voters
        other_voters = [name for name in self._other_voters(leader) if name != rival]
        self.random.shuffle(other_voters)
        servers_to_restart = other_voters[: majority(len(voters)) - 1]
        cluster.partition([rival, *servers_to_restart])
        for name in servers_to_restart:
            cluster.crash(name)
            cluster.restart(name)

    def _other_voters(self, leader: ServerId) -> list[ServerId]:
        """The running voters of this leader's configuration, without itself."""
        servers = self.cluster.view.servers
        voters = servers[leader].configuration.voters
        return [name for name in self.others(leader) if name in voters and servers[name].alive]
