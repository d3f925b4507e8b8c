"""The tour's cells are right whatever a person did before in the lab, and in any order: each shows
what the text around it says.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import cycle
from typing import Any

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import code_cells
from helpers.student import Student, on_any_machine
from IPython.display import display

from raftcore import Cluster
from raftcore._support.lab_files import LABS, TOUR
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import RaftLabError
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.commands import Set
from widgets import Lab
from widgets.jupyter.dock_pane import dock_pane
from widgets.play.player_commands import handle_command

Names = dict[str, Any]

CODE = code_cells(TOUR)


@pytest.fixture
def names() -> Iterator[Names]:
    """The names of a notebook's kernel, in which a lab is open."""
    cluster = Cluster(size=5, seed=1)
    names: Names = {"cluster": cluster, "lab": Lab(cluster), "display": display}
    yield names
    names["lab"].close()
    dock_pane.close()


# ---- what the text says of each cell


def stores(view: ClusterView) -> list[dict[str, str]]:
    """What each running server stores."""
    return [dict(server.encoded_store) for server in view.servers.values() if server.alive]


def a_leader_appears(cluster: Cluster, _: Names) -> None:
    cluster.run_until(lambda cluster: cluster.leader, limit_ms=100)


def three_servers_store_the_command_before_the_answer(cluster: Cluster, _: Names) -> None:
    assert cluster.leader
    assert stores(cluster.view) == [{"city": "Paris"}] * 5
    cluster.submit("SET city Rome")
    run_until_view(cluster, lambda view: {"city": "Rome"} in stores(view), limit_ms=100)
    assert [
        name
        for name, server in cluster.view.servers.items()
        if server.encoded_store["city"] == "Rome"
    ] == [cluster.leader]
    leader = cluster.view.servers[cluster.leader]
    assert (
        sum(
            server.log.last_index >= leader.commit_index for server in cluster.view.servers.values()
        )
        >= 3
    )


def the_shortest_timer_wins_and_nothing_is_lost(cluster: Cluster, _: Names) -> None:
    timers = {
        server.timer_ms[1]: name
        for name, server in cluster.view.servers.items()
        if server.alive and server.timer_ms
    }
    assert timers[min(timers)] == "S1"
    cluster.run_for(400)
    assert (cluster.leader, cluster.view.servers["S1"].current_term) == ("S1", 2)
    assert stores(cluster.view) == [{"city": "Paris"}] * 4
    assert not cluster.view.servers["S2"].alive


def only_the_majority_commits(cluster: Cluster, _: Names) -> None:
    assert {server.id for server in cluster.view.leaders} == {"S2", "S5"}
    assert cluster.config.client_limit_ms == 10_000
    cluster.run_for(200)
    old, new = ({"city": "Paris", "color": color} for color in ("red", "green"))
    uncommitted = cluster.view.servers["S2"].log.last_index
    assert cluster.view.servers["S1"].log[uncommitted].command == Set("city", "Berlin")
    for wait_ms, city in ((0, "Berlin"), (3_000, "Berlin"), (10_000, "Paris")):
        run = cluster.fork()
        run.run_for(wait_ms)
        assert stores(run.view) == [old] * 2 + [new] * 3
        run.heal()
        run.run_for(1_000)
        assert run.view.servers["S2"].log.term_at(uncommitted) == 2
        assert stores(run.view) == [new | {"city": city}] * 5
        assert not run.violations


def another_server_wins_in_the_fork(cluster: Cluster, names: Names) -> None:
    names["fork"].run_for(200)
    assert (cluster.leader, names["fork"].leader) == ("S2", "S4")


def two_servers_lead_one_term(cluster: Cluster, _: Names) -> None:
    run_until_view(cluster, lambda view: len(view.leaders) == 2, limit_ms=100)
    assert [(server.id, server.current_term) for server in cluster.view.leaders] == [
        ("S1", 1),
        ("S2", 1),
    ]
    assert {"Vote Once", "Election Safety"} <= {
        violation.property for violation in cluster.violations
    }


def the_crashed_server_falls_behind_and_catches_up(_: Cluster, names: Names) -> None:
    cluster = names["lab"].cluster
    names["button"].click()
    names["button"].click()
    cluster.run_for(500)
    cart = {"cart": "tea+milk+milk"}
    assert stores(cluster.view) == [cart] * 4
    cluster.restart("S4")
    run_until_view(cluster, lambda view: stores(view) == [cart] * 5, limit_ms=500)


def clients_wait_longer_than_the_election_takes(cluster: Cluster, names: Names) -> None:
    operations = names["operations"]
    assert cluster.config.client_retry_ms == 300
    assert 400 < operations["latency_ms"].max() < 500
    assert set(operations.query("submitted_at_ms < 3_900")["outcome"]) == {"ok"}
    slowest = operations.loc[operations["latency_ms"].idxmax(), "client"]
    requests = cluster.recording.messages.query(f"source == '{slowest}' and sent_at_ms > 2_000")
    assert list(requests["target"]).count("S2") == 1
    election = cluster.recording.elections.iloc[-1]
    assert 2_150 < election["from_ms"] + election["duration_ms"] < 2_250


