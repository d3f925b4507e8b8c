"""Clusters and faults with which random testing finds each planted bug soon.

For most bugs, seeds that draw everything themselves are enough. Where other parts of Raft hide a
bug, the configuration turns them off. A constant delay makes a failure easier to shrink, since no
message arrives at another time when an action before it is left out.
"""

from collections.abc import Mapping

from msgspec import Struct
from msgspec.structs import replace

from raftcore.fuzz import FaultMix
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import FIGURE_2, Config

PLAIN_ELECTIONS = replace(FIGURE_2, client_sessions=True)
"""Elections as in Figure 2: every candidate disrupts the leader."""


class FuzzConfig(Struct, frozen=True):
    """Arguments of `hunt` for one bug. Within `seeds` runs it finds the violation.

    Where faults, size or config is None, each seed draws it. property: an invariant that the bug
    violates sooner than the property of the catalogue.
    """

    seeds: int
    faults: FaultMix | None = None
    size: int | None = None
    config: Config | None = None
    property: str | None = None


def only_faults(**times: int) -> FaultMix:
    """These kinds of faults with their weights, and the commands of clients."""
    return replace(FaultMix.only([]), **times)


VOTES = only_faults(links=4, timeouts=6, partitions=1)
LOGS = only_faults(commands=2, partitions=3, crashes=1, timeouts=1)
CHANGES_OF_LEADER = only_faults(partitions=3, timeouts=4)
TIMEOUTS = only_faults(commands=0, timeouts=1)
RESTARTS = only_faults(commands=2, links=3, crashes=2, snapshots=2, timeouts=1)
LINKS = only_faults(commands=3, links=6, leader_faults=1, crashes=1)
MEMBERS = only_faults(commands=2, partitions=3, membership=3, timeouts=2)
SPLIT_BRAINS = only_faults(split_brains=4, partitions=1)
TRANSFERS = only_faults(commands=2, transfers=6, crashes=3, partitions=2)
SHORT_DELAYS = replace(PLAIN_ELECTIONS, delay_ms=(1.0, 5.0))
COMPACTING = replace(PLAIN_ELECTIONS, snapshot_every=3, delay_ms=(1.0, 10.0))
ONE_BY_ONE = replace(
    PLAIN_ELECTIONS, heartbeat_ms=20.0, max_entries_per_message=1, max_messages_in_flight=1
)

READS = only_faults(commands=0, reads=3, crashes=1, partitions=1)
LEASES = Config(
    election_timeout_ms=(300.0, 1000.0),
    heartbeat_ms=100.0,
    delay_ms=(1.0, 5.0),
    sync_ms=0.0,
    pre_vote=False,
    check_quorum=False,
    snapshot_every=0,
    reads=ReadMode.LEASE,
    client_retry_ms=60.0,
)
"""Clients retry soon, so that they leave a leader that does not answer."""
EVEN_LEASES = replace(
    LEASES,
    election_timeout_ms=(300.0, 310.0),
    heartbeat_ms=20.0,
    delay_ms=(0.1, 1.0),
    max_clock_drift=0.0,
)
"""A lease ends just before another server may campaign."""

SELDOM_HEARTBEATS = replace(
    LEASES,
    election_timeout_ms=(3_000.0, 6_000.0),
    heartbeat_ms=1_000.0,
    leader_guard=False,
    reads=ReadMode.READ_INDEX,
)

