"""Cluster configurations.

A configuration is a log entry, and applies as soon as it is in the log (§6).
"""

from msgspec import Struct

from raftcore.vocabulary.basic_types import ServerId


class Configuration(Struct, frozen=True, array_like=True, tag="configuration"):
    """The voters and learners of a cluster, each sorted by name.

    Attributes:
        next_voters: The new voters in a joint configuration (C_old,new in §6), and otherwise empty.
            A decision then needs a majority of both `voters` and `next_voters`.
        learners: Servers that receive the log but have no vote (thesis 4.2.1).
        learners_next: Voters that become learners when the joint phase ends, as in etcd.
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
        """The groups that each need a majority: one, or two in a joint configuration (§6)."""
        return [voters for voters in (self.voters, self.next_voters) if voters]

    @property
    def all_voters(self) -> tuple[ServerId, ...]:
        """Every server that has a vote."""
        return tuple(dict.fromkeys(self.voters + self.next_voters))

    @property
    def members(self) -> tuple[ServerId, ...]:
        """Every server that receives the log."""
        return tuple(dict.fromkeys(self.voters + self.next_voters + self.learners))
