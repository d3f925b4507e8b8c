"""The parts of Raft that a guided run can focus on, with the faults and clusters that reach them.

A run with few kinds of faults reaches states that a run with all kinds hides (swarm testing, Groce
et al. 2012). No focus knows a particular bug.
"""

from collections.abc import Collection, Mapping
from random import Random

from msgspec import Struct
from msgspec.structs import replace

from raftcore.checks.explain.timing import broadcast_ms
from raftcore.fuzz.fault_mix import RECOVERIES, FaultMix
from raftcore.fuzz.workload import random_config
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.custom_rule import SERVER_CLASS

SWITCHES = ("pre_vote", "check_quorum", "leader_guard")
"""What protects a leader. With these off, elections are frequent, and safety must hold as well."""

ENDINGS = ("partial_partitions", *RECOVERIES)
"""Kinds of faults that come last, in a healed cluster."""

CUSTOM_SHARE = 0.85
"""The share of runs that focus on a part with a custom rule, weighted by how many of its rules are
custom. A rule may also break another part.
"""


class Focus(Struct, frozen=True):
    """A part of Raft.

    rules: those that it depends on. faults: the kinds that reach it; each run has the first one.
    sizes, settings: the values that the size and fields of Config are drawn from.
    endings: likewise for the one kind of ENDINGS that a run has; "" for none.
    """

    rules: tuple[str, ...]
    faults: tuple[str, ...]
    sizes: tuple[int, ...]
    settings: Mapping[str, tuple[object, ...]] = {}
    endings: tuple[str, ...] = ("",)


FOCUSES = {
    "elections": Focus(
        ("start_election", "answer_request_vote", "handle_request_vote_reply", "is_quorum",
         "start_leading", "hears_leader", "answer_append_entries"),
        ("timeouts", "links", "partitions", "crashes", "timers", "leader_faults", "initial_logs",
         "messages", "transfers"),
        (3, 3, 4, 5),
    ),
    "replication": Focus(
        ("start_append_entries", "start_heartbeat", "answer_append_entries", "start_leading",
         "handle_append_entries_reply", "advance_commit_index", "answer_request_vote"),
        ("partitions", "timeouts", "links", "leader_faults", "crashes", "initial_logs"),
        (3, 3, 3, 5),
        endings=("lost_entries", "", "", "", ""),
    ),
    "persistence": Focus(
        (SERVER_CLASS,),
        ("crashes", "disks", "bit_flips", "partitions", "timeouts", "leader_faults"),
        (1, 3, 3, 3),
        {"sync_ms": (1, 10, 30)},
    ),
    "snapshots": Focus(
        ("take_snapshot", "answer_install_snapshot", "handle_install_snapshot_reply",
         "answer_append_entries", SERVER_CLASS),
        ("snapshots", "links", "partitions", "crashes", "timeouts", "leader_faults"),
        (3,),
        {"snapshot_every": (2, 3, 5)},
        ("long_snapshots", "", "", ""),
    ),
    "membership": Focus(
        ("why_no_change", "advance_change", "is_removed", "is_quorum", "advance_commit_index",
         "take_snapshot", "answer_append_entries", "hears_leader", "has_lost_majority"),
        ("membership", "split_brains", "partitions", "timeouts", "leader_faults"),
        (3, 4, 4, 5),
        endings=("rejoins", "promotions", "partial_partitions", *[""] * 7),
    ),
    "transfers": Focus(
        ("answer_timeout_now", "advance_transfer", "answer_pre_vote", "answer_read", SERVER_CLASS),
        ("transfers", "partitions", "crashes", "reads"),
        (2, 3, 3),
        {"leader_guard": (True,)},
    ),
    "reads": Focus(
        ("answer_read", "hears_leader", "handle_append_entries_reply", "start_leading",
         SERVER_CLASS),
        ("reads", "clocks", "leader_faults", "transfers", "crashes", "partitions", "timeouts",
         "links"),
        (3, 3, 3, 5),
        {
            "leader_guard": (True, True, False),
            "check_quorum": (True, False, False),
            "max_clock_drift": (0, 0.1, 0.9),
        },
    ),
    "availability": Focus(
        ("has_lost_majority", "hears_leader", "start_pre_vote", "answer_pre_vote",
         "handle_pre_vote_reply"),
        ("partitions", "leader_faults", "transfers", "membership", "crashes"),
        (2, 3, 3, 5),
        dict.fromkeys(SWITCHES, (True,)),
        ("partial_partitions", "partial_partitions", "partial_partitions", "promotions", ""),
    ),
    "clients": Focus(
        ("answer_client_request", "answer_repeated_command", SERVER_CLASS),
        ("links", "leader_faults", "crashes", "snapshots"),
        (1, 3, 3),
    ),
}  # fmt: skip


def draw_focused(
    random: Random, custom: Collection[str], excluded: Collection[str]
) -> tuple[int, Config, FaultMix]:
    """The size, configuration and faults of a run that focuses on one part of Raft, or on two.

    custom: the names of the rules that were replaced. excluded: kinds of faults that no run has.
    """
    possible = [focus for focus in FOCUSES.values() if focus.faults[0] not in excluded]
    shares = [sum(rule in custom for rule in focus.rules) / len(focus.rules) for focus in possible]
    if any(shares) and random.random() < CUSTOM_SHARE:
        [main] = random.choices(possible, shares)
    else:
        main = random.choice(possible)
    other = random.choice(possible) if random.random() < 0.3 else main
    weights = {
        kind: random.choice([0, 1, 1, 3])
        if kind in (*main.faults, *other.faults)
        else int(random.random() < 0.05)
        for kind in FaultMix.__struct_fields__
    }
    ending = random.choice(main.endings)
    weights |= {kind: int(kind == ending) for kind in ENDINGS}
    weights |= {main.faults[0]: random.choice([1, 3, 6]), "commands": random.choice([1, 1, 2])}
    mix = FaultMix(**(weights | dict.fromkeys(excluded, 0)))
    settings: dict[str, object] = dict.fromkeys(SWITCHES, False) if random.random() < 0.4 else {}
    settings |= {
        name: random.choice(values) for name, values in {**other.settings, **main.settings}.items()
    }
    if mix.partial_partitions or mix.promotions:  # otherwise Raft promises no leader after them
        settings |= dict.fromkeys(SWITCHES, True)
    return random.choice(main.sizes), _economical_config(random, settings), mix


def _economical_config(random: Random, settings: Mapping[str, object]) -> Config:
    """A Config with these settings, in which few events are heartbeats.

    Delays are mostly constant. A failure is then easier to shrink, since no message arrives at a
    different time when an action before it is left out.
    """
    config = replace(
        random_config(random),
        delay_ms=random.choice([(1, 1), (10, 10), (10, 10), (1, 5), (1, 30)]),
        sync_ms=random.choice([0, 1, 1, 10]),
        snapshot_chunk_bytes=random.choice([7, 100, 100, 100, *[10_000] * 6]),
    )
    config = replace(config, **settings)
    # the timing requirements are those of random_config
    longest_ms = broadcast_ms(config)
    shortest_ms = longest_ms + random.choice([100, 150])
    return replace(
        config,
        election_timeout_ms=(shortest_ms, shortest_ms + longest_ms + random.choice([10, 30, 150])),
        heartbeat_ms=round(shortest_ms / random.choice([3, 3, 3, 8])),
        client_retry_ms=300 + 10 * longest_ms,
    )
