"""The checks panel: verdicts, and violations with their evidence."""

import time

from helpers.mentions import Mentions
from helpers.waiting import wait_until

from raftcore import RECIPES, Cluster, Config, Rules
from raftcore.checks.causes import Diagnosis
from raftcore.checks.invariants import INVARIANTS
from raftcore.checks.known_failures import replayed_failures
from raftcore.checks.linearizability import Verdict
from raftcore.checks.linearizability.history_checker import BUDGET
from raftcore.checks.state_invariants import STATE_INVARIANTS
from raftcore.checks.violation import Violation
from raftcore.vocabulary.messages import RequestVoteReply
from widgets import Lab
from widgets.play import run_checker as checking_module
from widgets.play.frame import Frame
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.play.run_checker import CheckReport, RunChecker
from widgets.text.error_text import violation_text
from widgets.views.checks.checks_panel import ChecksPanel, linearizability_name
from widgets.views.drawer.drawer import checks_note
from widgets.views.log.log_grid import LogGrid
from widgets.views.ring.ring import Ring


def grant_always(me, request) -> RequestVoteReply:
    """A planted bug: a server votes for every candidate."""
    me.voted_for = None
    me.vote_for(request.candidate_id)
    return RequestVoteReply(me.current_term, me.id, vote_granted=True)


def about_to_vote_twice() -> Cluster:
    """S1 and S2 are candidates of one term, in a cluster with the planted bug."""
    cluster = Cluster(
        size=3,
        seed=3,
        config=Config(check_quorum=True),
        rules=Rules(answer_request_vote=grant_always),
    )
    cluster.run_for(140)
    for server in ("S1", "S2"):
        cluster.time_out(server)
    assert cluster.violations == ()
    return cluster


def two_votes() -> Cluster:
    cluster = about_to_vote_twice()
    cluster.run_for(40)
    assert cluster.violations
    return cluster


def rows_to_frame(cluster: Cluster) -> Frame:
    checked = RunChecker(cluster).report_at(len(cluster.trace), paused=True)
    return Frame(
        view=cluster.view,
        trace=cluster.trace,
        events=tuple(cluster.trace),
        position=len(cluster.trace),
        check_report=checked,
    )


def drawn(cluster: Cluster) -> dict:
    return ChecksPanel().view_state(rows_to_frame(cluster))


# ---- invariants


def test_state_invariants_are_listed_after_the_invariants():
    cluster = Cluster(3, checks="full")
    cluster.run_for(500)
    invariants = drawn(cluster)["invariants"]
    assert [invariant["name"] for invariant in invariants] == [
        one.name for one in (*INVARIANTS, *STATE_INVARIANTS)
    ]
    assert {invariant["state"] for invariant in invariants} == {"holds", "idle"}
    assert len(drawn(Cluster(3))["invariants"]) == len(INVARIANTS)


def test_every_invariant_has_a_name_a_description_and_a_verdict():
    invariants = drawn(Cluster(size=3))["invariants"]
    assert [invariant["name"] for invariant in invariants] == [
        invariant.name for invariant in INVARIANTS
    ]
    assert all(
        invariant["about"] == Mentions(f"{one.section} Not exercised … needs")
        for invariant, one in zip(invariants, INVARIANTS, strict=True)
    )
    assert {invariant["state"] for invariant in invariants} == {"idle"}, "nothing has happened yet"


def test_an_invariant_is_not_exercised_before_its_premise_occurs():
    cluster = Cluster(size=3, seed=1)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.run_for(200)
    elected = cluster.situations["leader elected"]

    def standing(run: Cluster, position: int) -> dict[str, str]:
        checked = RunChecker(run).report_at(position, paused=False)
        invariants = ChecksPanel().view_state(
            Frame(view=run.trace.view_after(position), check_report=checked)
        )["invariants"]
        return {invariant["name"]: invariant["state"] for invariant in invariants}

    now = len(cluster.trace)
    assert standing(cluster, elected)["Election Safety"] == "idle"
    assert standing(cluster, elected + 1)["Election Safety"] == "holds"
    assert standing(cluster, now)["Log Matching"] == "holds"
    idle = {"Leader Completeness", "Joint Quorum", "Client Integrity", "Configuration Follows Log"}
    assert {name for name, state in standing(cluster, now).items() if state == "idle"} >= idle
    assert standing(cluster.recording, now) == standing(cluster, now)
    joint = next(
        invariant
        for invariant in drawn(cluster)["invariants"]
        if invariant["name"] == "Joint Quorum"
    )
    assert joint["about"] == Mentions("§6 Not exercised … “joint decision” … two majorities")


