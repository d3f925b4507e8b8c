"""Linearizability of small histories, of random ones compared with a brute-force checker, and of
real ones with known verdicts.
"""

import csv
import tracemalloc
from collections.abc import Sequence
from itertools import permutations
from math import inf

import pytest
from helpers.histories import read_porcupine
from helpers.paths import SHARED
from hypothesis import Phase, event, find, given, settings
from hypothesis import strategies as st
from msgspec import UNSET
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.checks.linearizability import (
    LinearizabilityResult,
    Operation,
    Verdict,
    check,
    checker,
)
from raftcore.checks.linearizability.model import Impossible, value_after
from raftcore.errors import ConfigError, UnknownOutcomeError
from raftcore.vocabulary.commands import Append, Cas, Delete, Get, KeyCommand, Set

FOLDER = SHARED / "porcupine"


def wrote(value: str, began: float, ended: float = inf, key: str = "x") -> Operation:
    return Operation("C1", Set(key, value), began, ended, None if ended == inf else True)


def read(value: str | None, began: float, ended: float, key: str = "x") -> Operation:
    return Operation("C2", Get(key), began, ended, True, value)


def verdict(*history: Operation) -> Verdict:
    return check(history).verdict


# ---- small histories


def test_a_read_between_call_and_answer_of_a_write_may_see_either_value() -> None:
    assert verdict(wrote("1", 1, 10), read(None, 2, 3), read("1", 4, 5)) is Verdict.LINEARIZABLE


def test_an_operation_may_take_no_time() -> None:
    assert verdict(wrote("1", 1, 1), read("1", 2, 2)) is Verdict.LINEARIZABLE


def test_unanswered_reads_alone_are_linearizable() -> None:
    assert verdict(Operation("C1", Get("x"), 1)) is Verdict.LINEARIZABLE


def test_an_operation_happens_after_its_call() -> None:
    result = check([wrote("1", 0.25, 0.5), read(None, 0.75, 0.9)])
    assert result.longest_prefix == (wrote("1", 0.25, 0.5),)


def test_overlapping_writes_may_take_effect_in_the_opposite_order() -> None:
    result = check([wrote("1", 1, 10), wrote("2", 2, 3), read("1", 4, 5)])
    assert [operation.began for operation in result.longest_prefix] == [2, 1, 4]


def test_operations_on_several_keys_are_shown_in_order_of_time() -> None:
    history = [wrote("1", 1, 2, "x"), wrote("1", 3, 4, "y"), wrote("2", 5, 6, "x")]
    assert check(history).longest_prefix == tuple(history)


def test_of_equal_commands_the_later_call_may_happen_first() -> None:
    swap = Cas("x", "0", "1")
    first, second = Operation("C1", swap, 2, 9, False), Operation("C2", swap, 3, 8, True)
    assert verdict(wrote("0", 0, 1), first, second) is Verdict.LINEARIZABLE


def test_a_value_that_was_read_stays_visible() -> None:
    new_then_old = [wrote("1", 1, 10), read("1", 2, 3), read(None, 4, 5)]
    result = check(new_then_old)
    assert result.verdict is Verdict.NOT_LINEARIZABLE
    assert result.cannot_follow == new_then_old[2]
    assert result.longest_prefix[:2] == (new_then_old[0], new_then_old[1])
    assert "C2 GET x -> absent contradicts earlier answers" in result.sentence
    assert result.steps == 4


def test_an_operation_without_an_answer_may_happen_much_later_or_never() -> None:
    lost = wrote("1", 1)
    assert verdict(lost, read(None, 2, 3), read("1", 4, 5)) is Verdict.LINEARIZABLE
    assert verdict(lost, read(None, 2, 3), read(None, 4, 5)) is Verdict.LINEARIZABLE
    assert verdict(read("1", 0, 0.5), lost) is Verdict.NOT_LINEARIZABLE


def test_an_operation_without_an_answer_happens_once_at_most() -> None:
    lost = Operation("C1", Append("x", "a"), 1)
    assert verdict(lost, read("a", 2, 3), read("aa", 4, 5)) is Verdict.NOT_LINEARIZABLE
    assert verdict(lost, lost, read("a", 2, 3), read("aa", 4, 5)) is Verdict.LINEARIZABLE


