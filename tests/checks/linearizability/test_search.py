"""The work of the search, which its budget of steps must bound."""

from helpers.interrupt_at_line import lines_of

from raftcore.checks.linearizability import Operation, check
from raftcore.vocabulary.commands import Get, Set


def overtaken_writes(count: int) -> list[Operation]:
    """Pairs of concurrent writes, each with a read of the one that began first, so that the search
    backtracks once for each pair.
    """
    operations = []
    for at in range(0, 10 * count, 10):
        operations += [
            Operation("C1", Set("x", f"a{at}"), at, at + 3, True),
            Operation("C2", Set("x", f"b{at}"), at + 1, at + 2, True),
            Operation("C1", Get("x"), at + 4, at + 5, True, f"a{at}"),
        ]
    return operations


def test_work_grows_in_proportion_to_the_history() -> None:
    short, long = overtaken_writes(100), overtaken_writes(400)
    assert lines_of(lambda: check(long)) < 4.5 * lines_of(lambda: check(short))


def test_prefix_of_a_refuted_history_is_a_legal_order_after_much_backtracking() -> None:
    history = overtaken_writes(3)
    result = check([*history, Operation("C1", Get("x"), 40, 41, True, "never written")])
    assert result.longest_prefix == tuple(history[place] for place in (1, 0, 2, 4, 3, 5, 7, 6, 8))