def test_the_tab_counts_the_invariants_that_hold_and_were_exercised():
    cluster = Cluster(size=3, seed=3)
    cluster.client("C1").set("x", 1)
    states = [invariant["state"] for invariant in drawn(cluster)["invariants"]]
    assert set(states) == {"holds", "idle"}
    assert checks_note(rows_to_frame(cluster)) == (f"✓ {states.count('holds')}", False)


def test_a_lease_read_of_an_old_value_is_not_linearizable():
    cluster = RECIPES["Stale lease read"].cluster()
    cluster.run_for(50)
    assert drawn(cluster)["history"]["state"] == "broken"
    assert "✓" not in checks_note(rows_to_frame(cluster)).text


def test_a_read_in_the_mode_stale_gets_a_tick_if_it_was_up_to_date():
    cluster = Cluster(size=3, seed=3)
    cluster.client("C1").set("x", 1)
    assert cluster.submit("GET x STALE", through=cluster.leader).result() == 1
    assert drawn(cluster)["history"]["state"] == "holds"


def test_linearizability_is_not_exercised_without_reads():
    cluster = Cluster(size=3, seed=2)
    assert drawn(cluster)["history"]["state"] == "idle"
    cluster.client("C1").set("x", 1)
    assert (drawn(cluster)["history"]["name"], drawn(cluster)["history"]["state"]) == (
        "Linearizable (1 operation)",
        "idle",
    )
    cluster.client("C1").get("x")
    assert (drawn(cluster)["history"]["name"], drawn(cluster)["history"]["state"]) == (
        "Linearizable (2 operations)",
        "holds",
    )


def test_a_violation_is_shown_with_its_evidence():
    cluster = two_votes()
    picture = drawn(cluster)
    first = cluster.violations[0]
    assert {
        invariant["name"] for invariant in picture["invariants"] if invariant["state"] == "broken"
    } == {one.property for one in cluster.violations}
    shown = picture["broken"][0]
    assert (shown["property"], shown["sentence"]) == (first.property, first.sentence)
    assert [it["position"] for it in shown["events"]] == list(first.evidence)
    assert all(
        it["at_ms"] == cluster.trace[it["position"]].at_ms and it["text"] for it in shown["events"]
    )


def test_the_servers_of_a_violation_are_marked_in_ring_and_logs():
    cluster = two_votes()
    frame = rows_to_frame(cluster)
    assert set(cluster.violations[0].servers) <= set(Ring().view_state(frame)["violated"])
    assert Ring().view_state(frame)["violated"] == LogGrid().view_state(frame)["violated"]


def test_nothing_is_violated_before_the_violation():
    cluster = two_votes()
    checking, seen = RunChecker(cluster), cluster.violations[0].evidence[-1]
    assert checking.report_at(seen, paused=False).violations == ()
    assert len(checking.report_at(seen + 1, paused=False).violations) == 1


def picture_after(cluster: Cluster, position: int, still: bool = True) -> dict:
    checked = RunChecker(cluster).report_at(position, still)
    return ChecksPanel().view_state(
        Frame(view=cluster.trace.view_after(position), check_report=checked)
    )


