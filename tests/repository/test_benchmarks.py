"""Benchmarks are compared with their baseline by the median ratio."""

import pytest
from helpers.mentions import Mentions
from helpers.needs import needs_posix

from tools.bench.measurement import Measurement, beside
from tools.bench.publish import PAGE, page
from tools.bench.results import BASELINE, Results, read, slower_rows, summarize

pytestmark = needs_posix("the load average")


def results(target: str, *ratios: float) -> Results:
    return {
        "messages": summarize(
            [[Measurement("messages/s", "", "", ratio, target, None)] for ratio in ratios], "abc"
        )
    }


@pytest.mark.parametrize(
    "target, ratios, found",
    [
        ("≥ 2", (2, 1, 9), 0),
        ("≥ 2", (1.4, 9, 1.5), 1),
        ("≤ 2", (1, 2, 4), 0),
        ("≤ 2", (3, 4, 1), 1),
    ],
)
def test_a_ratio_that_is_clearly_worse_is_found(
    target: str, ratios: tuple[float, ...], found: int
) -> None:
    assert len([*slower_rows(results(target, *ratios), results(target, 2))]) == found


def test_a_slower_figure_is_described() -> None:
    (sentence,) = slower_rows(results("≥ 2", 1, 1.2, 1.4), results("≥ 2", 2))
    assert sentence == Mentions("messages, messages/s … 2.00 (2.00–2.00) … 1.20 (1.00–1.40)")


def test_a_cost_without_a_target_is_worse_when_it_grows() -> None:
    low, high = (
        {"memory": summarize([[beside("an event", cost, 200, "{}")]], "abc")} for cost in (100, 150)
    )
    assert len([*slower_rows(high, low)]) == 1
    assert [*slower_rows(low, high)] == []


def test_the_page_shows_the_baseline() -> None:
    assert PAGE.read_text(encoding="utf-8") == page(read(BASELINE))


def test_rows_of_different_commits_are_not_published() -> None:
    with pytest.raises(SystemExit, match=r"messages \(abc\)"):
        page(read(BASELINE) | results("", 1))


def test_comparisons_with_simpy_and_pysyncobj_have_no_target() -> None:
    rows = [row for result in read(BASELINE).values() for row in result.rows]
    assert {row.target for row in rows if row.theirs.startswith(("simpy", "PySyncObj"))} == {""}
