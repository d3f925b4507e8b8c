"""Sequences of faults that produce two leaders, or two candidates, out of each other's reach.

Most safety bugs show only then, and random faults rarely lead there. So this nemesis (Jepsen's term
for a source of faults) looks at the state of the cluster first.

`self.round_ms` is the longest time that one message and one sync take without faults.
"""

from collections.abc import Callable
from contextlib import suppress

from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached, ControlError
from raftcore.fuzz.liveness.liveness_after_heal import reconnect_all
from raftcore.fuzz.runs.fault_injector import FaultInjector
from raftcore.trace.view import LEADERSHIP, ClusterView, ServerView
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, ServerId
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.quorum import has_majority

PARTITION_ATTEMPTS = 20
"""Random partitions to try, until both sides have a server that could win an election."""


class SplitBrainNemesis(FaultInjector):
    """Produces two leaders, or two candidates of one term."""

    # ---- competing elections

    def hold_competing_elections(self) -> None:
        """Let two servers campaign in one term, each with a majority by its own configuration."""
        self._restart_some()
        candidates = self._partition_candidates()
        if candidates:
            # Each timeout raises a candidate's term by one, so time out both until they share a
            # term.
            term = 1 + max(server.current_term for server in candidates)
            for candidate in candidates:
                for _ in range(term - candidate.current_term):
                    self.cluster.time_out(candidate.id)
            self.cluster.run_for(2 * self.round_ms)

    def _restart_some(self) -> None:
        """Restart a random half of the servers, so that they keep only what is on their disks."""
        for server in self.cluster.view.servers.values():
            if self.random.random() < 0.5:
                if server.alive:
                    self.cluster.crash(server.id)
                self.cluster.restart(server.id)

    def _partition_candidates(self) -> list[ServerView]:
        """Partition the cluster, and return a possible winner for each side.

        If no such partition is found, nothing changes and the list is empty.
        """
        view = self.cluster.view
        names = list(self.cluster.server_ids)
        if len(names) < 2:
            return []
        for _ in range(PARTITION_ATTEMPTS):
            self.random.shuffle(names)
            cut = self.random.randrange(1, len(names))
            sides = names[:cut], names[cut:]
            candidates_by_side = [
                [view.servers[name] for name in side if _can_ask_majority(view, name, side)]
                for side in sides
            ]
            if all(candidates_by_side):
                self.cluster.partition(*sides)
                return [self.random.choice(candidates) for candidates in candidates_by_side]
        return []

    def alternate_leaders(self) -> None:
        """Let two servers lead briefly in turn, each heard by at most one other (Figure 8)."""
        names = self.cluster.server_ids
        pair = self.random.sample(names, min(2, len(names)))
        for turn in range(self.random.choice([3, 4])):
            name = pair[turn % len(pair)]
            reconnect_all(self.cluster)
            for _ in range(2):  # one timeout may only reach the term that others are in
                if self.cluster.view.servers[name].role is not LEADER:
                    self.cluster.time_out(name)
                    self.cluster.run_for(2 * self.round_ms)
            self.isolate_with_at_most_one(name)
            self.cluster.run_for(
                self.random.choice([0, 1, 4]) * self.round_ms * self.random.random()
            )
            self.cluster.crash(name)
        reconnect_all(self.cluster)

    def isolate_with_at_most_one(self, name: ServerId) -> None:
        """Partition a server from all others, or from all but one."""
        self.cluster.partition(
            {name, *self.random.sample(self.cluster.server_ids, self.random.choice([0, 1]))}
        )

    # ---- membership changes that few servers learn of

    def overlap_membership_changes(self) -> None:
        """Let two leaders in turn change the membership in a minority; then hold two elections."""
        self.change_membership_in_minority()
        with suppress(ConditionNotReached):
            self._run_until_successor()
            if self.random.random() < 0.5:
                self.cluster.heal()
                self.cluster.run_for(self.cluster.config.heartbeat_ms + 2 * self.round_ms)
            self.change_membership_in_minority()
        self.hold_competing_elections()

    def change_membership_in_minority(self) -> None:
        """Cut off the leader with at most one follower, and let it change the membership."""
        if self.cluster.view.leaders:
            self.isolate_with_at_most_one(self.latest_leader())
            remove = self.remove_random_server
            change = self.random.choice([remove, remove, self.change_membership_randomly])
            with suppress(ControlError):
                change()
            self.cluster.run_for(2 * self.round_ms)

    def remove_random_server(self) -> None:
        self.cluster.remove_server(self.random_server())

    def change_membership_randomly(self) -> None:
        names = list(self.cluster.server_ids)
        self.random.shuffle(names)
        if len(names) == 1:
            self.cluster.change_membership(names, [])
            return
        # Cut the shuffled names in three: voters, learners, and servers that are left out.
        voters_end, learners_end = sorted(self.random.sample(range(len(names) + 1), 2))
        self.cluster.change_membership(names[:voters_end], names[voters_end:learners_end])

    # ---- reads from new and from deposed leaders

    def elect_second_leader(self) -> None:
        """Elect a second leader while the first receives no messages, and read from both."""
        with suppress(ConditionNotReached):
            if not self.cluster.view.leader:
                reconnect_all(self.cluster)
                self._run_until(lambda view: view.leader)
            if self.random.random() < 0.7:  # otherwise the next candidate is left to chance
                with suppress(ControlError):
                    depose = self.random.choice([self._transfer_leadership, self._isolate_leader])
                    depose()
            self._run_until(_has_candidate)
            self.block_incoming(self.oldest_leader())
            self._run_until(lambda view: len(view.leaders) > 1)
            self.read_from_two_leaders()

    def _transfer_leadership(self) -> None:
        self.cluster.transfer_leadership(self.random_server())

    def _isolate_leader(self) -> None:
        self.cluster.isolate(self.oldest_leader())

    def read_from_two_leaders(self) -> None:
        """Write a key through the latest leader, and then read it from the oldest one."""
        key = self.random.choice("xyz")
        client = self.write(self.latest_leader(), key)
        with suppress(ConditionNotReached):
            run_until_view(
                self.cluster, lambda view: client not in view.pending, limit_ms=10 * self.round_ms
            )
        if self.cluster.view.leaders:
            mode = self.random.choice([ReadMode.READ_INDEX, ReadMode.LEASE])
            self.read(self.oldest_leader(), key, mode)

    def crash_leader_after_write(self) -> None:
        """Crash a leader just after a write; read from its successor at once, with links cut."""
        if not self.cluster.view.leaders:
            return
        key = self.random.choice("xyz")
        leader = self.oldest_leader()
        self.write(leader, key)
        self.cluster.run_for(self.random.choice([2, 4, 8]) * self.round_ms * self.random.random())
        self.cluster.crash(leader)
        with suppress(ConditionNotReached):
            self._run_until_successor()
            successor = self.latest_leader()
            for other in self.cluster.server_ids:
                if other != successor and self.random.random() < 0.5:
                    self.cluster.set_link(successor, other, up=False)
            self.read(successor, key, ReadMode.READ_INDEX)

    # ---- late messages and slow clocks

    def reelect_former_leader(self) -> None:
        """Hold a leader's message, let another server lead, and then re-elect the first."""
        leader, other = self._leader_and_other()
        if not other:
            return
        self.flood_with_reads(leader, self.random.choice([3, 10, 20]))
        self.delay_by_timeouts(leader, other, self.random.choice([3, 5, 8]))
        self.cluster.run_for(self.cluster.config.heartbeat_ms)
        self.cluster.set_link(leader, other, delay_ms=self.cluster.config.delay_ms)
        with suppress(ConditionNotReached, ControlError):
            self._transfer_and_wait(leader, self.random.choice(self.others(leader)))
            self._run_until(lambda view: view.leaders)  # the successor may have stepped down by now
            self._transfer_and_wait(self.latest_leader(), leader)
            if self.random.random() < 0.5:
                self.cluster.isolate(leader)
                self._run_until(lambda view: len(view.leaders) > 1)
                self.read_from_two_leaders()

    def _transfer_and_wait(self, leader: ServerId, successor: ServerId) -> None:
        """Transfer leadership, and wait until the successor has sent a heartbeat."""
        if leader != successor:
            self.cluster.transfer_leadership(successor)
            self._run_until(lambda view: view.leader == successor)
            self.cluster.run_for(self.cluster.config.heartbeat_ms + 2 * self.round_ms)

    def _leader_and_other(self) -> tuple[ServerId, ServerId]:
        """The latest leader and a random other server, or two empty names if either is missing."""
        if not self.cluster.view.leaders:
            return "", ""
        leader = self.latest_leader()
        others = self.others(leader)
        return (leader, self.random.choice(others)) if others else ("", "")

    def drift_clocks_apart(self, slow: float, fast: float) -> None:
        """Try to make the leader's lease outlast a follower's election timeout.

        The timeout starts on a fast clock. Then both clocks slow down, and the leader is usually
        isolated.
        """
        leader, other = self._leader_and_other()
        if not other:
            return
        self.cluster.set_clock_rate(other, fast)
        self.cluster.run_for(2 * self.cluster.config.heartbeat_ms * self.random.random())
        if self.random.random() < 0.7:
            self.cluster.isolate(leader)
        for name in (leader, other):
            self.cluster.set_clock_rate(name, slow)
        with suppress(ConditionNotReached):
            self._run_until(lambda view: len(view.leaders) > 1)
            self.read_from_two_leaders()

    # ---- time

    def _run_until(self, condition: Callable[[ClusterView], object]) -> None:
        """Run until a condition on leaders and candidates holds."""
        run_until_view(self.cluster, condition, self.election_wait_ms, LEADERSHIP)

    def _run_until_successor(self) -> None:
        """Run until a server leads in a later term than all present leaders."""
        term = max((leader.current_term for leader in self.cluster.view.leaders), default=0)
        self._run_until(lambda view: any(leader.current_term > term for leader in view.leaders))


def _can_ask_majority(view: ClusterView, name: ServerId, side: list[ServerId]) -> bool:
    """Whether this server can campaign, and a majority is running on its side.

    Logs are not compared. In a joint configuration, one of the two majorities is enough, since
    incorrect rules may accept that.
    """
    server = view.servers[name]
    alive = {other for other in side if view.servers[other].alive}
    can_campaign = server.alive and not server.paused and server.role is not LEADER
    return can_campaign and any(
        has_majority(voters, alive) for voters in server.configuration.voter_groups
    )


def _has_candidate(view: ClusterView) -> bool:
    """Whether a server campaigns while another still leads."""
    return bool(view.leaders) and any(
        server.alive and server.role is CANDIDATE for server in view.servers.values()
    )
