"""Other Rafts in the lab: what a node does not report is unknown, and nothing is invented."""

import re
from contextlib import suppress
from functools import cache
from xml.etree.ElementTree import fromstring

import pytest
from helpers.mentions import Mentions
from helpers.opaque_raft import OpaqueRaft
from helpers.random_runs import random_runs
from helpers.samples import sample
from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore import Cluster
from raftcore.checks.liveness.overdue import overdue
from raftcore.checks.state_invariants import STATE_INVARIANTS
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import RuleError
from raftcore.explain import why_no_leader, why_not_committed, why_pending, why_refused
from raftcore.fuzz import hunt
from raftcore.narration import narrate
from raftcore.nodes import Role
from raftcore.recording import Recording
from raftcore.recording.table_schemas import TABLES
from raftcore.texts.events import event_text
from raftcore.texts.messages import message_text
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.messages import AppendEntriesReply, Opaque, RequestVoteReply
from widgets import Lab, to_html
from widgets.page.html_export import invariants_text, page_html, run_facts
from widgets.play.commands import AskAboutEvent
from widgets.play.frame import Frame
from widgets.play.questions import resolve
from widgets.play.run_adapter import adapt_run
from widgets.play.run_checker import RunChecker
from widgets.text.cluster_status import cluster_status
from widgets.views.checks.checks_panel import ChecksPanel
from widgets.views.commands.command_bar import CommandBar
from widgets.views.drawer.drawer import checks_note
from widgets.views.event_feed.event_feed import LONGEST_LINE, EventFeed
from widgets.views.lab_svg import lab_svg
from widgets.views.log.log_grid import log_state
from widgets.views.messages.messages_panel import MessagesPanel
from widgets.views.ring.ring import flight, ring_state
from widgets.views.sessions.sessions import Sessions
from widgets.views.settings.settings_panel import SettingsPanel
from widgets.views.stores.kv_table import KvTable


class Silent(PlainRaft):
    """Reports no nextIndex and matchIndex, and has only a timer "tick"."""

    def on_start(self, saved):
        self.due_ms = {}
        super().on_start(saved)
        super().set_timer("tick", 25)

    def set_timer(self, name, after_ms):
        self.due_ms[name] = self.now_ms + after_ms

    def stop_timer(self, name):
        self.due_ms.pop(name, None)

    def on_timer(self, name):
        super().set_timer("tick", 25)
        for due in [it for it, at_ms in self.due_ms.items() if at_ms <= self.now_ms or it == name]:
            del self.due_ms[due]
            super().on_timer(due)

    def report(self):
        return replace(super().report(), next_index=None, match_index=None)


class Talkative(PlainRaft):
    def start_leading(self):
        print("<b>I lead</b>\x1b", "x" * 500)
        super().start_leading()


class CommitsBeyondLog(PlainRaft):
    def report(self):
        return replace(super().report(), commit_index=self.commit_index + 3)


class LowersCommit(PlainRaft):
    def report(self):
        return replace(super().report(), commit_index=self.commit_index * (self.now_ms % 200 < 100))


class TermGoesBack(PlainRaft):
    def report(self):
        is_wrong = self.role is Role.FOLLOWER and self.now_ms % 200 > 100
        return replace(super().report(), current_term=0 if is_wrong else self.current_term)


class ForgetsVote(PlainRaft):
    def follow(self, leader):
        self.voted_for = None
        super().follow(leader)


class Resigns(PlainRaft):
    def on_command(self, command):
        self.stop_timer("heartbeat")
        self.follow(None)


class SkipsTheElection(PlainRaft):
    def on_timer(self, name):
        super().on_timer(name)
        if self.role is Role.CANDIDATE:
            self.start_leading()


class HasTypo(PlainRaft):
    def on_command(self, command):
        raise ValueError("<typo>")


class NoTimers(PlainRaft):
    def set_timer(self, name, after_ms):
        pass


@cache
def eventful(node, mixed=False) -> Cluster:
    """S1 leads, is cut off with an entry and a read, and loses the entry."""
    cluster = Cluster(size=3, seed=1, node={"S1": node, "S2": node} if mixed else node)
    with suppress(RuleError):  # a faulty node may end its run, which can still be viewed
        cluster.time_out("S1")
        cluster.run_for(80)
        cluster.submit("SET x 1", client="C1", through="S1")
        cluster.run_for(200)
        cluster.partition(["S1"], ["S2", "S3"])
        cluster.submit("SET x 2", client="C1", through="S1")
        cluster.submit("GET x", client="C2", through="S1")
        cluster.run_for(600)
        cluster.heal()
        cluster.run_for(300)
    return cluster