FUZZ_CONFIGS: Mapping[str, FuzzConfig] = {
    "1": FuzzConfig(60, TIMEOUTS, 3, ONE_BY_ONE),
    "2": FuzzConfig(30),
    "3": FuzzConfig(400, VOTES, 5, PLAIN_ELECTIONS),
    "4": FuzzConfig(60),
    "5": FuzzConfig(80),
    "6": FuzzConfig(200),
    "7": FuzzConfig(200, CHANGES_OF_LEADER, 3, PLAIN_ELECTIONS),
    "8": FuzzConfig(400, LINKS, 3, COMPACTING),
    "9": FuzzConfig(300),
    "10": FuzzConfig(300, VOTES, 3, PLAIN_ELECTIONS),
    "11": FuzzConfig(300, LOGS, 3, PLAIN_ELECTIONS),
    "12": FuzzConfig(
        500,
        only_faults(commands=2, links=6, snapshots=1),
        3,
        replace(COMPACTING, delay_ms=(1.0, 30.0)),
    ),
    "13": FuzzConfig(30),
    "14a": FuzzConfig(200),
    "14b": FuzzConfig(
        60,
        only_faults(commands=2, bit_flips=2, crashes=3, partitions=2, leader_faults=1),
        3,
        PLAIN_ELECTIONS,
    ),
    "15": FuzzConfig(
        500, only_faults(crashes=3, partitions=2, disks=1), 3, replace(SHORT_DELAYS, sync_ms=30.0)
    ),
    "16": FuzzConfig(
        500,
        only_faults(commands=3, links=8, leader_faults=1, partitions=1),
        3,
        replace(COMPACTING, snapshot_every=2),
    ),
    "17": FuzzConfig(300, CHANGES_OF_LEADER, 3, replace(PLAIN_ELECTIONS, snapshot_every=3)),
    "18": FuzzConfig(
        100,
        replace(SPLIT_BRAINS, commands=0, membership=1),
        5,
        replace(SHORT_DELAYS, snapshot_every=3),
    ),
    "19": FuzzConfig(300, SPLIT_BRAINS, 4, SHORT_DELAYS),
    "20": FuzzConfig(300, SPLIT_BRAINS, 4, SHORT_DELAYS),
    "21": FuzzConfig(150, replace(SPLIT_BRAINS, membership=2), 5, SHORT_DELAYS),
    "22a": FuzzConfig(150, MEMBERS, 3, PLAIN_ELECTIONS),
    "22b": FuzzConfig(150, MEMBERS, 4, PLAIN_ELECTIONS),
    "23": FuzzConfig(60, only_faults(membership=3, partitions=3), 4, Config(pre_vote=False)),
    "24": FuzzConfig(600, TRANSFERS, 2, Config(check_quorum=False)),
    "25": FuzzConfig(150, READS, 3, replace(PLAIN_ELECTIONS, reads=ReadMode.READ_INDEX)),
    "26": FuzzConfig(
        200,
        only_faults(commands=2, reads=3, timeouts=3, leader_faults=2, partitions=1),
        3,
        SELDOM_HEARTBEATS,
    ),
    "27a": FuzzConfig(60, replace(READS, transfers=2), 3, replace(LEASES, delay_ms=(3.0, 3.0))),
    "27b": FuzzConfig(
        300,
        replace(READS, crashes=0, clocks=6),
        3,
        replace(
            LEASES,
            election_timeout_ms=(300.0, 400.0),
            delay_ms=(0.5, 1.0),
            heartbeat_ms=20.0,
            max_clock_drift=0.9,
        ),
    ),
    "27d": FuzzConfig(
        60, only_faults(commands=0, leader_faults=4), 5, EVEN_LEASES, "Lease Excludes Election"
    ),
    "28": FuzzConfig(300, replace(READS, transfers=6), 3, LEASES),
    "29": FuzzConfig(150, RESTARTS, 3, replace(PLAIN_ELECTIONS, snapshot_every=3)),
    "30": FuzzConfig(60),
    "31": FuzzConfig(
        60, only_faults(transfers=3), 3, Config(snapshot_every=0), "Round Was Delivered"
    ),
    "32": FuzzConfig(30, only_faults(transfers=6, partitions=3, timeouts=3), 3, Config()),
    "33": FuzzConfig(60, only_faults(commands=2, membership=2), 3, Config()),
    "34": FuzzConfig(30, only_faults(partial_partitions=1), 5, Config()),
    "35": FuzzConfig(5),
    "36": FuzzConfig(20, only_faults(long_snapshots=1), 3, Config()),
    "37": FuzzConfig(20, only_faults(lost_entries=1), 3, Config()),
    "38": FuzzConfig(20, only_faults(clocks=4, reads=1), 3, LEASES, "Deadlines In Bounds"),
    "39": FuzzConfig(20, only_faults(reads=1), 3, Config(), "Monotonic Rounds"),
    "40": FuzzConfig(150),
    "41": FuzzConfig(
        100, only_faults(commands=2, crashes=3, disks=2), 1, replace(SHORT_DELAYS, sync_ms=30.0)
    ),
    "42": FuzzConfig(60, only_faults(membership=3, leader_faults=2, timeouts=2), 5, Config()),
    "43": FuzzConfig(10),
    "44": FuzzConfig(30),
    "45": FuzzConfig(10),
    "46": FuzzConfig(30, only_faults(snapshots=1, crashes=1), 3, Config(snapshot_chunk_bytes=7)),
    "47": FuzzConfig(60, only_faults(membership=1, partial_partitions=1), 5, Config()),
}
"""By the number of the bug.

The bugs that are missing need more than a random run of this length; their triggers expose them.
"""
