"""The figures of campaigns show what their tables say."""

import numpy as np
import pandas as pd
import pytest

from raftcore.errors import ConfigError
from raftcore.study.parameters import grid, labels
from raftcore.study.published import Line
from widgets.figures import distributions, sweep

TABLE = pd.DataFrame(
    {
        "size": np.repeat([3, 5], 100),
        "kind": ["a", "b"] * 100,
        "waited_ms": [*np.arange(100.0), *np.arange(100.0, 200.0)],
        "split": [*[False] * 100, *[True] * 50, *[False] * 50],
    }
)


def lines_of(figure):
    """The traces of a sweep, without those of its single runs."""
    return [trace for trace in figure.data if trace.showlegend is not False]


def test_sweep_shows_the_mean_and_the_single_runs():
    line, dots = sweep(TABLE, "size", "waited_ms").data
    assert (list(line.x), list(line.y)) == ([3, 5], [49.5, 149.5])
    assert (list(dots.x), list(dots.y)) == (list(TABLE["size"]), list(TABLE["waited_ms"]))
    a, b, dots_a, dots_b = sweep(TABLE, "size", "waited_ms", by="kind").data
    assert (a.name, b.name) == ("a", "b")
    assert dots_a.marker.color == a.line.color != b.line.color == dots_b.marker.color


@pytest.mark.parametrize(
    "count, t",
    {2: 12.706, 3: 4.303, 4: 3.182, 5: 2.776, 6: 2.571, 10: 2.262, 31: 2.042, 1_001: 1.962}.items(),
)
def test_the_interval_of_a_mean_agrees_with_a_table_of_students_t(count, t):
    table = pd.DataFrame({"size": 3, "measure": np.arange(count) ** 2})
    bars = sweep(table, "size", "measure").data[0].error_y
    half_width = t * table["measure"].sem()
    assert [*bars.array, *bars.arrayminus] == pytest.approx([half_width] * 2, rel=0.002)


@pytest.mark.parametrize("y", ["waited_ms", "split"])
def test_sweep_says_how_many_runs_each_point_has(y):
    figure = sweep(TABLE[:137], "size", y)
    assert list(figure.data[0].customdata) == [100, 37]
    assert "37 to 100 runs" in figure.layout.title.subtitle.text


def test_a_point_with_many_runs_does_not_enlarge_the_figure():
    table = pd.DataFrame({"size": [3] * 4 + [5] * 50_000, "measure": np.arange(50_004.0)})
    figure = sweep(table, "size", "measure")
    assert list(figure.data[1].y) == [0, 1, 2, 3]
    assert len(figure.to_json()) < 10_000


@pytest.mark.parametrize("by", [None, "kind"])
def test_several_measures_are_drawn_as_each_is_alone(by):
    table = TABLE.assign(measure=TABLE["waited_ms"].where(TABLE["size"] == 3), never=np.nan)
    measures = ["waited_ms", "measure", "never", "split"]
    figure = sweep(table, "size", measures, by)
    alone = [line for y in measures for line in lines_of(sweep(table, "size", y, by))]
    for line, expected in zip(lines_of(figure), alone, strict=True):
        assert (line.x, line.y, line.error_y) == (expected.x, expected.y, expected.error_y)
    assert len({line.name for line in lines_of(figure)}) == len(alone)
    assert figure.layout.showlegend
    with pytest.raises(ConfigError):
        sweep(table, "size", [])


def test_sweep_shows_a_share_with_its_confidence_interval():
    (line,) = sweep(TABLE, "size", "split").data
    assert list(line.y) == [0, 0.5]
    assert line.error_y.array == pytest.approx([0.037, 0.096], abs=0.001)
    assert line.error_y.arrayminus == pytest.approx([0, 0.096], abs=0.001)


def test_distributions_show_published_points():
    three, points, five = distributions(
        TABLE, "waited_ms", "size", published={3: Line({50: 40.0})}
    ).data
    assert (three.name, points.name, five.name) == ("3", "3, published", "5")
    assert (points.x, points.y) == ((40,), (50,))
    assert (points.mode, points.marker.color) == ("markers", three.line.color)
    assert three.x[-1] == 99
    assert three.y[-1] == 100