def test_all_evidence_is_shown_at_the_first_event_of_a_violation():
    cluster = two_votes()
    first = cluster.violations[0]
    begins = first.evidence[0]
    assert begins < first.evidence[-1]
    looking_back = picture_after(cluster, begins + 1)
    shown = looking_back["broken"][0]
    assert (shown["sentence"], [it["position"] for it in shown["events"]]) == (
        first.sentence,
        list(first.evidence),
    )
    assert set(first.servers) <= RunChecker(cluster).report_at(begins + 1, paused=True).servers
    before = RunChecker(cluster).report_at(begins, paused=True)
    assert first not in [it.violation for it in before.visible_violations]


def test_an_invariant_that_is_violated_later_shows_when():
    cluster = two_votes()
    first = cluster.violations[0]

    def standing(position: int) -> tuple[str, float | None]:
        invariant = next(
            it
            for it in picture_after(cluster, position)["invariants"]
            if it["name"] == first.property
        )
        return invariant["state"], invariant.get("at_ms")

    assert standing(0) == standing(first.evidence[-1]) == ("ahead", first.at_ms)
    assert standing(first.evidence[-1] + 1) == ("broken", None)
    idle = [
        invariant["name"]
        for invariant in picture_after(cluster, 0)["invariants"]
        if invariant["state"] == "idle"
    ]
    assert set(idle) == {one.name for one in INVARIANTS} - {
        one.property for one in cluster.violations
    }


def test_a_recording_is_checked_too():
    cluster = two_votes()
    judged = RunChecker(cluster.recording).report_at(len(cluster.trace), paused=False)
    assert tuple(it.violation for it in judged.violations) == cluster.violations


def test_a_cluster_without_checks_shows_no_invariants():
    cluster = Cluster(size=3, checks=False)
    cluster.run_for(500)
    assert drawn(cluster)["invariants"] == []


# ---- the clients' history


def asked_by_clients() -> Cluster:
    cluster = Cluster(size=3, seed=2)
    cluster.client("C1").set("x", 1)
    cluster.client("C2").get("x")
    cluster.submit("SET x 2", client="C1")
    cluster.run_for(5)
    return cluster


def test_the_history_is_checked_at_a_pause_up_to_the_moment_shown():
    cluster = asked_by_clients()
    checking, end = RunChecker(cluster), len(cluster.trace)
    assert checking.report_at(end, paused=False).result is None
    assert (
        checking.report_at(end, paused=True).operation_count,
        checking.report_at(end, paused=True).result.verdict,
    ) == (
        3,
        Verdict.LINEARIZABLE,
    )
    read = int(checking.report_at(end, paused=True).result.longest_prefix[1].ended)
    earlier = RunChecker(cluster).report_at(read, paused=True)
    assert earlier.operation_count == 2
    assert len(earlier.result.longest_prefix) == 1, "the read had no answer yet"


def test_no_prefix_of_a_linearizable_history_is_checked_again():
    cluster = asked_by_clients()
    checking = RunChecker(cluster)
    whole = checking.report_at(len(cluster.trace), paused=True).result
    earlier = checking.report_at(int(whole.longest_prefix[1].ended), paused=True)
    assert earlier.operation_count == 2
    assert earlier.result is whole


def test_an_unchanged_history_is_checked_once():
    cluster = asked_by_clients()
    checking = RunChecker(cluster)
    first = checking.report_at(len(cluster.trace), paused=True).result
    cluster.run_for(1)
    assert checking.report_at(len(cluster.trace), paused=True).result is first


def applied_twice() -> Cluster:
    cluster = Cluster(size=3, seed=5, config=Config(client_sessions=False, client_retry_ms=100))
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.set_link(cluster.leader, "C1", up=False)
    cluster.submit("APPEND x a", client="C1")
    cluster.run_for(250)
    cluster.client("C2").get("x")
    return cluster


def test_a_history_that_is_not_linearizable_is_a_violation():
    cluster = applied_twice()
    picture = drawn(cluster)
    assert picture["history"]["state"] == "broken"
    shown = next(it for it in picture["broken"] if it["property"] == "Linearizable")
    assert "contradicts earlier answers" in shown["sentence"]
    assert shown["events"][-1]["text"].startswith("C2 GET x → aa")