def frame_of(run) -> Frame:
    position = len(run.trace)
    checked = RunChecker(run).report_at(position, paused=True, view=run.view)
    return Frame(
        view=run.view,
        trace=run.trace,
        events=tuple(run.trace),
        position=position,
        check_report=checked,
    )


def all_texts(cluster: Cluster) -> str:
    """What the lab can say at any moment. The views are drawn too."""
    trace = cluster.trace
    texts = {event_text(event, cluster.view) for event in trace}
    texts |= {why_refused(it) for it in trace if isinstance(it, ev.VoteDenied | ev.AppendRefused)}
    for at_ms in sorted({event.at_ms for event in trace}):
        view = trace.view_at(at_ms)
        texts |= {narrate(trace, trace.position_at(at_ms)).text, cluster_status(view).text}
        texts |= {why_no_leader(view), *(why_pending(view, it) for it in view.waiting)}
        texts |= {row["progress_tooltip"] for row in log_state(view, None)["servers"]}
        ring_state(view)
        for server in view.servers.values():
            if server.log.last_index:
                texts.add(why_not_committed(view, server.log.last_index, server.id))
    return "\n".join(sorted(texts))


# ---- texts


@pytest.mark.parametrize("node", [PlainRaft, Silent, Resigns])
def test_a_node_is_not_explained_by_the_built_in_raft(node):
    invented = (
        r".*(it knows that \d|confirmed entr|No majority has answered|no-op|lease"
        r"|heartbeat round|answer reads|nothing new|refused: unknown|: unknown"
        r"|\binf\b|is about to append).*"
    )
    assert re.findall(invented, all_texts(eventful(node))) == []


def test_the_confirmations_of_a_silent_node_are_the_replies_that_reached_it():
    cluster = Cluster(size=5, seed=1, node=Silent)
    cluster.client().set("x", 1)
    leader = cluster.run_until_converged()
    near, *far = cluster.followers
    for name in far:
        cluster.set_link(name, leader, delay_ms=90)
    cluster.submit("SET x 2", through=leader)
    cluster.run_for(80)
    text = why_not_committed(cluster.view, cluster.view.servers[leader].log.last_index)
    assert f"confirmation from {' and '.join(sorted([leader, near]))};" in text


def test_what_a_node_does_not_report_is_unknown():
    texts = all_texts(eventful(Silent))
    assert re.search(r"S1 .*not report.* matchIndex .* S2", texts)
    waiting = why_no_leader(Cluster(size=3, node=Silent).view)
    assert re.search(r"S1, S2 and S3 .*not report.* timer", waiting)
    assert re.search(r"S1 .*has not committed entry 3", texts)
    assert not re.search(
        "timer runs out|timers of [^:]* run out|No running server can become", texts
    )


def test_a_known_election_timeout_is_told():
    assert re.search(r"timer runs out.* candidate", all_texts(eventful(PlainRaft)))


def test_a_split_vote_without_timers_is_explained():
    cluster = Cluster(size=2, node=NoTimers)
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(100)
    assert why_no_leader(cluster.view) == Mentions("S1 and S2 … not report … election timer")
    assert re.search(r"refuses to vote for S1.*votedFor S2", all_texts(cluster))


@pytest.mark.parametrize(
    "reply", [RequestVoteReply(1, "S2", False), AppendEntriesReply(1, "S2", False, 0, 0)]
)
def test_a_refusal_without_a_reason_has_none(reply):
    sent = next(it for it in eventful(PlainRaft).trace if isinstance(it, ev.MessageSent))
    refusal = replace(sent, source="S2", message=reply)
    assert why_refused(refusal) == Mentions("S2 … not report why")


FAULTY_NODES = [
    (CommitsBeyondLog, "but its log ends at"),
    (LowersCommit, "lowers its commitIndex from 2 to 0"),
    (TermGoesBack, "goes back to term 0"),
    (ForgetsVote, "forgets that it has voted for S1"),
    (Resigns, "steps down, and does not report why"),
    (NoTimers, "S1 leads term 1"),
]


@pytest.mark.slow
@pytest.mark.parametrize(
    "mixed, node, told",
    [
        (mixed, node, told)
        for turn, (node, told) in enumerate(FAULTY_NODES)
        for mixed in sample([False, True], every=2, start=turn)
    ],
)
def test_a_faulty_node_is_shown_as_it_is(node, told, mixed, tmp_path):
    cluster = eventful(node, mixed)
    assert told in all_texts(cluster)
    for view in (Sessions, KvTable, ChecksPanel):
        view().view_state(frame_of(cluster))
    with Lab(cluster, playing=False) as lab:
        for at_ms in range(0, int(cluster.now_ms), 450):
            lab.show(cluster, at_ms, playing=False)
            lab.picture()
    to_html(cluster, tmp_path / "run.html")
    for name in TABLES:
        getattr(cluster.recording, name)


