"""The logs: snapshots, configurations, sessions and the progress of followers."""

import re
from itertools import product

import pytest
from helpers.mentions import Mentions
from helpers.screen_runs import two_leaders
from helpers.view_builders import cluster_view, server
from msgspec.structs import replace

from raftcore import Cluster, Config, Rules
from raftcore._support.persistent_map import Map
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.violation import NamedEntry, Violation
from raftcore.staging import MANUAL_ELECTIONS, by_hand, elect, settle
from raftcore.texts.commands import cell_text, command_text
from raftcore.trace.view import ClusterView, ProgressView, ServerView, SnapshotView
from raftcore.vocabulary.basic_types import FollowerState, Role
from raftcore.vocabulary.commands import OpenSession, Set
from raftcore.vocabulary.events import EntriesAppended
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from widgets.page.log_history import LogHistory
from widgets.play.frame import Frame
from widgets.play.run_checker import CheckReport, RunChecker, ViolationReport
from widgets.views.log.log_grid import LogGrid, entry_state, evidence, log_state
from widgets.views.log.log_lines import log_lines
from widgets.views.log.log_svg import log_svg
from widgets.views.log.logs import extent


def compacted(one: ServerView, index: int, term: int = 1) -> ServerView:
    """The server after it took a snapshot of 12 kB that holds two keys and a session."""
    snapshot = SnapshotView(index, term, 12_345, Map({"x": "1", "y": "2"}), Map({3: "C1"}))
    return replace(
        one,
        log=one.log.compact(index, term),
        snapshots=(snapshot,),
        last_applied=index,
        commit_index=index,
    )


def drawn(view: ClusterView) -> dict:
    return LogGrid().view_state(Frame(view=view))


def terms(*numbers: int) -> tuple[Entry, ...]:
    return tuple(map(Entry, numbers))


def test_a_snapshot_is_a_block_with_its_index_term_and_size():
    view = cluster_view(
        compacted(server("S1", 4, Role.LEADER, terms(1, 1, 4)), 2),
        server("S2", 4, entries=terms(1, 1, 4)),
    )
    [first, second] = drawn(view)["servers"]

    block = first["snapshot"]
    assert (block["index"], block["term"]) == (2, 1)
    assert block["text"] == Mentions("S1 … 2 … term 1 … 12 kB … 2 keys … 1 session … §7")
    assert second["snapshot"] is None


def test_logs_that_begin_at_different_indexes_line_up_by_index():
    view = cluster_view(
        compacted(server("S1", entries=terms(1, 2, 3, 4)), 3, 3),
        server("S2", entries=terms(1, 2, 3, 4)),
    )
    picture = drawn(view)
    held = {
        row["id"]: {
            index: picture["entries"][number]["term"]
            for index, number in enumerate(picture["cells"][row["id"]], picture["first"])
            if number is not None
        }
        for row in picture["servers"]
    }
    assert picture["begin"] == 1
    assert held == {"S1": {4: 4}, "S2": {1: 1, 2: 2, 3: 3, 4: 4}}


def test_configurations_and_sessions_are_marked_and_explained():
    entries = (
        Entry(1),
        Entry(1, Configuration(("S1",), ("S1", "S2"))),
        Entry(1, OpenSession(), "C1", 0),
        Entry(1, Set("x", "1")),
    )
    picture = drawn(cluster_view(server("S1", entries=entries)))

    _, configuration, session, _ = picture["entries"]
    kinds = [entry["kind"] for entry in picture["entries"]]
    assert kinds == ["filler", "configuration", "session", "command"]
    assert "§6" in configuration["text"]
    assert "thesis 6.3" in session["text"]


def test_the_progress_of_each_follower_is_explained():
    progress = Map(
        {f"S{place}": ProgressView(5, 1, state) for place, state in enumerate(FollowerState, 2)}
    )
    leader = server("S1", 2, Role.LEADER, leader="S1", progress=progress)
    rows = drawn(cluster_view(leader, *(server(f"S{place}", 2) for place in (2, 3, 4))))["servers"]

    assert [row["progress_state"] for row in rows] == ["", "probe", "replicate", "snapshot"]
    assert [(row["match"], row["next"]) for row in rows] == [(None, None), (1, 5), (1, 5), (1, 5)]
    for row, source in zip(rows[1:], ["§5.3", "thesis 10.2.2", "§7"], strict=True):
        assert row["progress_tooltip"] == Mentions(f"S1 … {row['id']} … 1 … 5 … {source}")


