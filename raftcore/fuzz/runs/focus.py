"""The parts of Raft that a guided run can focus on, with the faults and clusters that reach them.

A run with few kinds of faults reaches states that a run with all kinds hides (swarm testing, Groce
et al. 2012). No focus knows a particular bug.

A guided run is a random run that aims at one or two such parts. A "rule" is a function of Raft that
a user can replace with a custom one.
"""

from collections.abc import Collection, Mapping
from random import Random

from msgspec import Struct
from msgspec.structs import replace

from raftcore.fuzz.runs.fault_mix import RECOVERIES, FaultMix
from raftcore.fuzz.runs.random_run import random_config
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.custom_rule import SERVER_CLASS
from raftcore.vocabulary.timing import broadcast_ms

LEADER_PROTECTIONS = ("pre_vote", "check_quorum", "leader_guard")
"""The settings that protect a leader. Without them, elections are frequent."""

ENDINGS = ("partial_partitions", *RECOVERIES)
"""Kinds of faults that come last, in a healed cluster."""

DRAWN_KINDS = tuple(kind for kind in FaultMix.__struct_fields__ if kind != "switches")
"""RandomRun decides about switches itself, since that depends on whether it was given a Config."""

CUSTOM_SHARE = 0.85
"""The share of runs that focus on a part with a custom rule.

The rest focus on any part, since a custom rule may also break a part that it does not belong to.
"""


class Focus(Struct, frozen=True):
    """A part of Raft, and what to draw for a run that tests it.

    A value that is listed several times is drawn more often.

    Attributes:
        rules: The rules that this part depends on.
        faults: The kinds of faults that exercise this part. The first is its main kind, which a run
            always has if this is its main focus.
        sizes: The possible numbers of servers.
        settings: The possible values for some fields of Config.
        endings: The possible last faults, from ENDINGS; "" stands for none.
    """

    rules: tuple[str, ...]
    faults: tuple[str, ...]
    sizes: tuple[int, ...]
    settings: Mapping[str, tuple[object, ...]] = {}
    endings: tuple[str, ...] = ("",)


FOCUSES = {
    "elections": Focus(
        rules=("start_election", "answer_request_vote", "handle_request_vote_reply", "is_quorum",
               "start_leading", "hears_leader", "answer_append_entries"),
        faults=("timeouts", "links", "partitions", "crashes", "timers", "leader_faults",
                "initial_logs", "messages", "transfers"),
        sizes=(3, 3, 4, 5),
    ),
    "replication": Focus(
        rules=("start_append_entries", "start_heartbeat", "answer_append_entries", "start_leading",
               "handle_append_entries_reply", "advance_commit_index", "answer_request_vote"),
        faults=("partitions", "timeouts", "links", "leader_faults", "crashes", "initial_logs"),
        sizes=(3, 3, 3, 5),
        endings=("lost_entries", "", "", "", ""),
    ),
    "persistence": Focus(
        rules=(SERVER_CLASS,),
        faults=("crashes", "disks", "bit_flips", "partitions", "timeouts", "leader_faults"),
        sizes=(1, 3, 3, 3),
        settings={"sync_ms": (1, 10, 30)},
    ),
    "snapshots": Focus(
        rules=("take_snapshot", "answer_install_snapshot", "handle_install_snapshot_reply",
               "answer_append_entries", SERVER_CLASS),
        faults=("snapshots", "links", "partitions", "crashes", "timeouts", "leader_faults"),
        sizes=(3,),
        settings={"snapshot_every": (2, 3, 5)},
        endings=("long_snapshots", "", "", ""),
    ),
    "membership": Focus(
        rules=("why_no_change", "advance_change", "is_removed", "is_quorum", "advance_commit_index",
               "take_snapshot", "answer_append_entries", "hears_leader", "has_lost_majority"),
        faults=("membership", "split_brains", "partitions", "timeouts", "leader_faults"),
        sizes=(3, 4, 4, 5),
        endings=("rejoins", "promotions", "partial_partitions", *[""] * 7),
    ),
    "transfers": Focus(
        rules=("answer_timeout_now", "advance_transfer", "answer_pre_vote", "answer_read",
               SERVER_CLASS),
        faults=("transfers", "partitions", "crashes", "reads"),
        sizes=(2, 3, 3),
        settings={"leader_guard": (True,)},
    ),
    "reads": Focus(
        rules=("answer_read", "hears_leader", "handle_append_entries_reply", "start_leading",
               SERVER_CLASS),
        faults=("reads", "clocks", "leader_faults", "transfers", "crashes", "partitions",
                "timeouts", "links"),
        sizes=(3, 3, 3, 5),
        settings={
            "leader_guard": (True, True, False),
            "check_quorum": (True, False, False),
            "max_clock_drift": (0, 0.1, 0.9),
        },
    ),
    "availability": Focus(
        rules=("has_lost_majority", "hears_leader", "start_pre_vote", "answer_pre_vote",
               "handle_pre_vote_reply"),
        faults=("partitions", "leader_faults", "transfers", "membership", "crashes"),
        sizes=(2, 3, 3, 5),
        settings=dict.fromkeys(LEADER_PROTECTIONS, (True,)),
        endings=("partial_partitions", "partial_partitions", "partial_partitions", "promotions",
                 ""),
    ),
    "clients": Focus(
        rules=("answer_client_request", "answer_repeated_command", SERVER_CLASS),
        faults=("links", "leader_faults", "crashes", "snapshots"),
        sizes=(1, 3, 3),
    ),
}  # fmt: skip