def test_the_read_modes_say_that_a_node_reads_through_its_log():
    examples = CommandBar().view_state(frame_of(eventful(PlainRaft)))["examples"]
    usual = next(one for one in examples if one["text"].startswith("GET"))
    assert usual["about"] == Mentions("another Raft … read … log")


def test_a_leader_that_never_was_a_candidate_is_not_said_to_have_votes():
    cluster = Cluster(size=3, node=SkipsTheElection)
    cluster.time_out("S1")
    cluster.run_for(5)
    transition, election = cluster.violations[:2]
    assert transition.sentence == Mentions("S1 … follower … leader … term 1")
    assert election.sentence == Mentions("S1 … leader … term 1 … without … vote")


def test_the_lab_and_the_page_show_the_error_that_has_ended_a_run():
    cluster = eventful(HasTypo)
    with Lab(cluster, playing=False) as lab:
        assert "HasTypo raised ValueError: <typo>" in lab.notice
    assert re.search("An error .*ValueError: &lt;typo&gt;", page_html(cluster))
    assert "An error ends the run" not in page_html(Cluster(size=3, node=HasTypo))


def test_the_timeouts_of_a_cluster_with_a_node_are_shown_as_fixed():
    assert SettingsPanel().view_state(frame_of(eventful(PlainRaft)))["timing"]["has_fixed_timeouts"]
    assert not SettingsPanel().view_state(frame_of(Cluster(size=3)))["timing"]["has_fixed_timeouts"]


# ---- checks


def skipped(cluster: Cluster) -> list[str]:
    rows = ChecksPanel().view_state(frame_of(cluster))["invariants"]
    return [row["name"] for row in rows if row["state"] == "skipped"]


def test_a_check_without_its_input_is_not_checked():
    assert skipped(Cluster(size=3)) == []
    assert skipped(eventful(PlainRaft)) == ["Monotonic Match", "Private state"]
    assert "not checked: Monotonic Match" in invariants_text(
        frame_of(eventful(Silent)).check_report
    )


def test_a_hunt_names_what_was_not_checked():
    said: list[str] = []
    assert hunt(node=Silent, seeds=1, cores=1, on_progress=said.append) is None
    assert f"\nnot checked: Monotonic Match, {STATE_INVARIANTS[0].name}" in said[-1]
    assert random_runs(range(1), node=PlainRaft).not_checked[1:] == tuple(
        it.name for it in STATE_INVARIANTS
    )


def test_old_entries_that_wait_for_a_command_are_not_overdue():
    cluster = Cluster(size=3, node=PlainRaft, logs=dict.fromkeys(("S1", "S2", "S3"), "1"), term=1)
    cluster.run_for(11_000)
    cluster.submit("SET x 1", through=cluster.view.leader)
    run_until_view(cluster, lambda view: view.latest_leader.log.last_index > 1)
    assert overdue(cluster.view, 0.0, cluster.config, cluster.trace.view_at) is None


# ---- printed lines, and who runs what


def test_printed_lines_are_in_the_event_list_and_in_a_table(tmp_path):
    cluster, feed = eventful(Talkative, mixed=True), EventFeed()
    frame = frame_of(cluster)
    feed.show(frame)
    state = feed.view_state(frame)
    line = [it["text"] for it in state["lines"] if it["kind"] == "printed"][-1]
    assert "printed" in state["kinds"]
    assert line.startswith("S1 prints: <b>I lead</b>  xxx")
    assert len(line) <= LONGEST_LINE

    cluster.recording.save(tmp_path / "run.parquet")
    first = Recording.load(tmp_path / "run.parquet").printed.iloc[0]
    assert (first["server"], first["text"]) == ("S1", f"<b>I lead</b>\x1b {'x' * 500}")


def test_the_lab_shows_which_raft_each_server_runs():
    cluster = eventful(Silent, mixed=True)
    assert [it["node"] for it in ring_state(cluster.view)["servers"]] == ["Silent", "Silent", ""]
    assert lab_svg(cluster.view).count(">Silent<") == 2
    assert re.search("S2 runs .*Silent", " ".join(run_facts(cluster)))


def test_servers_that_all_run_the_same_raft_are_not_labelled_with_it():
    assert "Silent" not in lab_svg(eventful(Silent).view)