def test_a_failed_compare_and_set_is_evidence() -> None:
    failed = Operation("C2", Cas("x", "1", "2"), 3, 4, ok=False)
    assert verdict(wrote("1", 1, 2), failed) is Verdict.NOT_LINEARIZABLE
    assert verdict(wrote("1", 1, 3.5), failed) is Verdict.LINEARIZABLE
    assert verdict(wrote("3", 1, 2), replace(failed, value="3")) is Verdict.LINEARIZABLE
    assert verdict(wrote("3", 1, 2), replace(failed, value="4")) is Verdict.NOT_LINEARIZABLE


def test_an_append_answers_with_the_new_value_and_a_refused_one_changes_nothing() -> None:
    appended = Operation("C1", Append("x", "b"), 3, 4, True, "ab")
    assert verdict(wrote("a", 1, 2), appended, read("ab", 5, 6)) is Verdict.LINEARIZABLE
    assert verdict(wrote("c", 1, 2), appended) is Verdict.NOT_LINEARIZABLE
    assert (
        verdict(wrote("a", 1, 2), Operation("C1", Append("x", "b"), 3, 4, False), read("a", 5, 6))
        is Verdict.LINEARIZABLE
    )


def test_a_deleted_key_is_absent_and_not_empty() -> None:
    deleted = Operation("C1", Delete("x"), 3, 4, True)
    assert verdict(wrote("1", 1, 2), deleted, read(None, 5, 6)) is Verdict.LINEARIZABLE
    assert verdict(wrote("1", 1, 2), deleted, read("", 5, 6)) is Verdict.NOT_LINEARIZABLE


def test_two_unanswered_writes_of_the_same_value_may_both_happen() -> None:
    lost = [wrote("1", 1), wrote("1", 2)]
    seen_twice = [read("1", 3, 4), wrote("2", 5, 6), read("1", 7, 8)]
    assert verdict(*lost, *seen_twice) is Verdict.LINEARIZABLE
    assert verdict(lost[0], *seen_twice) is Verdict.NOT_LINEARIZABLE


def test_an_order_is_found_after_the_first_choices_were_wrong() -> None:
    appended, swapped = (
        Operation("C1", Append("x", "a"), 0, 4, True),
        Operation("C1", Cas("x", "a", "b"), 1, 4, True),
    )
    assert verdict(appended, wrote("a", 1, 5), read("aa", 2, 3)) is Verdict.LINEARIZABLE
    assert verdict(read("b", 0, 4), wrote("b", 1), wrote("b", 2, 5)) is Verdict.LINEARIZABLE
    assert (
        verdict(wrote("b", 0, 5), swapped, Operation("C2", Append("x", "a"), 2))
        is Verdict.LINEARIZABLE
    )
    swaps = replace(swapped, began=3, ended=7), replace(swapped, began=8, ended=9)
    assert (
        verdict(
            wrote("a", 0, 4),
            replace(appended, began=1, ended=6),
            replace(appended, began=2, ended=5),
            *swaps,
        )
        is Verdict.LINEARIZABLE
    )


def test_the_first_order_that_gets_furthest_is_shown() -> None:
    history = [wrote("1", 1, 10), wrote("2", 2, 10), read("3", 11, 12)]
    assert check(history).longest_prefix == tuple(history[:2])


def test_the_first_of_two_equal_unanswered_writes_may_happen_before_the_second_begins() -> None:
    assert (
        verdict(wrote("1", 1), read("1", 2, 3), wrote("2", 4, 5), wrote("1", 6), read("1", 7, 8))
        is Verdict.LINEARIZABLE
    )


@pytest.mark.parametrize("stale", [True, False])
def test_a_read_is_judged_even_if_raft_allows_it_to_be_stale(stale: bool) -> None:
    result = check([wrote("1", 1, 2), replace(read(None, 3, 4), stale=stale)])
    assert result.verdict is Verdict.NOT_LINEARIZABLE
    assert ("may be stale" in result.sentence) == stale
    assert verdict(wrote("1", 1, 2), replace(read("1", 3, 4), stale=stale)) is Verdict.LINEARIZABLE


