"""What the lab knows about a server, which depends on how much its Raft reports.

Views carry this as `known`, and checks declare it as `needs`. So they work with any Raft that
reports enough, without asking which one it is.
"""

from enum import Flag, auto


class Facts(Flag):
    """A set of facts about a server. `needs in known` tells whether all needed ones are known.

    Examples:
        >>> Facts.LOG | Facts.DISK in Facts.FIGURE_2, Facts.LOG in Facts.OUTCOMES
        (True, False)
    """

    OUTCOMES = auto()
    """Its term, whether it leads, and what it applies. Every Raft reports these."""

    ELECTIONS = auto()
    """Whether it is a candidate, its vote, and the leader that it follows.

    If they are unknown, the role FOLLOWER means only that the server does not lead.
    """

    LOG = auto()
    """Its log and its commit index.

    If they are unknown, events and views have in their place what the server has applied since it
    started, with 0 for unknown terms.
    """

    DISK = auto()
    """The format of its saved state, so that the lab can read and write it."""

    MESSAGES = auto()
    """The meaning of the messages that it sends to other servers."""

    INTERNALS = auto()
    """The private variables of the built-in Raft, and the reasons for its decisions."""

    FIGURE_2 = OUTCOMES | ELECTIONS | LOG | DISK | MESSAGES
    ALL = FIGURE_2 | INTERNALS


def known_of_node(is_opaque: bool) -> Facts:
    """What the lab knows about a server that runs a Raft other than the built-in one."""
    return Facts.OUTCOMES if is_opaque else Facts.FIGURE_2
