"""A user's commands and invariants on the screen."""

from itertools import count

import pytest
from helpers.answers import answer_to

from raftcore import Cluster, Recording, Refused
from raftcore.actions import StartWorkload
from raftcore.narration import narrate
from raftcore.texts.commands import cell_text, command_text, outcome_text
from raftcore.texts.events import event_text
from raftcore.trace.run import Run
from raftcore.vocabulary.commands import Call, Set
from widgets import CommandBar, Lab, LivePlot
from widgets.page.html_export import invariants_text
from widgets.play.frame import Frame
from widgets.play.run_adapter import ClusterAdapter
from widgets.play.run_checker import RunChecker
from widgets.views.checks.checks_panel import ChecksPanel
from widgets.views.log.log_grid import evidence
from widgets.views.stores.stores import StoreKeys

DETERMINISM = "Deterministic Commands"


def spend(store, amount: int):
    if store["cash"] < amount:
        raise Refused("not enough money")
    store["cash"] -= amount
    store["spent"] = store.get("spent", 0) + amount


def money_is_kept(store):
    return store["cash"] + store["spent"] == 100


def shop(*texts: str) -> Cluster:
    cluster = Cluster(3, 1, commands=[spend], invariants=[money_is_kept])
    for text in texts:
        answer_to(cluster, text)
    cluster.run_for(200)
    return cluster


def frame_of(run: Run) -> Frame:
    report = RunChecker(run).report_at(len(run.trace), paused=True, view=run.trace.view())
    return Frame(view=run.trace.view(), check_report=report)


def checks_that_are(verdict: str, run: Run) -> set[str]:
    state = ChecksPanel().view_state(frame_of(run))
    rows = [*state["invariants"], state["history"]]
    return {row["name"] for row in rows if row["state"] == verdict}


@pytest.mark.parametrize(
    "text, is_mistake",
    [("spend 3", False), ("SPEND", True), ("SPEND much", True), ("SPENT 3", True)],
)
def test_the_command_field_checks_the_verb_and_its_arguments(text: str, is_mistake: bool):
    cluster = shop()
    bar = CommandBar(cluster)
    assert bar.handle_locally({"type": "SubmitText", "text": text}) == is_mistake
    bar.close()


def test_arguments_are_shortened_but_the_verb_is_not():
    call = Call("RESERVE_SEATS", ("x" * 1_000,) * 1_000)
    assert command_text(call, 5).split()[0] == cell_text(call)[0].strip() == call.name
    assert len(command_text(call, 5)) < 80


def test_an_exception_is_shown_in_full_with_its_line():
    done = shop("SET cash none", "SPEND 1").view.completed[-1]
    assert "line" in done.value
    assert done.value in outcome_text(done)


def test_events_and_narration_tell_changes_and_refusals():
    trace = shop("SET cash 100", "SPEND 30", "SPEND 500").trace
    assert any("cash = 70, spent = 30" in event_text(event) for event in trace)
    assert any("not enough money" in narrate(trace, at).text for at in range(len(trace)))


def test_lag_behind_a_custom_command_is_not_divergence():
    trace = shop("SET cash 100", "SPEND 30", "SPEND 20").trace
    keys = StoreKeys()
    conditions = set()
    for position in range(len(trace)):
        keys.follow(trace.view_after(position))
        conditions |= {standing.condition for standing in keys.standings.values()}
    assert conditions == {"current", "behind"}


def test_a_check_holds_only_once_it_has_been_exercised():
    own = {"money_is_kept", DETERMINISM}
    assert own <= checks_that_are("idle", shop("SET cash 100"))
    cluster = shop("SET cash 100", "SPEND 30")
    assert own <= checks_that_are("holds", cluster)
    assert "money_is_kept" in invariants_text(frame_of(cluster).check_report)


def test_a_broken_invariant_marks_its_entry_and_no_property_of_raft(tmp_path):
    cluster = shop("SET cash 100", "SPEND 30")
    index = answer_to(cluster, "SET cash 0").index
    cluster.recording.save(tmp_path / "run.parquet")
    for run in (cluster, Recording.load(tmp_path / "run.parquet")):
        assert checks_that_are("broken", run) == {"money_is_kept"}
        frame = frame_of(run)
        marked = evidence(frame.view, frame.check_report, [index - 1, index])
        assert marked == {cluster.leader: {str(index): ["money_is_kept"]}}


def test_divergence_breaks_no_property_of_raft():
    numbers = count()
    cluster = Cluster(3, 1, commands={"draw": lambda store: store.update(x=next(numbers))})
    cluster.client().run("DRAW")
    cluster.client().get("x")
    cluster.crash(cluster.leader)
    cluster.client().get("x")
    cluster.run_for(20_000)
    assert checks_that_are("broken", cluster) == {DETERMINISM}
    assert frame_of(cluster).check_report.overdue is None


def test_undoing_a_divergence_clears_its_notice():
    numbers = count()
    cluster = Cluster(3, 1, commands={"draw": lambda store: store.update(x=next(numbers))})
    cluster.client().run("DRAW")
    cluster.run_for(1_000)
    with Lab(cluster, playing=False) as lab:
        assert DETERMINISM in lab.notice
        lab.undo()
        assert not lab.cluster.violations
        assert lab.notice == ""


def test_changing_the_rate_of_a_load_keeps_its_requests():
    cluster = shop("SET cash 100")
    cluster.start_workload(requests=["SPEND 1"], rate=1)
    ClusterAdapter(cluster).execute(StartWorkload(0.0, rate=50.0))
    cluster.run_for(1_000)
    assert set(cluster.servers["S1"].kv_store) == {"cash", "spent"}


def test_a_load_with_requests_of_its_own_replaces_the_earlier_ones():
    cluster = shop("SET cash 100")
    cluster.start_workload(requests=["SPEND 1"], rate=1)
    ClusterAdapter(cluster).execute(StartWorkload(0.0, rate=50.0, requests=(Set("open", "yes"),)))
    cluster.run_for(1_000)
    assert "open" in cluster.servers["S1"].kv_store


def test_client_programs_have_a_check_from_their_start_on():
    async def spender(client):
        await client.call("spend", 500)

    cluster = shop("SET cash 100")
    assert "Client Programs" not in checks_that_are("holds", cluster)
    cluster.start_workload(spender)
    assert "Client Programs" in checks_that_are("holds", cluster)
    cluster.run_for(1_000)
    assert checks_that_are("broken", cluster) == {"Client Programs"}
    assert checks_that_are("broken", cluster.recording) == {"Client Programs"}


def test_a_live_plot_shows_the_command_and_the_keys_that_it_changed():
    cluster = shop("SET cash 100", "SPEND 30")
    plot = LivePlot(cluster)
    drawn = plot.figure.to_json()
    plot.close()
    assert "SPEND" in drawn
    assert "spent" in drawn