def test_an_easy_key_refutes_a_history_with_a_hard_one() -> None:
    hard = [
        Operation(f"C{number}", Append("hard", chr(97 + number)), number, 100, True)
        for number in range(14)
    ]
    impossible = read("never", 101, 102, "hard")
    easy = read("nobody wrote this", 200, 201, "easy")
    alone = check([*hard, impossible], budget=20_000)
    assert alone.verdict is Verdict.UNKNOWN
    assert alone.steps == 20_000
    assert "20,000 steps" in alone.sentence
    both = check([*hard, impossible, easy], budget=20_000)
    assert both.verdict is Verdict.NOT_LINEARIZABLE
    assert both.cannot_follow == easy


def test_the_budget_is_exact() -> None:
    history = [wrote("1", 1, 2), wrote("2", 3, 4), read("2", 5, 6)]
    steps = check(history).steps
    assert check(history, budget=steps).verdict is Verdict.LINEARIZABLE
    assert check(history, budget=steps - 1).verdict is Verdict.UNKNOWN
    assert check(history, budget=1).steps == 1


def test_a_sequential_history_takes_one_step_per_operation() -> None:
    history = [wrote(str(number), 2 * number, 2 * number + 1) for number in range(5_000)]
    assert check(history).steps == 5_000


def test_states_that_were_visited_are_not_visited_again() -> None:
    """Without memory, eight concurrent writes would take 109,601 steps."""
    history = [wrote(str(number), number, 100) for number in range(8)]
    assert check([*history, read("never", 101, 102)]).steps < 8 * 8 * 2**8


def test_a_check_is_deterministic() -> None:
    history = [wrote(str(number), number) for number in range(6)] + [
        read("5", 10, 11),
        read("2", 12, 13),
        read("5", 14, 15),
    ]
    first, second = (check(history) for _ in range(2))
    assert first == second


# ---- memory


def nine_open_appends(key: str = "x") -> list[Operation]:
    """Nine appends of 2,000 characters each: 986,409 values are possible, one for each order of a
    subset.
    """
    return [
        Operation(f"C{number}", Append(key, chr(96 + number) * 2_000), float(number))
        for number in range(1, 10)
    ]


def test_answered_operations_are_tried_first() -> None:
    """As in elasticsearch#101357."""
    assert check([*nine_open_appends(), read(None, 20, 21)]).steps == 1


def test_an_unanswered_operation_is_found_if_an_answer_needs_it() -> None:
    appends = nine_open_appends()[:5]
    needed = appends[3]
    result = check([*appends, read(needed.command.value, 20, 21)])
    assert (result.verdict, result.longest_prefix[0]) == (Verdict.LINEARIZABLE, needed)


@pytest.mark.slow
def test_a_search_stops_at_the_memory_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checker, "MEMORY_BYTES", checker.MEMORY_BYTES // 16)
    tracemalloc.start()
    result = check([*nine_open_appends(), read("never", 20, 21)])
    _, peak_bytes = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert (result.verdict, result.out_of_memory) == (Verdict.UNKNOWN, True)
    assert "16 MB" in result.sentence
    assert peak_bytes < 1.5 * checker.MEMORY_BYTES


def test_visited_states_count_towards_the_memory_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checker, "MEMORY_BYTES", 1_000_000)
    hard = [
        Operation(f"C{number}", Append("x", chr(97 + number)), number, 100, True)
        for number in range(14)
    ]
    result = check([*hard, read("never", 101, 102)])
    assert (result.verdict, result.out_of_memory) == (Verdict.UNKNOWN, True)
    assert result.steps < 10_000