def test_entries_that_show_a_violation_are_marked():
    cluster = PLANTED_BUGS["1"].reproduce()  # Figure 8: S1 commits what S5 then overwrites
    trace, checking = cluster.trace, RunChecker(cluster)

    def marked(position: int) -> dict:
        return LogGrid().view_state(
            Frame(
                view=trace.view_after(position),
                check_report=checking.report_at(position, paused=True),
            )
        )["evidence"]

    first = cluster.violations[0]
    assert (first.property, type(trace[first.evidence[0]])) == (
        "Commit Only Own Term",
        EntriesAppended,
    )
    everything = {
        "S1": {"2": ["Commit Only Own Term", "Leader Completeness", "State Machine Safety"]},
        "S5": {"2": ["Leader Completeness", "State Machine Safety"]},
    }
    assert marked(len(trace)) == everything
    assert marked(first.evidence[0] + 1) == {"S1": everything["S1"]}, "S5 has no entry 2 yet"
    assert marked(first.evidence[0]) == {}


def test_the_entry_that_a_leader_lacks_is_marked_and_not_the_last_one_committed_with_it():
    def vote(me, request):
        """Take every candidate's log to be up to date."""
        return Rules().answer_request_vote(me, replace(request, last_log_term=request.term))

    cluster = Cluster(3, 1, MANUAL_ELECTIONS, Rules(answer_request_vote=vote), logs={"S1": "1"})
    cluster.isolate("S3")
    elect(cluster, "S1")
    settle(cluster)
    cluster.heal()
    elect(cluster, "S3")
    checked = RunChecker(cluster).report_at(cluster.violations[0].evidence[-1] + 1, paused=True)
    assert cluster.violations[0].sentence == Mentions("index 1")
    marks = evidence(cluster.view, checked, [1, 2, 3])["S1"]
    assert [index for index in marks if "Leader Completeness" in marks[index]] == ["1"]


def test_marks_of_violations_are_limited_to_the_entries_shown_and_unique():
    view = cluster_view(server("S1", entries=terms(*[1] * 500)))
    named = tuple(NamedEntry("S1", index, 1) for index in (*range(1, 501), 101))
    violation = Violation("Log Matching", 3.0, "S1 and S3 differ", ("S1",), (0,), entries=named)
    checked = CheckReport(position=1, first_violations=(ViolationReport(violation, ()),))

    assert evidence(view, checked, [100, 101, 102]) == {
        "S1": {str(index): ["Log Matching"] for index in (100, 101, 102)}
    }


def test_a_run_with_many_snapshots_is_drawn_at_every_moment():
    cluster = Cluster(3, seed=5)
    cluster.run_for(1_000)
    for number in range(40):
        cluster.client("C1").set(f"k{number}", "v")
        if number % 7 == 6:
            cluster.take_snapshot(f"S{number % 3 + 1}")
        picture = drawn(cluster.view)
        for row in picture["servers"]:
            log = cluster.view.servers[row["id"]].log
            indexes = range(picture["first"], picture["last"] + 1)
            held = [bool(log.window(index, index)) for index in indexes]
            assert [cell is not None for cell in picture["cells"][row["id"]]] == held


def notes_of(notes: list, index: int, name: str) -> tuple[str, str]:
    for note in notes:
        if note["first"] <= index <= note["last"] and name in note["holders"]:
            return note["fate"], note["text"]
    return "", ""


