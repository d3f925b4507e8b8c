"""Basic types, named as in the paper. Indexes and terms start at 1; 0 means none."""

import re
from enum import StrEnum
from typing import TypeAlias

ServerId: TypeAlias = str
"""The name of a server: S1, S2 …"""

ClientId: TypeAlias = str
"""The name of a client: C1, C2 …"""


def is_server_name(name: object) -> bool:
    return isinstance(name, str) and _SERVER.fullmatch(name) is not None


def is_client_name(name: object) -> bool:
    return isinstance(name, str) and _CLIENT.fullmatch(name) is not None


_SERVER = re.compile(r"S[1-9][0-9]{0,3}")
_CLIENT = re.compile(r"C[1-9][0-9]{0,3}")

FIRST_WORKLOAD_CLIENT = 101
"""A workload's clients start at C101, so that a user's commands don't queue behind theirs."""

Address: TypeAlias = str
"""The source or target of a message: a server or a client."""

Term: TypeAlias = int
Index: TypeAlias = int


class Role(StrEnum):
    """The role of a server in its term (Figure 4)."""

    FOLLOWER = "follower"
    CANDIDATE = "candidate"
    LEADER = "leader"


FOLLOWER, CANDIDATE, LEADER = Role
"""The roles as plain constants, since looking them up in the Enum is slow."""


class FollowerState(StrEnum):
    """How a leader sends to one follower.

    PROBE: one message at a time, until it knows where the logs agree. REPLICATE: pipelined.
    SNAPSHOT: chunks of a snapshot, because the entries that the follower needs have been compacted.
    UNKNOWN: the leader is another Raft implementation, which does not report this.
    """

    PROBE = "probe"
    REPLICATE = "replicate"
    SNAPSHOT = "snapshot"
    UNKNOWN = "unknown"


PROBE, REPLICATE, SNAPSHOT, _ = FollowerState
