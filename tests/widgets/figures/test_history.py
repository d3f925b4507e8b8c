"""The figure of a client history."""

from math import inf
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftcore import PRODUCTION, Cluster, Config
from raftcore.checks.linearizability import history
from raftcore.errors import ConfigError
from widgets.figure_colours import CLEAR, RED
from widgets.figures.background import background_of
from widgets.figures.history import PALE_OPACITY, history_figure, moments


def traces(figure: Any) -> dict[str, Any]:
    return {trace.name: trace for trace in figure.data}


def split_run() -> Cluster:
    """The first leader is isolated and another one is elected, while clients send commands."""
    cluster = Cluster(size=5, seed=3)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.client("C1").set("x", 1)
    old = cluster.leader
    assert old
    cluster.partition([old])
    cluster.submit("SET x 2", client="C2", through=old)
    cluster.run_until(lambda cluster: cluster.leader not in (None, old))
    cluster.client("C1").get("x")
    return cluster


def appended_by_each_retry(later_writes: int) -> Cluster:
    """Without sessions, one APPEND takes effect twice, and a read sees that."""
    cluster = Cluster(size=3, seed=5, config=Config(client_sessions=False, client_retry_ms=100))
    leader = cluster.run_until_elected()
    cluster.client("C2").set("x", 1)
    cluster.set_link(leader, "C1", up=False)
    cluster.submit("APPEND x a", client="C1")
    cluster.run_for(250)
    cluster.client("C2").get("x")
    for number in range(later_writes):
        cluster.client("C3").set("x", number)
    return cluster


def test_each_client_has_a_row_and_each_operation_a_bar_in_simulated_time() -> None:
    cluster = split_run()
    figure = history_figure(cluster)
    bars = traces(figure)["operations"]
    operations = history(cluster)
    assert len(bars.base) == len(operations) == 3
    assert figure.layout.xaxis.range[0] == bars.base[0] > 0
    for operation, begin, length in zip(operations, bars.base, bars.x, strict=True):
        end = cluster.trace[int(operation.ended)].at_ms if operation.ended < inf else cluster.now_ms
        assert (begin, begin + length) == pytest.approx(
            (cluster.trace[int(operation.began)].at_ms, end)
        )
    assert bars.y[0] == bars.y[2] != bars.y[1]
    assert list(figure.layout.yaxis.ticktext)[-2:] == ["C1", "C2"]
    assert "Linearizable" in figure.layout.title.text


def test_leaders_and_faults_share_the_time_axis() -> None:
    cluster = split_run()
    background = background_of(cluster)
    assert [reign.term for lane in background.lanes for reign in lane] == [1, 2]
    first, second = background.lanes
    assert first[0].from_ms < second[0].from_ms < first[0].to_ms, "two led at once"
    drawn = traces(history_figure(cluster))
    assert list(drawn["leaders"].text) == [
        f"{first[0].leader} · term 1",
        f"{second[0].leader} · term 2",
    ]
    assert list(drawn["fault labels"].text) == [background.faults[0].label]
    assert background.faults[0].label == f"{first[0].leader} cut off"
    assert drawn["faults"].base[0] == background.faults[0].begin_ms


def test_a_healed_fault_and_a_finished_leadership_have_an_end() -> None:
    cluster = split_run()
    cluster.heal()
    healed_ms = cluster.now_ms
    cluster.run_for(200)
    cluster.crash(cluster.leader or "")
    background = background_of(cluster)
    assert background.faults[0].end_ms == healed_ms
    assert [reign.to_ms < inf for lane in background.lanes for reign in lane] == [True, True]


def test_the_contradicting_operation_is_red_and_those_without_a_place_are_pale() -> None:
    figure = history_figure(appended_by_each_retry(later_writes=1))
    bars = traces(figure)["operations"]
    assert [colour == RED for colour in bars.marker.line.color] == [False, False, True, False]
    assert bars.marker.color[2] == CLEAR, "it is a read, and the legend says that those are hollow"
    assert list(bars.marker.opacity) == [1.0, 1.0, 1.0, PALE_OPACITY]
    assert list(traces(figure)["moments"].text) == ["1", "2"]
    assert "Not linearizable" in figure.layout.title.text
    assert "C2 GET x -&gt; " in figure.layout.title.subtitle.text
    assert [note.text for note in figure.layout.annotations] == ["GET x → 1aa"]