@pytest.mark.parametrize("seed", range(3))
def test_the_lab_and_a_page_have_the_entries_and_notes_of_the_list_at_every_moment(seed: int):
    cluster = Cluster(seed=seed, config=Config(client_retry_ms=150))
    cluster.start_workload(rate=40)
    cluster.start_nemesis(every_ms=250)
    for name in cluster.server_ids:
        cluster.run_for(600)
        if cluster.view.servers[name].last_applied and name < "S4":
            cluster.take_snapshot(name)
    views = [cluster.trace.view_at(at_ms) for at_ms in range(0, 3_000, 20)]
    history = LogHistory()
    moments = [history.follow(view) for view in views]
    tables = history.tables()
    assert len({str(entry) for entry in tables["entries"]}) > 10
    for view, moment in zip(views, moments, strict=True):
        in_lab = log_state(view, None, 500)["notes"]
        in_page = [*moment["notes"], *tables["skipped"][: moment["skipped"]]]
        for line in log_lines(view, extent(view)):
            for notes, name in product((in_lab, in_page), line.holders):
                assert notes_of(notes, line.index, name) == (line.fate or "", line.note)
        for one, tip in zip(view.servers.values(), moment["tips"], strict=True):
            link = tip
            for entry in reversed(one.log):
                assert tables["entries"][tables["link_entries"][link]] == entry_state(entry)
                link -= tables["link_steps"][link]


def test_a_leader_that_cannot_commit_is_hollow():
    rows = drawn(two_leaders().view)["servers"]
    assert sorted(row["lacks_majority"] for row in rows if row["role"] == "leader") == [False, True]


def test_the_sentence_does_not_single_out_one_of_several_overwritten_entries():
    cluster = by_hand({"S1": "1 2 2", "S2": "1", "S3": "1"})
    cluster.crash("S1")
    elect(cluster, "S2")
    cluster.run_for(200)
    picture = drawn(cluster.view)
    assert picture["fate"] == "will be overwritten"
    assert picture["fate_wordings"][0] == Mentions("from 2 … S1")


FIGURE_8 = {"S1": "1 2", "S2": "1 2", "S3": "1", "S4": "1", "S5": "1 3"}


def test_a_crash_does_not_make_entries_look_committed():
    cluster = by_hand(FIGURE_8)
    dashed = log_svg(cluster.view).count("stroke-dasharray")
    cluster.crash("S1")
    assert drawn(cluster.view)["servers"][0]["commit"] == 0
    assert log_svg(cluster.view).count("stroke-dasharray") == dashed == 8


def test_a_crash_does_not_make_committed_entries_look_uncommitted_but_a_restart_does():
    cluster = Cluster(3, seed=1)
    cluster.client("C1").set("x", 1)
    cluster.run_for(200)
    cluster.crash("S1")
    assert (
        drawn(cluster.view)["servers"][0]["commit"],
        cluster.view.servers["S1"].commit_index,
    ) == (3, 0)
    assert "stroke-dasharray" not in log_svg(cluster.view)
    cluster.restart("S1")
    assert drawn(cluster.view)["servers"][0]["commit"] == 0


def test_every_configuration_lists_its_voters_and_learners_apart():
    def numbers(text: str) -> set[str]:
        return {f"S{digit}" for digit in re.findall(r"\d", text)}

    places = ["voters", "next_voters", "voters next_voters", "learners", "voters learners_next", ""]
    for chosen in product(places, repeat=3):
        members = {"S1": "voters", **dict(zip(["S3", "S5", "S7"], chosen, strict=True))}
        groups = [
            tuple(name for name in members if field in members[name].split())
            for field in Configuration.__struct_fields__
        ]
        configuration = Configuration(*groups)
        for label in (command_text(configuration), " ".join(cell_text(configuration))):
            voters, _, learners = label.partition("learner")
            assert numbers(voters) == set(configuration.all_voters)
            assert numbers(learners) == set(configuration.learners)


def test_the_logs_of_a_figure_show_terms_alone_except_for_commands_of_clients():
    cluster = by_hand(FIGURE_8)
    elect(cluster, "S1")
    cluster.submit("SET x4 4", through="S1")
    settle(cluster)
    picture = drawn(cluster.view)
    assert picture["is_figure"]
    assert re.findall(r">(x\d=|no-op)<", log_svg(cluster.view)) == ["x4="] * 5
    assert [it["cell"] for it in picture["entries"] if it["kind"] == "command"] == [("x4=", "4")]

    ordinary = Cluster(3)
    ordinary.client("C1").set("x1", 1)
    assert not drawn(ordinary.view)["is_figure"]