# ---- the lab


def test_a_cluster_with_nodes_can_be_rewound_undone_and_copied_as_code():
    cluster = eventful(PlainRaft, mixed=True).fork()
    with Lab(cluster, playing=False) as lab:
        lab.show(cluster, 500, playing=False)
        lab.undo()
        assert lab.notice == ""
        cluster, undone = lab.runs
        assert lab.cluster is undone
        assert lab.cluster.view.servers["S1"].node == "PlainRaft"
    names: dict[str, object] = {"PlainRaft": PlainRaft}
    exec(adapt_run(cluster).as_code(500), names)
    assert names["cluster"].view.servers == cluster.trace.view_at(500).servers


def test_a_loaded_recording_plays_without_its_node(tmp_path):
    eventful(Silent).recording.save(tmp_path / "run.parquet")
    run = Recording.load(tmp_path / "run.parquet")
    with Lab(run, playing=False) as lab:
        lab.show(run, 500, playing=False)
        assert lab.notice == ""
    assert skipped(run) == skipped(eventful(Silent))
    to_html(run, tmp_path / "run.html")
    assert "node=…" in (tmp_path / "run.html").read_text(encoding="utf-8")


# ---- opaque nodes


@cache
def opaque_run() -> Cluster:
    cluster = Cluster(3, node=OpaqueRaft)
    leader = cluster.run_until_elected()
    cluster.isolate(next(name for name in cluster.server_ids if name != leader))
    cluster.submit("set x 1")
    cluster.run_for(600)
    cluster.take_snapshot(leader)
    cluster.heal()
    cluster.run_for(600)
    cluster.crash(leader)
    cluster.restart(leader)
    cluster.run_for(500)
    return cluster


def test_the_lab_says_nothing_that_an_opaque_node_has_not_reported():
    invented = r"\bfollow(?:s|ers?)?\b|a candidate|\bvotes?\b|append|its log|\bterm 0|commitIndex"
    assert re.findall(invented, all_texts(opaque_run())) == []
    view = opaque_run().view
    assert {server["role"] for server in ring_state(view)["servers"]} == {"leader", "non-leader"}
    assert log_state(view, None)["source"] == "applied"


def test_an_opaque_message_shows_its_label_and_its_fields_but_not_those_for_transport():
    message = Opaque("Append reply", {"Success": True, "_call": 77}, 3)
    assert message_text(message) == Mentions("Append reply … term 3 … Success true")
    assert "77" not in message_text(message)


def test_the_kind_and_the_result_of_an_opaque_reply_are_unknown_on_the_ring():
    sent = next(
        event
        for event in opaque_run().trace
        if isinstance(event, ev.MessageSent)
        and isinstance(event.message, Opaque)
        and event.message.is_reply
    )
    state = flight(sent)
    assert (state["kind"], state["reply"], state["ok"]) == (None, True, None)


def test_what_an_opaque_node_hides_is_not_checked_in_the_panel_and_the_page():
    cluster = opaque_run()
    rows = ChecksPanel().view_state(frame_of(cluster))["invariants"]
    verdicts = {row["name"]: row["state"] for row in rows}
    assert verdicts["Election Safety"] == "holds"
    assert verdicts["Log Matching"] == verdicts["Figures 2 and 13"] == "skipped"
    assert re.search("[Nn]ot checked.*Log Matching", page_html(cluster))
    holding = list(verdicts.values()).count("holds")
    assert checks_note(frame_of(cluster))[0] == f"✓ {holding}"
    assert f" {holding} hold" in invariants_text(frame_of(cluster).check_report)


def test_every_view_of_the_lab_shows_messages_of_an_opaque_node():
    cluster = Cluster(3, node=OpaqueRaft)
    run_until_view(cluster, lambda view: len(view.messages) > 1)
    rows = MessagesPanel().view_state(frame_of(cluster))["messages"]
    assert rows[0]["text"] == Mentions("RequestVote … term 1")
    assert "last_log_index 0" in rows[0]["details"]
    fromstring(lab_svg(opaque_run().view))


def first_commit(run: Cluster) -> tuple[int, ev.Committed]:
    """An event whose text depends on what is known, and its position."""
    position, event = next(it for it in enumerate(run.trace) if isinstance(it[1], ev.Committed))
    assert event_text(event, run.view) != event_text(event)
    return position, event


def test_a_question_claims_only_what_an_opaque_node_reports():
    run = opaque_run()
    position, event = first_commit(run)
    question, _ = resolve(AskAboutEvent(position), run, run.view)
    assert event_text(event, run.view) in question(run.view)
