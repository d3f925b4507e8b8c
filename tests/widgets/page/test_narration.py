"""The narration of an exported page."""

from helpers.mentions import Mentions

from raftcore import Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.trace.run import Run
from widgets.page import narration
from widgets.page.narration import narrations_of
from widgets.play.notable_events import NotableEvents
from widgets.play.run_checker import RunChecker


def narrations(run: Run) -> list[dict]:
    notable, checked = (
        NotableEvents(run.trace),
        RunChecker(run).report_at(len(run.trace), paused=False, view=run.view),
    )
    notable.update(len(run.trace), checked.first_violations)
    return narrations_of(run, notable, checked)


def sentences(run: Run) -> list[str]:
    return [one["text"] for one in narrations(run)]


def test_each_notable_moment_has_a_sentence():
    cluster = Cluster(size=3, seed=2)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    leader = cluster.leader
    cluster.crash(leader)
    beginning, candidacy, *votes, election, crash = sentences(cluster)
    assert beginning.startswith("All servers start as followers.")
    assert candidacy == Mentions(f"{leader} … candidate … term 1")
    assert votes == [Mentions(f"votes for {leader} … 1 of 3")] * 2
    assert f"{leader} leads term 1," in election
    assert crash.startswith(f"{leader} crashes while it leads term 1.")
    assert [one["text"] for one in narrations(cluster) if one["step_only"]] == votes


def test_a_violation_is_told():
    cluster = PLANTED_BUGS["9"].reproduce()
    assert any(
        text.startswith(
            f"{cluster.violations[0].property} is violated ({cluster.violations[0].section}): "
        )
        for text in sentences(cluster)
    )


def test_a_long_story_is_shortened_and_keeps_its_ends(monkeypatch):
    cluster = Cluster(size=3, seed=2)
    for _ in range(10):
        cluster.crash("S1")
        cluster.run_for(1)
        cluster.restart("S1")
        cluster.run_for(1)
    whole = sentences(cluster)
    monkeypatch.setattr(narration, "MAX_SENTENCES", 5)
    assert sentences(cluster) == [*whole[:3], *whole[-2:]]
