"""The kinds of answers to a question. Each knows what is right, and explains what is wrong.

A student answers with a text, a number, or several texts, which `parse` checks. `why` maps options
to explanations, which are shown to students who get them wrong.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from math import isfinite
from typing import TypeAlias

from msgspec import Struct
from msgspec.structs import force_setattr

from raftcore._support.reprs import short_repr
from raftcore.arguments.scalars import as_float
from raftcore.course.predictions.key_moments import KeyMoment
from raftcore.errors import ConfigError
from raftcore.formats.scenario import Scenario
from raftcore.vocabulary.validation import as_list
from raftcore.vocabulary.wording import join_with_and

GivenAnswer: TypeAlias = str | float | tuple[str, ...]


class Choice(Struct, frozen=True, kw_only=True):
    """The answer to a multiple-choice question with one right option.

    Attributes:
        right: The correct option.
        why: Maps each wrong option to a sentence about the mistake that leads to it.
        reason: Why the correct option is correct.
        facts: What the student needs to know, shown with the question.
        moments: Where "Show it" stops. By default, it stops at the end of the run.
        example: The run that `moments` are in, if the answer comes from other runs than its own.

    Raises:
        ConfigError: An option is not a string.
    """

    right: str
    why: Mapping[str, str]
    reason: str
    facts: str = ""
    moments: Sequence[KeyMoment] = ()
    example: Scenario | None = None

    def __post_init__(self) -> None:
        _check_strings([self.right, *self.why])

    @property
    def options(self) -> tuple[str, ...]:
        """The options, in an order that does not reveal the right one."""
        return tuple(sorted({self.right, *self.why}))

    def parse(self, given: object) -> str:
        """Check a student's answer, and return it.

        Args:
            given: One of the options.

        Raises:
            ConfigError: It is not an option.
        """
        return _parse_option(given, self.options)

    def is_right(self, given: GivenAnswer) -> bool:
        """Whether the given answer is the correct one."""
        return given == self.right

    def remark(self, given: GivenAnswer) -> str:
        """What is wrong with this answer."""
        return self.why.get(str(given), "")

    @property
    def solution(self) -> str:
        """The correct answer as text."""
        return self.right


class Several(Struct, frozen=True, kw_only=True):
    """The answer to a multiple-choice question with any number of right options.

    Attributes:
        right: The options that apply. There may be none.
        why: Maps every option to a sentence about why it applies or does not.
        reason: Why the correct answer is correct.
        facts: What the student needs to know, shown with the question.
        moments: Where "Show it" stops. By default, it stops at the end of the run.

    Raises:
        ConfigError: An option is not a string, or `why` lacks one of `right`.
    """

    right: tuple[str, ...]
    why: Mapping[str, str]
    reason: str
    facts: str = ""
    moments: Sequence[KeyMoment] = ()

    def __post_init__(self) -> None:
        force_setattr(self, "right", _checked_right_options(self.right, self.why))

    @property
    def options(self) -> tuple[str, ...]:
        """The options, in the order of `why`."""
        return tuple(self.why)

    def parse(self, given: object) -> tuple[str, ...]:
        """Check a student's answer, and return its options in their usual order.

        Args:
            given: A list of options.

        Raises:
            ConfigError: One of them is unknown or repeated.
        """
        chosen_options = _parse_options(given, self.options)
        return tuple(option for option in self.options if option in chosen_options)

    def is_right(self, given: GivenAnswer) -> bool:
        """Whether the given answer is the correct one."""
        return set(_texts(given)) == set(self.right)

    def remark(self, given: GivenAnswer) -> str:
        """Explains the options that were chosen wrongly, and then the missing ones."""
        chosen_options = _texts(given)
        extra_options = [option for option in chosen_options if option not in self.right]
        missing_options = [option for option in self.right if option not in chosen_options]
        return " ".join([*self._explain(extra_options), *self._explain(missing_options)])

    def _explain(self, options: Iterable[str]) -> Iterator[str]:
        """The sentences about these options. Of those that differ only in the option, just one."""
        groups: dict[str, list[str]] = {}
        for option in options:
            groups.setdefault(self.why[option].replace(option, "", 1), []).append(option)
        for first, *others in groups.values():
            yield self.why[first]
            if others:
                yield f"The same holds for {join_with_and(others)}."

    @property
    def solution(self) -> str:
        """The correct answer as text."""
        return _list_text([option for option in self.options if option in self.right])


class Number(Struct, frozen=True, kw_only=True):
    """The answer to a question that asks for a number.

    Attributes:
        right: The correct number.
        reason: Why it is correct.
        unit: What the number counts.
        tolerance: How far off a student's answer may be.
        why: Maps likely wrong numbers to the mistakes that lead to them.
        facts: What the student needs to know, shown with the question.
        moments: Where "Show it" stops. By default, it stops at the end of the run.
    """

    right: float
    reason: str
    unit: str
    tolerance: float = 0.0
    why: Mapping[float, str] = {}
    facts: str = ""
    moments: Sequence[KeyMoment] = ()

    @property
    def options(self) -> tuple[str, ...]:
        """Empty, since there is nothing to choose from."""
        return ()

    def parse(self, given: object) -> float:
        """Convert a student's answer to a number.

        Args:
            given: A number, or its text.

        Raises:
            ConfigError: The answer is not a finite number.
        """
        try:
            number = as_float(float(given) if isinstance(given, str) else given)
        except ValueError:
            number = None
        if number is None or not isfinite(number):  # JSON has no infinity
            raise ConfigError(f"{short_repr(given)} is not a number; answer with one, such as 3")
        return number

    def is_right(self, given: GivenAnswer) -> bool:
        """Whether the given answer is within the tolerance."""
        return isinstance(given, int | float) and abs(given - self.right) <= self.tolerance

    def remark(self, given: GivenAnswer) -> str:
        """The mistake that leads to the given answer, or "" if none is known."""
        return next((sentence for number, sentence in self.why.items() if number == given), "")

    @property
    def solution(self) -> str:
        """The correct answer as text."""
        return f"{'about ' if self.tolerance else ''}{self.right:,.0f}"


class Order(Struct, frozen=True, kw_only=True):
    """The answer to a question about the order in which things happen.

    Attributes:
        right: The things, in the correct order.
        why: Maps each of them to a sentence about why it has its position.
        reason: Why the correct order is correct.
        facts: What the student needs to know, shown with the question.
        moments: Where "Show it" stops. By default, it stops at the end of the run.

    Raises:
        ConfigError: An option is not a string, or `why` lacks one of `right`.
    """

    right: tuple[str, ...]
    why: Mapping[str, str]
    reason: str
    facts: str = ""
    moments: Sequence[KeyMoment] = ()

    def __post_init__(self) -> None:
        force_setattr(self, "right", _checked_right_options(self.right, self.why))

    @property
    def options(self) -> tuple[str, ...]:
        """The options, in a wrong order."""
        sequence = tuple(sorted(self.right))
        return sequence if sequence != self.right else sequence[::-1]

    def parse(self, given: object) -> tuple[str, ...]:
        """Check a student's answer, and return it.

        Args:
            given: A list of all options.

        Raises:
            ConfigError: An option is missing, unknown or repeated.
        """
        sequence = _parse_options(given, self.options)
        if len(sequence) != len(self.right):
            raise ConfigError(
                f"{short_repr(given)} must contain each of {', '.join(self.options)} once"
            )
        return sequence

    def is_right(self, given: GivenAnswer) -> bool:
        """Whether the given answer is the correct one."""
        return _texts(given) == self.right

    def remark(self, given: GivenAnswer) -> str:
        """Explains the first item that is out of place."""
        for given_option, right_option in zip(_texts(given), self.right, strict=True):
            if given_option != right_option:
                return f"You put “{given_option}” before “{right_option}”. {self.why[right_option]}"
        return ""

    @property
    def solution(self) -> str:
        """The correct answer as text."""
        return _order_text(self.right)


def yes_or_no(
    is_yes: bool,
    *,
    reason: str,
    not_yes: str,
    not_no: str,
    moments: Sequence[KeyMoment],
    facts: str = "",
    example: Scenario | None = None,
) -> Choice:
    """The answer to a yes/no question.

    `not_yes` is shown to a student who wrongly says yes, and `not_no` to one who wrongly says no.
    """
    return Choice(
        right="yes" if is_yes else "no",
        why={"no": not_no} if is_yes else {"yes": not_yes},
        reason=reason,
        facts=facts,
        moments=moments,
        example=example,
    )


Answer: TypeAlias = Choice | Several | Number | Order


def feedback(answer: Answer, given_answer: GivenAnswer) -> list[str]:
    """What a student is told about the given answer: a heading, and then paragraphs.

    A remark may call the student's answer "that", so it comes before the correct answer.
    """
    if answer.is_right(given_answer):
        return ["Right.", answer.reason]
    paragraphs = [
        f"Not quite. Your answer: {_given_text(answer, given_answer)}.",
        answer.remark(given_answer),
        f"Correct answer: {answer.solution}.",
        answer.reason,
    ]
    return [paragraph for paragraph in paragraphs if paragraph]


def _given_text(answer: Answer, given_answer: GivenAnswer) -> str:
    if isinstance(given_answer, str):
        return given_answer
    if isinstance(given_answer, tuple):
        return _order_text(given_answer) if isinstance(answer, Order) else _list_text(given_answer)
    return f"{given_answer:,.10g}"


def _list_text(options: Sequence[str]) -> str:
    return join_with_and(options) if options else "none"


def _order_text(options: Iterable[str]) -> str:
    return "; ".join(f"{position}. {option}" for position, option in enumerate(options, 1))


def _check_strings(options: Iterable[object]) -> None:
    for option in options:
        if not isinstance(option, str):
            raise ConfigError(f'the option {short_repr(option)} must be a string, such as "3"')


def _checked_right_options(right: object, why: Mapping[str, str]) -> tuple[str, ...]:
    """The right options as a tuple. Raises ConfigError unless `why` has all of them."""
    options = as_list(right)
    if options is None:
        raise ConfigError(f'right={short_repr(right)} must be a list of options, such as ["S1"]')
    _check_strings([*options, *why])
    for option in options:
        if option not in why:
            raise ConfigError(f"why has no sentence for {option!r}; it needs one for every option")
    return tuple(options)


def _texts(answer: GivenAnswer) -> tuple[str, ...]:
    """The options in an answer that lists several; none for a single text or a number."""
    return answer if isinstance(answer, tuple) else ()


def _parse_option(answer: object, options: Iterable[str]) -> str:
    if not isinstance(answer, str) or answer not in options:
        raise ConfigError(
            f"{short_repr(answer)} is not one of the answers; choose from {', '.join(options)}"
        )
    return answer


def _parse_options(answer: object, options: Iterable[str]) -> tuple[str, ...]:
    if not isinstance(answer, list | tuple | set | frozenset):
        raise ConfigError(
            f"{short_repr(answer)} must be a list of answers; choose from {', '.join(options)}"
        )
    chosen_options = tuple(_parse_option(option, options) for option in answer)
    if len(set(chosen_options)) != len(chosen_options):
        raise ConfigError(f"{short_repr(answer)} contains the same answer twice")
    return chosen_options