@pytest.mark.parametrize("log, scale", [(True, "log"), (False, "linear")])
def test_distributions_name_their_axis_and_take_its_scale(log, scale):
    axis = distributions(TABLE[1:], "waited_ms", log=log).layout.xaxis
    assert (axis.title.text, axis.type) == ("waited_ms", scale)


def test_a_campaign_without_parameters_has_one_distribution():
    (line,) = distributions(TABLE, "waited_ms").data
    assert (line.x[0], line.x[-1], line.y[-1]) == (0, 199, 100)


def test_random_points_and_runs_without_a_value_are_shown_as_they_are():
    """As from `draws`, and from runs in which nothing was committed."""
    table = pd.DataFrame(
        {
            "loss": [0.9, 0.1, 0.5, 0.5],
            "latency_ms": pd.array([None, 10, 30, 30], dtype="Int64"),
            "size": [5, 3, 3, 5],
        }
    )
    (line,) = lines_of(sweep(table, "loss", "latency_ms"))
    assert list(line.x) == [0.1, 0.5]
    assert [
        (one.name, one.y[-1])
        for one in distributions(
            table, "latency_ms", ["size"], published={5: Line({50: 40.0})}
        ).data
    ] == [
        ("5", 50),
        ("5, published", 50),
        ("3", 100),
    ]
    nothing = table[:1]
    assert (
        len(sweep(nothing, "loss", "latency_ms").data)
        == len(distributions(nothing, "latency_ms", "size").data)
        == 0
    )
    with pytest.raises(ConfigError, match=r"kind .*'a'.* numbers"):
        sweep(TABLE, "size", "kind")


def test_unknown_columns_are_named():
    with pytest.raises(ConfigError, match=r"'delay'.*size, kind, waited_ms, split"):
        sweep(TABLE, "delay", "split")


def test_only_numbers_are_joined_by_a_line():
    assert [sweep(TABLE, x, "waited_ms").data[0].mode for x in ("size", "kind")] == [
        "lines+markers",
        "markers",
    ]


def test_sweep_has_a_line_for_each_combination_of_several_columns():
    figure = sweep(TABLE, "size", "waited_ms", by=["kind", "split"])
    assert [line.name for line in lines_of(figure)] == [
        "a, False",
        "b, False",
        "a, True",
        "b, True",
    ]
    assert (list(figure.data[2].x), list(figure.data[2].y)) == ([5], [124])
    assert figure.layout.legend.title.text == "kind, split"


@pytest.mark.parametrize(
    "values, mode",
    [([0.98, 0.99], "nonnegative"), ([True, True], "nonnegative"), ([-5, -4], "normal")],
)
def test_sweep_fits_its_axis_to_the_values(values, mode):
    table = pd.DataFrame({"size": [3, 5], "measure": values})
    assert sweep(table, "size", "measure").layout.yaxis.rangemode == mode


@pytest.mark.parametrize(
    "values, by, has_range",
    [
        ([1, 2, 3, 4], None, [True, True]),
        ([1, 2, 3, 4], "kind", [False, False]),
        ([1, None, 3, None], None, [False, False]),
        ([1, 1, 3, None], None, [True, False]),
    ],
)
def test_sweep_claims_no_range_for_one_run(values, by, has_range):
    table = pd.DataFrame({"size": [3, 3, 5, 5], "kind": list("abab"), "measure": values})
    figure = sweep(table, "size", "measure", by)
    assert list(np.isfinite(figure.data[0].error_y.array)) == has_range
    assert ("Mean" in figure.layout.title.subtitle.text) == any(has_range)


@pytest.mark.parametrize("usual, rare, mean", [(1, 0.6, 0.99), (10, 410, 20), (0.1, 0.1, 0.1)])
def test_one_run_in_forty_shows_in_the_line_and_as_a_dot(usual, rare, mean):
    table = pd.DataFrame({"size": 3, "measure": [rare] + [usual] * 39})
    line, dots = sweep(table, "size", "measure").data
    assert line.y == pytest.approx([mean])
    assert rare in dots.y


