"""Calls of Raft's own rules, recorded in random runs with faults.

For one seed, they are the same in every process.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Callable
from functools import cache, partial
from typing import Any, TypeAlias

from msgspec.structs import replace

from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall
from raftcore.custom_rules.comparison import RuleCall, differences
from raftcore.custom_rules.guard import guarded
from raftcore.custom_rules.rulebook import RAFT
from raftcore.custom_rules.state_copy import copy_state
from raftcore.fuzz.fault_mix import RECOVERIES, FaultMix
from raftcore.fuzz.guided_run import GuidedRun
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.config import Config

RECORDED_RUNS = (30, 200)
"""The minimum and maximum number of runs to record. The minimum is exceeded only while a criterion
applies to fewer than FEW_CALLS of their calls.
"""

FEW_CALLS = 5

LATE_MESSAGES = 3
"""With each message, a server or a session is also given this many of its earlier ones: the network
may deliver a message again.
"""

KEPT = frozenset(round(1.5**power) for power in range(30))
"""Which calls of a run are kept, counted among those to which the same criteria apply: all of a
rare kind, and ever fewer of a frequent one.
"""

Cases: TypeAlias = dict[tuple[int, ...], list[RecordedCall]]


@cache
def recorded_calls(exercise: Exercise, seed: int) -> tuple[RecordedCall, ...]:
    """Calls for each criterion. A different seed takes them from different runs.

    Those with the shortest logs and the lowest terms come first, and among them usual cases before
    special cases.
    """
    cases: Cases = defaultdict(list)
    least, most = RECORDED_RUNS
    for number in range(most):
        if number >= least and _covers_all(exercise, cases):
            break
        _record_run(exercise, 1_000 * seed + number, cases)
    calls = [call for group in cases.values() for call in group]
    return tuple(sorted(calls, key=partial(_complexity, exercise)))


def _complexity(exercise: Exercise, call: RecordedCall) -> tuple[int, int, int]:
    me = call.me
    case = case_of(exercise, call)
    length, term = (me.log.last_index, me.current_term) if isinstance(me, NodeState) else (0, 0)
    # the criteria begin with the special cases
    return length, term, -exercise.criteria.index(case) if case else 0


def _covers_all(exercise: Exercise, cases: Cases) -> bool:
    """Whether each criterion can be judged by some call."""
    counts = Counter[Criterion]()
    for alike in filter(None, cases.values()):
        special = [
            criterion
            for criterion in exercise.criteria
            if criterion.effects and criterion.applies(alike[0])
        ]
        counts.update(
            {
                criterion: len(alike)
                for criterion in (case_of(exercise, alike[0]), *special)
                if criterion
            }
        )
    return all(counts[criterion] >= FEW_CALLS for criterion in exercise.criteria)


def case_of(exercise: Exercise, call: RecordedCall) -> Criterion | None:
    """The first criterion that applies to the whole call; None if the exercise omits the case."""
    return next(
        (
            criterion
            for criterion in exercise.criteria
            if not criterion.effects and criterion.applies(call)
        ),
        None,
    )


def _record_run(exercise: Exercise, seed: int, cases: Cases) -> None:
    correct = getattr(RAFT, exercise.rule)
    received: dict[ServerId | Index, deque[Any]] = defaultdict(lambda: deque(maxlen=LATE_MESSAGES))
    seen = Counter[tuple[int, ...]]()

    def keep(variation: int, me: Any, message: Any) -> None:
        call = RecordedCall(me, message, {}, seed, frozenset())
        kind = variation, *(criterion.applies(call) for criterion in exercise.criteria)
        seen[kind] += 1
        if seen[kind] in KEPT and case_of(exercise, call):
            cases[kind].append(_with_effects(exercise, call))

    def record(me: Any, *request: Any) -> Any:
        late = received[me.id if isinstance(me, NodeState) else request[0].session_id]
        for message in (*request, *late) or (None,):
            keep(0, me, message)
        for variation, vary in enumerate(exercise.variations, start=1):
            keep(variation, *vary(me, next(iter(request), None)))
        late.extend(request)
        return correct(me, *request)

    rules: dict[str, Any] = {exercise.rule: record}
    GuidedRun(
        seed,
        Rules(**rules),
        recorded_faults(exercise),
        None,
        recorded_config(exercise, seed),
        checks=False,
    ).run()


def recorded_faults(exercise: Exercise) -> FaultMix:
    """The faults for recording calls. They may exceed what plain Raft tolerates."""
    return FaultMix(
        snapshots=3 * exercise.faults.snapshots,
        reads=1 + 5 * exercise.faults.reads,
        disks=0,
        bit_flips=0,
        timing=0,
        **dict.fromkeys(RECOVERIES, 0),
    )


def recorded_config(exercise: Exercise, seed: int) -> Config:
    """The Config for recording. Every second run sends entries singly, to get partial logs."""
    return replace(exercise.config, max_entries_per_message=1) if seed % 2 else exercise.config


def _with_effects(exercise: Exercise, call: RecordedCall) -> RecordedCall:
    """A copy of the call, with the effects that the built-in rule has on it."""
    attempt = RuleCall(call.arguments)
    expected = attempt.try_on_copy(getattr(RAFT, exercise.rule))
    expected.pop("emitted", None)  # events are only for observers
    useful = frozenset(differences(expected, attempt.try_on_copy(_given_rule(exercise))))
    return RecordedCall(_lasting_copy(call.me), call.request, expected, call.seed, useful)


@cache
def _given_rule(exercise: Exercise) -> Callable[..., Any]:
    """The given function, completed and validated as a solution is."""
    rules: dict[str, Any] = {exercise.rule: exercise.given_names()[exercise.rule]}
    rule: Callable[..., Any] = getattr(guarded(Rules(**rules)), exercise.rule)
    return rule


def _lasting_copy(me: Any) -> Any:
    """A copy that does not share the log's entries, so the run can go on."""
    if not isinstance(me, NodeState):
        return me
    copied = copy_state(me)
    copied.log.entries = list(me.log.entries)
    return copied
