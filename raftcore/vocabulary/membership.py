"""Cluster configurations.

A configuration is a log entry, and applies as soon as it is in the log (§6).
"""

from msgspec import Struct

from raftcore.vocabulary.basic_types import ServerId


class Configuration(Struct, frozen=True, array_like=True, tag="configuration"):
    """The voters and learners of a cluster, each sorted by name.

    next_voters: not empty in a joint configuration (C_old,new of §6), in which a decision needs a
        majority of `voters` and one of `next_voters`.
    learners: receive the log but have no vote (thesis 4.2.1).
    learners_next: voters that become learners when the joint phase ends, as in etcd.
    """

    voters: tuple[ServerId, ...] = ()
    next_voters: tuple[ServerId, ...] = ()
    learners: tuple[ServerId, ...] = ()
    learners_next: tuple[ServerId, ...] = ()

    @property
    def is_joint(self) -> bool:
        """Whether a decision needs two majorities."""
        return bool(self.next_voters)

    @property
    def voter_groups(self) -> list[tuple[ServerId, ...]]:
        """The groups of voters that each need a majority: one, or two in a joint configuration
        (§6).
        """
        return [voters for voters in (self.voters, self.next_voters) if voters]

    @property
    def all_voters(self) -> tuple[ServerId, ...]:
        """Every server that has a vote."""
        return tuple(dict.fromkeys(self.voters + self.next_voters))

    @property
    def members(self) -> tuple[ServerId, ...]:
        """Every server that receives the log."""
        return tuple(dict.fromkeys(self.voters + self.next_voters + self.learners))
