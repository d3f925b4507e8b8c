"""What the lab knows about a server, which depends on how much its Raft reports.

A view has this level in its field `known`, and checks/needs.py says which checks each level allows.
So views and checks work with any Raft that reports enough, without knowing which one it is.
"""

from enum import IntEnum, auto


class Known(IntEnum):
    """How much is known about a server. Each level includes those before it.

    Examples:
        >>> Known.OUTCOMES < Known.FIGURE_2 < Known.ALL
        True
    """

    OUTCOMES = auto()
    """Its term, whether it leads, and what it applies. Every Raft reports these.

    At this level, the role FOLLOWER means only that the server does not lead. In place of its log,
    events and views have what it has applied since it started, with 0 for unknown terms.
    """

    FIGURE_2 = auto()
    """Its role, vote, leader, log and commit index, and the formats of its messages and disk."""

    ALL = auto()
    """The private variables of the built-in Raft, and the reasons for its decisions."""


def known_of_node(is_opaque: bool) -> Known:
    """What the lab knows about a server that runs a Raft other than the built-in one."""
    return Known.OUTCOMES if is_opaque else Known.FIGURE_2
