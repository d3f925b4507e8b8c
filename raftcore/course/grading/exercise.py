"""What an exercise is: a rule to write, and the criteria by which a solution gets its points."""

from collections.abc import Callable
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.reprs import summary
from raftcore.custom_rules.difference_text import Effects
from raftcore.fuzz.fault_mix import RECOVERIES, FaultMix
from raftcore.vocabulary.config import FIGURE_2, Config

PLAIN = replace(FIGURE_2, client_sessions=True)
"""Figure 2, and client sessions, without which a repeated command is applied twice."""

PLAIN_FAULTS = FaultMix(
    membership=0,
    transfers=0,
    snapshots=0,
    clocks=0,
    timing=0,
    disks=0,
    bit_flips=0,
    reads=0,
    partial_partitions=0,
    split_brains=0,  # they change the membership too
    **dict.fromkeys(RECOVERIES, 0),
)
"""Faults that Raft tolerates as in Figure 2, without its extensions."""


class RecordedCall(Struct, frozen=True, eq=False):
    """A call of Raft's own rule in a random run.

    me: a copy of the server's state, or for exercise 07 a client's session.
    request: the message or entry, if the rule is given one.
    expected: its outcome.
    seed: of the run.
    useful: the effects that the given function does not have.
    """

    me: Any
    request: Any
    expected: Effects
    seed: int
    useful: frozenset[str]

    @property
    def arguments(self) -> tuple[Any, ...]:
        return (self.me,) if self.request is None else (self.me, self.request)


class Criterion(Struct, frozen=True):
    """One step or special case of a rule, for which an exercise gives points.

    Attributes:
        name: The title in the report.
        because: Why Raft does this, as the end of a sentence. The placeholders {me…} and {request…}
            refer to the server's state and the message.
        section: The relevant section of the paper or the thesis.
        points: What the criterion is worth.
        applies: Tells whether a recorded call tests it. A call counts for the first that applies.
        effects: If not empty, only these effects are compared, in every call to which the criterion
            applies, and they count for no other criterion.
    """

    name: str
    because: str
    section: str
    points: int
    applies: Callable[[RecordedCall], bool]
    effects: tuple[str, ...] = ()

    def __repr__(self) -> str:
        return summary(self, "name", "points")


def always(_call: RecordedCall) -> bool:
    return True


class Exercise(Struct, frozen=True, kw_only=True):
    """A rule that a student writes.

    Attributes:
        number: The exercise's number, such as "01".
        rule: The rule's name in Rules.
        title: The title that students see.
        section: The relevant section of the paper or the thesis.
        given: The starter cell, with imports and a stub. The stub alone earns no points.
        criteria: What points are given for.
        config: The settings of the clusters in which a solution is tested.
        faults: The faults in those clusters.
        variations: Functions that each derive another test case from a recorded call's arguments.
    """

    number: str
    rule: str
    title: str
    section: str
    given: str
    criteria: tuple[Criterion, ...]
    config: Config = PLAIN
    faults: FaultMix = PLAIN_FAULTS
    variations: tuple[Callable[[Any, Any], tuple[Any, Any]], ...] = ()

    def __repr__(self) -> str:
        return summary(self, "number", "title", "rule")

    def given_names(self) -> dict[str, Any]:
        """The names that the given cell defines."""
        names: dict[str, Any] = {}
        exec(self.given, names)  # noqa: S102  a text of this project
        return names