def test_a_contradicting_answer_is_explained_at_its_call_too():
    cluster = applied_twice()
    checking = RunChecker(cluster)
    [contradiction] = [
        it
        for it in checking.report_at(len(cluster.trace), paused=True).violations
        if it.violation.property == "Linearizable"
    ]
    called = contradiction.violation.evidence[0] + 1
    checked = checking.report_at(called, paused=True)
    assert contradiction in checked.visible_violations
    history = ChecksPanel().view_state(Frame(view=cluster.view, check_report=checked))["history"]
    assert (history["state"], history["at_ms"]) == ("ahead", contradiction.violation.at_ms)
    assert contradiction not in checking.report_at(called, paused=False).first_violations, (
        "time that passes knows of invariants only"
    )


def test_a_check_that_exceeds_its_budget_is_undecided():
    cluster = asked_by_clients()
    result = RunChecker(cluster).report_at(len(cluster.trace), paused=True).result
    unknown = type(result)(Verdict.UNKNOWN, (), None, BUDGET)
    assert linearizability_name(3, unknown) == "Linearizable: unknown within 100,000 steps"
    assert linearizability_name(1, result) == "Linearizable (1 operation)"
    assert (
        ChecksPanel().view_state(Frame(view=cluster.view, check_report=CheckReport()))["history"][
            "state"
        ]
        == "waits"
    )


def test_too_many_operations_are_not_checked_at_a_pause(monkeypatch):
    monkeypatch.setattr(checking_module, "MAX_OPERATIONS", 2)
    picture = drawn(asked_by_clients())
    assert (picture["history"]["state"], picture["history"]["name"]) == (
        "unknown",
        Mentions("Linearizable … 3 operations … too many"),
    )


# ---- pauses


def test_a_violation_pauses_the_run_once_and_is_shown_in_the_status_line():
    cluster = about_to_vote_twice()
    with Lab(cluster) as lab:
        lab.speed = 2
        wait_until(lambda: not lab.playing)
        assert lab.notice == violation_text(cluster.violations[0])
        stopped_ms = cluster.now_ms
        assert stopped_ms < cluster.violations[0].at_ms + 25
        time.sleep(0.1)
        assert cluster.now_ms == stopped_ms

        player = Player.of(cluster)
        handle_command(
            player, {"type": "GoToEvent", "position": cluster.violations[0].evidence[-1]}
        )
        assert player.playhead.shown_ms == cluster.violations[0].at_ms
        handle_command(player, {"type": "GoToEnd"})
        lab.play()
        wait_until(lambda: cluster.now_ms > stopped_ms)


def test_a_run_with_an_old_violation_can_be_played():
    cluster = two_votes()
    known = len(cluster.violations)
    before_ms = cluster.now_ms
    with Lab(cluster) as lab:
        assert not lab.playing
        lab.speed = 1
        lab.play()
        wait_until(lambda: cluster.now_ms > before_ms or len(cluster.violations) > known)


def test_a_long_history_is_checked_at_the_pause_and_not_at_each_past_moment(monkeypatch):
    monkeypatch.setattr(checking_module, "MAX_PAST_OPERATIONS", 1)
    cluster = Cluster(size=3, seed=1)
    for number in range(2):
        cluster.client("C1").set("x", number)
    now, judge = len(cluster.trace), RunChecker(cluster).report_at
    assert judge(now, paused=True).result
    past = judge(now - 1, paused=True)
    assert (past.operation_count, past.result) == (2, None)


def test_the_checks_show_a_violation_of_liveness_from_when_a_hunt_found_it() -> None:
    cluster = Cluster(size=1)
    cluster.run_to(1_000)
    violation = Violation("Termination", 2_000, "worker waits", (), ())
    replayed_failures[cluster.trace] = Diagnosis(violation, None)
    assert not checks_note(rows_to_frame(cluster)).alarming

    cluster.run_to(2_000)
    frame = rows_to_frame(cluster)
    assert checks_note(frame).alarming
    finding = ChecksPanel().view_state(frame)["overdue"]
    assert finding is not None
    assert "Termination" in finding["title"]
