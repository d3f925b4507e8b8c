"""The autopilot: faults, repairs and commands of clients while time passes, each a command that a
person could give.

It acts at fixed simulated times. Each choice depends only on the run's seed, that time and the
state of the cluster, so neither pauses nor the speed of the lab change anything.
"""

import math
from contextlib import suppress
from random import Random

from msgspec import Struct

from raftcore import Cluster
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Command, Get, Set
from raftcore.vocabulary.errors import ControlError
from widgets.play.branch import Branch
from widgets.play.commands import AutopilotStrength, ClusterCommand, TakeActions

TURNS_PER_TIMEOUT = 4
"""How often it acts within the longest election timeout."""

CLIENTS = ("C1", "C2", "C3")


class Strength(Struct, frozen=True):
    """chaos: the share of turns that bring a fault or a repair; clients get the others.

    faults: how many there are at most at a time.
    """

    chaos: float
    faults: int


STRENGTHS = {"mild": Strength(0.2, 1), "medium": Strength(0.5, 2), "wild": Strength(0.9, 4)}


class Autopilot:
    """Acts in a run while it lets time pass there. strength: "off" does nothing."""

    def __init__(self, strength: AutopilotStrength = "off") -> None:
        self.strength = strength

    def run_for(self, branch: Branch, cluster: Cluster, span_ms: float) -> None:
        """Let this simulated time pass, and act at each turn on the way."""
        end_ms = cluster.now_ms + span_ms
        while (turn_ms := self._next_turn_ms(cluster)) <= end_ms:
            # a notebook cell may have let time pass, or done the same, a moment ago
            with suppress(ControlError):
                cluster.run_to(turn_ms)
                random = Random(f"autopilot {branch.seed} {turn_ms}")
                command = choose_command(cluster.view, random, STRENGTHS[self.strength])
                if command is not None:
                    branch.execute(command)
        cluster.run_for(max(0.0, end_ms - cluster.now_ms))

    def _next_turn_ms(self, cluster: Cluster) -> float:
        if self.strength == "off":
            return math.inf
        between_ms = cluster.config.election_timeout_ms[1] / TURNS_PER_TIMEOUT
        turn = cluster.now_ms // between_ms + 1
        # by rounding, if `between_ms` is not a round number
        is_now = turn * between_ms <= cluster.now_ms
        return (turn + is_now) * between_ms


def choose_command(view: ClusterView, random: Random, strength: Strength) -> ClusterCommand | None:
    """What to do now; None for nothing.

    The more faults there are, the likelier a repair is. Without a leader, nothing new breaks.
    """
    if random.random() >= strength.chaos:
        return choose_operation(view, random)
    repairs = possible_repairs(view)
    if random.random() < len(repairs) / strength.faults:
        return random.choice(repairs)
    return choose_fault(view, view.leader, random) if view.leader else None


def choose_operation(view: ClusterView, random: Random) -> ClusterCommand | None:
    """A client writes or reads, unless it waits for an answer."""
    client, key = random.choice(CLIENTS), random.choice("xyz")
    commands: list[Command] = [Set(key, str(random.randrange(100))), Get(key)]
    return None if client in view.pending else act.Submit(0.0, client, random.choice(commands))


def possible_repairs(view: ClusterView) -> list[ClusterCommand]:
    """One for each crashed server, and one for all links together."""
    repairs: list[ClusterCommand] = [
        act.Restart(0.0, server.id) for server in view.servers.values() if not server.alive
    ]
    if any(link != view.config.healthy_link for link in view.links.values()):
        repairs.append(act.Heal(0.0))
    return repairs


def choose_fault(view: ClusterView, leader: ServerId, random: Random) -> ClusterCommand:
    """Crash a server, cut off a minority, or let a link lose or delay messages.

    Half of the faults hit the leader.
    """
    victim = random.choice(
        [leader, random.choice([server.id for server in view.servers.values() if server.alive])]
    )
    others = [name for name in view.servers if name != victim]
    kind = random.choice(["crash", "partition", "loss", "delay"])
    if kind == "crash" or not others:
        return act.Crash(0.0, victim)
    if kind == "partition":
        companions = random.sample(others, random.randint(0, max(0, len(others) // 2 - 1)))
        return act.Partition(0.0, (tuple(sorted([victim, *companions])),))
    other = random.choice(others)
    change, what = (
        ({"loss": 0.5}, "lose half of")
        if kind == "loss"
        else ({"delay_ms": view.config.election_timeout_ms}, "delay")
    )
    both = (act.SetLink(0.0, victim, other, **change), act.SetLink(0.0, other, victim, **change))
    return TakeActions(both, f"{what} the messages between {victim} and {other}")
