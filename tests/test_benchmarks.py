"""Benchmarks are compared with their baseline by the median ratio."""

import pytest

from tools.bench.measurement import Measurement
from tools.bench.publish import PAGE, README, page, with_summary
from tools.bench.results import BASELINE, Results, read, slower_rows, summarize


def results(target: str, *ratios: float) -> Results:
    return {
        "messages": summarize(
            [[Measurement("messages/s", "", "", ratio, target, None)] for ratio in ratios]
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
    assert (
        sentence == "messages, messages/s: the ratio was 2.00 (2.00–2.00), and is 1.20 (1.00–1.40)"
    )


def test_the_documents_show_the_baseline() -> None:
    baseline, readme = read(BASELINE), README.read_text(encoding="utf-8")
    assert PAGE.read_text(encoding="utf-8") == page(baseline)
    assert (
        with_summary(readme.replace("| 1,000,000 events to tables |", "| an old row |"), baseline)
        == readme
    )
    assert "| 1,000,000 events to tables |" in readme
