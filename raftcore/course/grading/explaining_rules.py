"""Reference rules that explain a difference in a run as the grade does."""

from functools import cache
from typing import Any

from raftcore.consensus.state import NodeState
from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.path_listing import attributes_read, shown_state
from raftcore.course.grading.path_values import state_fields
from raftcore.course.grading.recorded_calls import case_of
from raftcore.course.grading.sentences import explaining_criterion, reason_of
from raftcore.course.grading.solution import error_origin
from raftcore.facts.departures import RuleDeparture, differing_effects, differing_fields
from raftcore.facts.rule_effects import FIELD_OF_EFFECT, TIMER, Effects
from raftcore.user_code.rulebook import RAFT
from raftcore.user_code.rules.comparison import Explain, ExplainingRules, Explanation
from raftcore.user_code.rules.timer_check import TIMER_NOT_RESET
from raftcore.user_code.rules.value_text import in_words
from raftcore.vocabulary.persistent_state import Session


class ExerciseRules(ExplainingRules, frozen=True):
    """Raft's own rules, with the reasons of the exercises."""

    def explainer(self, name: str, arguments: tuple[Any, ...]) -> Explain:
        # As in grading, a teacher's exercise replaces the built-in one for the same rule.
        exercise = {exercise.rule: exercise for exercise in EXERCISES.values()}.get(name)
        if exercise is None:
            return lambda _departure: Explanation()
        return _Call(exercise, arguments).explain


def rules_for_mistake(
    exercise: Exercise, wrong_call: RecordedCall, wrong_actual: Effects, wrong_effect: str
) -> ExplainingRules:
    """Raft's own rules, as a reference that reports only the mistake of this call.

    That is the same error, or the same wrong effect in the same case of the rule.
    """
    wrong_case = case_of(exercise, wrong_call)
    wrong_departure = wrong_call.departure(wrong_actual)

    def is_same_mistake(case: Criterion | None, departure: RuleDeparture) -> bool:
        if "raised" in departure.expected:
            return False
        error = departure.actual.get("raised")
        if error and error.finding == TIMER_NOT_RESET:  # only in a cluster is that an error
            return wrong_effect == TIMER
        if error or "raised" in wrong_actual:
            is_same_error = error_origin(departure.actual) == error_origin(wrong_actual)
            return bool(error) and "raised" in wrong_actual and is_same_error
        effects = differing_effects(departure.expected, departure.actual)
        if case != wrong_case or wrong_effect not in effects:
            return False
        return wrong_effect != "returned" or _flaws(departure) == _flaws(wrong_departure)

    class OneMistake(ExplainingRules, frozen=True):
        def explainer(self, name: str, arguments: tuple[Any, ...]) -> Explain:
            call = _Call(exercise, arguments)

            def explain(departure: RuleDeparture) -> Explanation | None:
                if not is_same_mistake(call.case, departure):
                    return None
                # An effect that exists only in another role has no value to show.
                effect = wrong_effect if wrong_effect in departure.actual else ""
                return call.explain(departure, effect)._replace(effect=effect)

            return explain

    return OneMistake()


def _flaws(departure: RuleDeparture) -> tuple[type, list[str]]:
    """The type of a wrong answer, and its wrong fields."""
    answer = departure.actual["returned"]
    return type(answer), differing_fields(departure.expected["returned"], answer)


@cache
def _attributes_of(rule: str) -> frozenset[str]:
    return attributes_read(getattr(RAFT, rule))


class _Call:
    """What the exercise says about a call, as of the moment before the call."""

    def __init__(self, exercise: Exercise, arguments: tuple[Any, ...]) -> None:
        me, *request = arguments
        self._exercise = exercise
        self._call = RecordedCall(me, next(iter(request), None), {}, 0, frozenset())
        self._session: tuple[tuple[str, str], ...] = ()
        self._fields: dict[str, str] = {}
        self.case = case_of(exercise, self._call)
        self._reasons: dict[Criterion, str] = {}
        """For the call's case, and each criterion that judges some of its effects."""
        if isinstance(me, NodeState):
            self._fields = state_fields(me)
        elif isinstance(me, Session):
            names = ("sequence_num", "ok", "value")
            self._session = tuple(
                (f"session.{name}", in_words(getattr(me, name))) for name in names
            )
        elif me is None:
            self._session = (("session", "None"),)
        if self.case is None:
            return
        for criterion in exercise.criteria:
            if criterion is self.case or (criterion.effects and criterion.applies(self._call)):
                self._reasons[criterion] = reason_of(criterion, self._call)

    def explain(self, departure: RuleDeparture, effect: str = "") -> Explanation:
        """Explain this effect, or by default the first wrong one."""
        state = self._given_state(departure)
        if self.case is None or "raised" in departure.actual or "raised" in departure.expected:
            return Explanation(state=state)
        effect = effect or departure.effects()[0]
        criterion = next((other for other in self._reasons if effect in other.effects), self.case)
        source = explaining_criterion(self._exercise, criterion, departure, effect)
        if source is None:
            return Explanation(state=state)
        reason = self._reasons.get(source, source.because)
        return Explanation(f"Raft does that because {reason} ({source.section}).", state)

    def _given_state(self, departure: RuleDeparture) -> tuple[tuple[str, str], ...]:
        """The session, or the fields that Raft's own rule reads and those that end up wrong."""
        effects = differing_effects(departure.expected, departure.actual)
        wrong_fields = {FIELD_OF_EFFECT.get(effect, "") for effect in effects}
        fields = shown_state(self._fields, _attributes_of(self._exercise.rule) | wrong_fields)
        return self._session or tuple((f"me.{name}", text) for name, text in fields.items())
