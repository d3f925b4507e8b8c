"""The random runs on which the points of an exercise depend.

Stored work keeps its points, while hunts may gain focuses, kinds of faults and verbs. So these
runs draw only from the lists below. Any change to a list, or to its order, changes the runs.
"""

from collections.abc import Collection
from random import Random

from raftcore.fuzz.runs.fault_mix import FaultMix
from raftcore.fuzz.runs.focus import draw_focused
from raftcore.fuzz.runs.guided_run import GuidedRun
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.config import Config

FOCUS_NAMES = (
    "elections", "replication", "persistence", "snapshots", "membership", "transfers", "reads",
    "availability", "clients",
)  # fmt: skip

FAULT_KINDS = (
    "commands", "links", "crashes", "pauses", "timeouts", "partitions", "membership", "transfers",
    "snapshots", "clocks", "timing", "disks", "bit_flips", "leader_faults", "reads", "split_brains",
    "messages", "timers", "initial_logs", "partial_partitions", "rejoins", "lost_entries",
    "promotions", "long_snapshots",
)  # fmt: skip


class GradingRun(GuidedRun):
    """A guided run that ignores additions to the hunt. Give it its faults and its Config."""

    verbs = ("SET", "GET", "DELETE", "APPEND", "CAS")

    @staticmethod
    def _draw(
        _seed: int, random: Random, rules: Rulebook, excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        custom_rules = {name.rule for name in rules.names()}
        return draw_focused(random, custom_rules, excluded, FOCUS_NAMES, FAULT_KINDS)