def draw_focused(
    random: Random,
    custom_rules: Collection[str],
    excluded: Collection[str],
    focus_names: Collection[str] = FOCUSES,
    kinds: Collection[str] = DRAWN_KINDS,
) -> tuple[int, Config, FaultMix]:
    """Draw the size, Config and faults of a run that focuses on one or two parts of Raft.

    `custom_rules` names the replaced rules, and `excluded` the kinds of faults to leave out.
    `focus_names` are the focuses to draw from, and `kinds` the faults whose weights are drawn.
    """
    focuses = [FOCUSES[name] for name in focus_names if FOCUSES[name].faults[0] not in excluded]
    # A focus is the more likely, the larger the share of its rules that are custom.
    custom_shares = [
        sum(rule in custom_rules for rule in focus.rules) / len(focus.rules) for focus in focuses
    ]
    if any(custom_shares) and random.random() < CUSTOM_SHARE:
        [main_focus] = random.choices(focuses, custom_shares)
    else:
        main_focus = random.choice(focuses)
    second_focus = random.choice(focuses) if random.random() < 0.3 else main_focus
    mix = _draw_mix(random, main_focus, second_focus, excluded, kinds)
    settings: dict[str, object] = {}
    if random.random() < 0.4:
        settings |= dict.fromkeys(LEADER_PROTECTIONS, False)
    possible_settings = {**second_focus.settings, **main_focus.settings}
    for name, values in possible_settings.items():
        settings[name] = random.choice(values)
    if mix.partial_partitions or mix.promotions:  # otherwise Raft promises no leader after them
        settings |= dict.fromkeys(LEADER_PROTECTIONS, True)
    return random.choice(main_focus.sizes), _economical_config(random, settings), mix


def _draw_mix(
    random: Random,
    main_focus: Focus,
    second_focus: Focus,
    excluded: Collection[str],
    kinds: Collection[str],
) -> FaultMix:
    """Draw weights that favour the faults of these focuses, with at most one of ENDINGS."""
    weights: dict[str, int] = {}
    for kind in kinds:
        if kind in main_focus.faults or kind in second_focus.faults:
            weights[kind] = random.choice([0, 1, 1, 3])
        else:
            weights[kind] = int(random.random() < 0.05)
    ending = random.choice(main_focus.endings)
    for kind in ENDINGS:
        weights[kind] = int(kind == ending)
    weights[main_focus.faults[0]] = random.choice([1, 3, 6])
    weights["commands"] = random.choice([1, 1, 2])
    for kind in excluded:
        weights[kind] = 0
    return FaultMix(**weights)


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
    # As in random_config, both the timeouts and their spread must exceed a broadcast (§5.6).
    broadcast_time_ms = broadcast_ms(config)
    min_timeout_ms = broadcast_time_ms + random.choice([100, 150])
    return replace(
        config,
        election_timeout_ms=(
            min_timeout_ms,
            min_timeout_ms + broadcast_time_ms + random.choice([10, 30, 150]),
        ),
        heartbeat_ms=round(min_timeout_ms / random.choice([3, 3, 3, 8])),
        client_retry_ms=300 + 10 * broadcast_time_ms,
    )