def test_operations_that_are_impossible_in_many_states_count_towards_the_memory_limit(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(checker, "MEMORY_BYTES", 1_000_000)
    lost = [Operation(f"C{number}", Set("x", str(number)), number) for number in range(500)]
    result = check(
        [*lost, *(read(f"never {number}", 500 + number, 2_000) for number in range(500))]
    )
    assert (result.verdict, result.out_of_memory) == (Verdict.UNKNOWN, True)
    assert result.steps < 30_000


def test_the_memory_for_a_visited_state_does_not_grow_with_the_history(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """With a bit for each operation, a sequential history of 60,000 operations took more than the
    limit.
    """
    monkeypatch.setattr(checker, "MEMORY_BYTES", 2_500_000)
    history = [wrote(str(number), 2 * number, 2 * number + 1) for number in range(5_000)]
    assert check(history).verdict is Verdict.LINEARIZABLE


def test_a_search_stops_when_the_other_keys_have_used_up_the_memory(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """After 1,024 steps, one key holds half of the memory; a few steps of the other
    fill the rest.
    """
    monkeypatch.setattr(checker, "MEMORY_BYTES", 800_000)
    many = [wrote(str(number), 2 * number, 2 * number + 1, "y") for number in range(5_000)]
    result = check([*many, *nine_open_appends("x"), read("never", 20, 21, "x")])
    assert result.out_of_memory
    assert result.steps < 2 * checker.STEPS_PER_TURN


def test_a_stopped_search_frees_its_memory_for_the_other_keys(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(checker, "MEMORY_BYTES", 4_000_000)
    hard = [*nine_open_appends("x"), read("never", 20, 21, "x")]
    many = [wrote(str(number), 2 * number, 2 * number + 1, "y") for number in range(3_000)]
    alone, refuted = (
        check([*hard, *many]),
        check([*hard, *many, read("never", 9_000, 9_001, "y")]),
    )
    assert (alone.verdict, alone.out_of_memory) == (Verdict.UNKNOWN, True)
    assert sum(operation.command.key == "y" for operation in alone.longest_prefix) == 3_000
    assert (refuted.verdict, refuted.cannot_follow) == (
        Verdict.NOT_LINEARIZABLE,
        read("never", 9_000, 9_001, "y"),
    )


def test_a_finished_search_frees_its_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checker, "MEMORY_BYTES", 1_500_000)
    history = [
        wrote(str(number), 2 * number, 2 * number + 1, key)
        for key in "abcdefgh"
        for number in range(500)
    ]
    assert check(history).verdict is Verdict.LINEARIZABLE


# ---- bad input


def test_an_empty_history_is_linearizable() -> None:
    assert check([]) == LinearizabilityResult(Verdict.LINEARIZABLE, (), None, 0)


@pytest.mark.parametrize("budget", [0, -1, 1.5, True, None])
def test_an_invalid_budget_is_refused(budget: object) -> None:
    with pytest.raises(ConfigError, match=r"number of steps.*at least 1"):
        check([], budget=budget)  # type: ignore[arg-type]


def test_invalid_operations_are_refused_with_their_number() -> None:
    with pytest.raises(ConfigError, match="operation 2 has the command 7"):
        check([wrote("1", 1, 2), Operation("C1", 7, 3, 4, True)])  # type: ignore[arg-type]
    with pytest.raises(ConfigError, match=r"operation 1, C2 GET x -> 1, ended at 1.*began at 3"):
        check([read("1", 3, 1)])
    with pytest.raises(ConfigError, match=r"item 1 .*'GET x'"):
        check(["GET x"])  # type: ignore[list-item]


def test_a_run_instead_of_its_history_is_refused() -> None:
    with pytest.raises(ConfigError, match=r"Cluster .* check\(history\(cluster\)\)"):
        check(Cluster(3))  # type: ignore[arg-type]


# ---- against brute force

commands: st.SearchStrategy[KeyCommand] = st.sampled_from(
    [
        Set("x", "a"),
        Set("x", "b"),
        Get("x"),
        Cas("x", "a", "b"),
        Cas("x", "b", "a"),
        Cas("x", None, "a"),
        Append("x", "a"),
        Delete("x"),
        Set("y", "a"),
        Get("y"),
    ]
)
said = st.sampled_from([UNSET, None, "a", "b", "aa"])


@st.composite
def histories(draw: st.DrawFn) -> list[Operation]:
    """Up to six operations with random answers."""
    moments = draw(st.permutations(range(2 * draw(st.integers(1, 6)))))
    history = []
    for began, ended in sorted(
        sorted(pair) for pair in zip(moments[::2], moments[1::2], strict=True)
    ):
        command = draw(commands)
        ok = draw(st.sampled_from([True, True, False, None]))
        told = draw(said) if ok is not None and not isinstance(command, Set | Delete) else UNSET
        history.append(Operation("C1", command, began, inf if ok is None else ended, ok, told))
    return history


def has_an_order(history: Sequence[Operation], answered_by: float = inf) -> bool:
    """Whether there is a legal order, by brute force.

    Operations without an answer by then may be missing in it.
    """
    answered = [
        operation
        for operation in history
        if operation.ok is not None and operation.ended <= answered_by
    ]
    others = [
        operation
        for operation in history
        if operation not in answered and operation.began < answered_by
    ]
    subsets = [
        [operation for place, operation in enumerate(others) if chosen >> place & 1]
        for chosen in range(1 << len(others))
    ]
    return any(
        is_legal(order) for subset in subsets for order in permutations([*answered, *subset])
    )


def is_legal(order: Sequence[Operation]) -> bool:
    """Whether the order respects time and the model."""
    if any(
        later.ended < earlier.began
        for place, earlier in enumerate(order)
        for later in order[place + 1 :]
    ):
        return False
    held: dict[str, str | None] = {}
    for operation in order:
        key = operation.command.key
        following = value_after(held.get(key), operation)
        if isinstance(following, Impossible):
            return False
        held[key] = following
    return True


@pytest.mark.slow
@settings(max_examples=250, deadline=None)
@given(histories())
def test_the_verdict_equals_that_of_brute_force(history: list[Operation]) -> None:
    result = check(history)
    event(result.verdict.value)
    assert result.verdict is (
        Verdict.LINEARIZABLE if has_an_order(history) else Verdict.NOT_LINEARIZABLE
    )
    assert is_legal(result.longest_prefix)
    refuting = result.cannot_follow
    if refuting is None:
        assert [
            operation
            for operation in history
            if operation.ok is not None and operation not in result.longest_prefix
        ] == []
        return
    same_key = [operation for operation in history if operation.command.key == refuting.command.key]
    assert has_an_order(same_key, refuting.ended - 1)
    assert not has_an_order(same_key, refuting.ended)
    assert {operation for operation in same_key if operation.ended < refuting.ended} <= set(
        result.longest_prefix
    )


@pytest.mark.slow
@pytest.mark.parametrize("verdict", [Verdict.LINEARIZABLE, Verdict.NOT_LINEARIZABLE])
def test_the_random_histories_have_both_verdicts(verdict: Verdict) -> None:
    assert find(
        histories(),
        lambda history: len(history) > 2 and check(history).verdict is verdict,
        settings=settings(max_examples=2_000, phases=[Phase.generate]),
    )


# ---- histories with known verdicts


@pytest.mark.skipif(
    not FOLDER.is_dir(), reason="Porcupine's test data was not found; set RAFT_LAB_DATA"
)
@pytest.mark.slow
def test_the_verdicts_equal_those_of_porcupine() -> None:
    rows = list(csv.DictReader((FOLDER / "verdicts.csv").read_text(encoding="utf-8").splitlines()))
    assert len(rows) == 54
    for row in rows:
        path = FOLDER / row["file"]
        operations = read_porcupine(path)
        assert len(operations) == int(row["operations"]), path
        result = check(operations)
        assert result.verdict is (
            Verdict.LINEARIZABLE if row["verdict"] == "ok" else Verdict.NOT_LINEARIZABLE
        ), path


def test_a_result_is_true_only_if_the_history_is_linearizable():
    write = Operation("C1", Set("colour", "red"), began=1, ended=2, ok=True)
    read = Operation("C2", Get("colour"), began=3, ended=4, ok=True, value="red")
    assert check([write, read])
    assert not check([write, replace(read, value=None)])
    with pytest.raises(UnknownOutcomeError, match="undecided"):
        bool(check([write, read], budget=1))