def test_reads_are_hollow_and_open_operations_thin() -> None:
    bars = traces(history_figure(appended_by_each_retry(later_writes=0)))["operations"]
    assert bars.width[1] < bars.width[0]
    assert bars.base[1] + bars.x[1] == pytest.approx(bars.base[2] + bars.x[2]), (
        "it goes on to the end"
    )
    colours = bars_of(history_figure(split_run()))[1]
    assert [colour == CLEAR for colour in colours] == [False, False, True]


def test_typed_text_is_escaped() -> None:
    cluster = Cluster(size=3)
    cluster.client().set("<b>", "$x$")
    figure = history_figure(cluster)
    bars = traces(figure)["operations"]
    assert bars.text[0] == "SET &lt;b&gt; &#36;x&#36;"
    assert "<b>" not in bars.hovertext[0]


def test_an_empty_history_is_an_empty_figure() -> None:
    assert len(traces(history_figure(Cluster(size=3, config=PRODUCTION)))["operations"].base) == 0


def test_a_long_history_is_cut_to_the_part_before_the_contradiction(monkeypatch) -> None:
    monkeypatch.setattr("widgets.figures.history.MAX_OPERATIONS", 10)
    cluster = Cluster(size=3)
    for number in range(30):
        cluster.client().set("x", number)
    assert bars_of(history_figure(cluster))[0] == [f"SET x {number}" for number in range(20, 30)]
    figure = history_figure(appended_by_each_retry(later_writes=30))
    colours = traces(figure)["operations"].marker.line.color
    assert len(colours) == 10
    assert colours.count(RED) == 1


def test_a_budget_without_steps_is_refused() -> None:
    with pytest.raises(ConfigError, match="budget=0"):
        history_figure(Cluster(size=3), budget=0)


def bars_of(figure: Any) -> tuple[list[str], list[str]]:
    bars = traces(figure)["operations"]
    return list(bars.text), list(bars.marker.color)


@given(
    st.lists(st.tuples(st.integers(0, 20), st.integers(0, 20)).map(sorted).map(tuple), max_size=8)
)
def test_linearization_points_lie_in_their_spans_and_are_in_order(
    spans: list[tuple[int, int]],
) -> None:
    found = moments(spans)
    possible = all(
        max(begin for begin, _ in spans[: place + 1]) <= end for place, (_, end) in enumerate(spans)
    )
    assert found == sorted(found)
    if possible:
        assert all(
            begin <= moment <= end for (begin, end), moment in zip(spans, found, strict=True)
        )


def test_two_writes_in_a_row_are_two_bars_with_different_texts():
    cluster = Cluster(seed=1)
    for state in ("waiting", "running"):
        cluster.client("C1").set("x", f"{state} for a worker")
    bars = traces(history_figure(cluster))["operations"]
    assert set(bars.marker.line.color).isdisjoint(bars.marker.color)
    assert bars.text[0] != bars.text[1]


@pytest.mark.parametrize("fault, label", [(Cluster.crash, "down"), (Cluster.pause, "stopped")])
def test_each_row_has_its_name_and_the_axis_ends_just_after_the_run(fault: Any, label: str):
    cluster = Cluster(size=3)
    cluster.client("C1").set("x", 1)
    fault(cluster, cluster.followers[0])
    cluster.client("C2").get("x")
    layout = history_figure(cluster).layout
    name_at = dict(zip(layout.yaxis.tickvals, layout.yaxis.ticktext, strict=True))
    rows = {height: name for height, name in name_at.items() if height > 0}
    assert rows == {0.5: "leader", 1.5: label, 2.5: "C1", 3.5: "C2"}
    assert layout.yaxis.range[0] == len(rows)
    assert cluster.now_ms + 0.1 < layout.xaxis.range[1] < 1.02 * cluster.now_ms