@pytest.mark.parametrize("sizes", [[3], [3, 4], [3, 5, 7], [3.0, 5.0], range(1, 10)])
def test_no_tick_stands_between_whole_numbers(sizes):
    table = pd.DataFrame({"size": sizes, "measure": 1})
    assert list(sweep(table, "size", "measure").layout.xaxis.tickvals) == list(sizes)


@pytest.mark.parametrize("values", [[0.123, 0.5], [1, 2, 1_000], [True, False], ["a", "b"]])
def test_other_parameters_have_automatic_ticks(values):
    table = pd.DataFrame({"option": values, "measure": 1})
    assert sweep(table, "option", "measure").layout.xaxis.tickvals is None


@pytest.mark.parametrize("values", [[5], [142, 72, 388, 72, None], np.arange(5_000) ** 2])
def test_a_distribution_steps_to_the_share_of_runs_at_measured_values(values):
    table = pd.DataFrame({"measure": values})
    measured = table["measure"]
    (line,) = distributions(table, "measure").data
    assert line.line.shape == "hv"
    assert set(line.x) <= set(measured)
    assert (line.x[0], line.y[0], line.x[-1]) == (measured.min(), 0, measured.max())
    assert line.y[1:] == pytest.approx([100 * (measured <= x).mean() for x in line.x[1:]])
    assert min(measured.nunique(), 200) < len(line.x) < 1_100


def test_a_figure_says_how_many_runs_have_no_value():
    table = pd.DataFrame({"round_trip_ms": [200, 280, 400], "latency_ms": [410.0, None, None]})
    table["failure"] = None
    for figure in (
        sweep(table, x="round_trip_ms", y="latency_ms"),
        distributions(table, x="latency_ms", by="round_trip_ms"),
    ):
        assert "2 of 3 runs" in figure.to_json()


@pytest.mark.parametrize(
    "delays, positions",
    [
        ([(60, 60), (0.5, 0.5), (20, 20)], [0.5, 20, 60]),
        ([60, 0.5, 20], [0.5, 20, 60]),
        ([(10, 10), (10, 100)], ["10–10", "10–100"]),
    ],
)
def test_only_constant_delays_are_drawn_to_scale(delays, positions):
    table = pd.DataFrame(map(labels, grid(delay_ms=delays, latency_ms=[1])))
    original = table.copy()
    assert list(sweep(table, "delay_ms", "latency_ms").data[0].x) == positions
    assert table.equals(original)


def test_equal_series_do_not_hide_each_other():
    table = pd.DataFrame(grid(kind=list("abcde"), size=[3, 5], cost=[1, 2]))
    swept_lines = lines_of(sweep(table, "size", "cost", by="kind"))
    for lines in (swept_lines, distributions(table, "cost", by="kind").data):
        assert len({line.line.dash for line in lines}) == 5
        assert lines[0].line.dash == "solid"
    assert len({line.marker.symbol for line in swept_lines}) == 5
    assert all(line.marker.symbol.endswith("-open") for line in swept_lines[1:])


def test_a_sweep_names_the_points_at_which_no_run_has_a_value() -> None:
    table = pd.DataFrame(
        {
            "delay_ms": [50, 50, 70, 70, 150, 150],
            "size": [3, 5, 3, 5, 3, 5],
            "availability": [1.0, 1.0, 1.0, None, None, None],
        }
    )
    for by, missing_values in [(None, "150"), ("size", "70, 150")]:
        note = sweep(table, "delay_ms", "availability", by).layout.title.subtitle.text
        assert note.replace("<br>", " ").strip().endswith(f"delay_ms {missing_values}")


def test_the_axis_of_a_share_shows_percentages_and_nothing_below_zero():
    axis = sweep(TABLE, "size", "split").layout.yaxis
    assert (axis.tickformat, axis.rangemode) == ("~%", "nonnegative")


@pytest.mark.parametrize("measures", [["waited_ms"], ["waited_ms", "split"]])
def test_the_axes_of_a_sweep_name_the_parameter_and_every_measure(measures):
    layout = sweep(TABLE, "size", measures).layout
    assert layout.xaxis.title.text == "size"
    assert layout.yaxis.title.text.split("<br>") == measures