CLAIMS: list[Callable[[Cluster, Names], None]] = [
    a_leader_appears,
    three_servers_store_the_command_before_the_answer,
    the_shortest_timer_wins_and_nothing_is_lost,
    only_the_majority_commits,
    another_server_wins_in_the_fork,
    two_servers_lead_one_term,
    the_crashed_server_falls_behind_and_catches_up,
    clients_wait_longer_than_the_election_takes,
]

# ---- what a person may have done before


def crash_all(cluster: Cluster, _: Lab) -> None:
    for name in cluster.server_ids:
        cluster.crash(name)


def split_and_remove(cluster: Cluster, _: Lab) -> None:
    cluster.heal()
    cluster.run_for(500)
    cluster.remove_server("S2")
    cluster.partition(*({name} for name in cluster.server_ids))


def look_at_the_past(_: Cluster, lab: Lab) -> None:
    handle_command(lab._player, {"type": "GoToTime", "at_ms": 10.0})


def fork_and_undo(cluster: Cluster, lab: Lab) -> None:
    lab.compare(cluster.fork(cluster.now_ms / 2))
    lab.cluster.crash("S1")
    lab.undo()


def close_the_lab(_: Cluster, lab: Lab) -> None:
    lab.close()


def test_the_cells_show_what_the_text_says_after_any_clicks(names: Names):
    """No cell uses a variable of another, so each kind of click need not precede each cell."""
    kinds = cycle([crash_all, split_and_remove, look_at_the_past, fork_and_undo, close_the_lab])
    cells = list(zip(CODE, CLAIMS, strict=True))
    for code, holds in reversed(cells):
        clicks = next(kinds)
        with suppress(RaftLabError):  # the lab refuses what is impossible now
            clicks(names["cluster"], names["lab"])
        exec(code, names)
        names["lab"].pause()
        holds(names["cluster"], names)


def test_no_cell_needs_another(capsys):
    for code in CODE:
        exec(code, {"__name__": "__main__", "display": display})


def test_the_button_acts_on_the_open_lab_after_run_all(names: Names):
    for code in CODE[-2:]:
        exec(code, names)
        names["lab"].pause()
    the_crashed_server_falls_behind_and_catches_up(names["cluster"], names)


# ---- what the lab shows where it stops


def test_the_steps_show_the_entry_the_commit_and_a_follower_that_learns_of_it():
    reader = Reader(TOUR, "`SET city Rome`")
    assert reader.follow() == [
        Mentions("S2 appends … SET city Rome … entry 4"),
        Mentions("S2 has stored entry 4, and sends it … needs 2 more confirmations"),
        Mentions("has stored entry 4, and tells S2"),
        Mentions("confirmation of entry 4 reaches S2 … needs 1 more confirmation"),
        Mentions("3 of 5 … confirmed entry 4 … S2 commits"),
        Mentions("C1 is told"),
        Mentions("learns from S2 … entry 4 is committed"),
    ]
    assert set(reader.logs.values()) == {"1 1 1 1"}
    assert reader.values("city")[1] == "Rome"


def test_the_restarted_leader_keeps_its_log_and_learns_the_commit_index_again():
    reader = Reader(TOUR, "*Restart S2*")
    assert reader.sentence == Mentions("S2 … crashes … synced")
    assert reader.follow() == [Mentions("S1 leads term 2")]
    assert (reader.logs["S2"], reader.view.servers["S2"].commit_index) == ("1 1 1", 0)
    reader.play_until(lambda: reader.values("city") == ["Paris"] * 5)


@pytest.mark.parametrize("reading_ms", [40, 300, 700, 2_000])
def test_after_heal_the_steps_show_that_the_old_leader_deletes_berlin(reading_ms: int):
    reader = Reader(TOUR, "When `C2` has its *ok*")
    reader.follow("*ok*")
    for _ in range(reading_ms // 20):
        reader.play_for(20)
    assert reader.values("color")[:2] == ["red", "red"]
    assert reader.values("city") == ["Paris"] * 5
    sentences = reader.follow()
    assert Mentions("S2 … term 2") in sentences
    assert sentences[-1] == Mentions("S2 deletes … 6 … S5")
    reader.play_until(lambda: reader.values("city") == ["Berlin"] * 5)


def test_the_fork_is_won_by_the_server_whose_timer_runs_out_next():
    assert Reader(TOUR, "note its name").follow("its name") == [Mentions("S4 leads term 1")]


@pytest.mark.parametrize("after_ms", [1, 20, 50])
def test_without_the_forks_winner_another_server_wins_the_second_election(after_ms: int):
    student = Student(CODE[4])
    student.play_for(after_ms)
    student.click("Crash", server="S4")
    student.play_until(lambda: student.leaders)
    assert student.leaders == {"S5": 2}
    assert student.sentence == Mentions("S5 leads term 2")


@on_any_machine
def test_the_lab_stops_at_double_votes_and_then_with_two_leaders(slice_ms: float):
    reader = Reader(TOUR, "*Vote Once*", slice_ms)
    first, *_, last = reader.follow()
    assert first == Mentions("Vote Once … S1 … S2 … term 1")
    assert last == Mentions("Election Safety … term 1")
    assert reader.leaders == {"S1": 1, "S2": 1}


def test_the_installed_tour_does_not_mention_the_website():
    assert "website" not in (LABS / TOUR).read_text(encoding="utf-8")
