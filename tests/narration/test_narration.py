"""The narration: what it tells of each kind of event, and that this is true."""

import re
from collections.abc import Iterable
from functools import cache
from random import Random
from typing import get_args

import pytest
from helpers.golden import Golden
from helpers.mentions import Mentions
from helpers.recorded_runs import every_run, run_of
from wording.judge import Findings

from raftcore import PRODUCTION, Cluster, Config, Rules
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import replication
from raftcore.narration import SENTENCES, Narration, beginning, narrate
from raftcore.staging import by_hand
from raftcore.texts.events import event_text
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Role

MOMENTS = 250
"""Moments of each random run: to compute the views around them takes most of the time."""

SILENT = (
    ev.Started,
    ev.Applied,
    ev.TimerSet,
    ev.QuorumHeard,
    ev.NodeStarted,
    ev.Printed,
    ev.ClientPrinted,
    ev.LogSaved,
    ev.RecognitionStarted,
    ev.RecognitionEnded,
    ev.UnsafeStep,
    ev.Departed,
    ev.Called,
    ev.InvariantChecked,
    ev.ProgramFailed,
)
"""Events that only accompany others."""

BY_ACTIONS = (
    ev.ConfigChanged,
    ev.LinkChanged,
    ev.MessageRescheduled,
    ev.DiskChanged,
    ev.DiskDamaged,
    ev.Wiped,
    ev.ClockRateChanged,
    ev.Paused,
    ev.Resumed,
    ev.Queued,
)
"""Events that are told with the action that causes them."""


def led_by_s1(size: int, config: Config | None = None) -> Cluster:
    cluster = Cluster(size=size, seed=1, config=config or PRODUCTION)
    cluster.run_for(150)
    cluster.time_out("S1")
    run_until_view(
        cluster,
        lambda view: (
            view.leader == "S1" and all(it.commit_index >= 1 for it in view.servers.values())
        ),
    )
    return cluster


def commands() -> Cluster:
    """S5 is cut off meanwhile, and catches up."""
    cluster = led_by_s1(5)
    cluster.isolate("S5")
    cluster.run_for(1)
    for text in ("SET x 1", "GET x", "CAS x 7 8"):
        cluster.submit(text, through="S1")
        cluster.run_for(150)
    cluster.heal()
    cluster.run_for(150)
    return cluster


def partition() -> Cluster:
    """S1 appends an entry in the minority, and loses it."""
    cluster = led_by_s1(5)
    cluster.partition(["S1", "S2"], ["S3", "S4", "S5"])
    cluster.run_for(1)
    cluster.submit("SET y 1", client="C2", through="S1")
    cluster.run_for(900)
    cluster.heal()
    cluster.run_for(300)
    return cluster


def faults() -> Cluster:
    cluster = led_by_s1(3)
    acts = (
        lambda: cluster.crash("S1"),
        lambda: cluster.restart("S1"),
        lambda: cluster.pause("S2"),
        lambda: cluster.resume("S2"),
        lambda: cluster.set_clock_rate("S2", 2),
        lambda: cluster.set_disk("S2", sync_ms=80),
        lambda: cluster.set_config(delay_ms=(5, 10)),
        lambda: cluster.set_timers({"S2": 100}),
        lambda: cluster.set_link("S1", "S2", loss=0.6),
        lambda: cluster.flip_bit("S3"),
        lambda: cluster.crash("S3", power_loss=False),
        lambda: cluster.restart("S3"),
        lambda: cluster.crash("S2"),
        lambda: cluster.wipe("S2"),
        lambda: cluster.restart("S2"),
    )
    for act in acts:
        act()
        cluster.run_for(1)
    cluster.run_for(600)
    return cluster


def membership() -> Cluster:
    cluster = led_by_s1(3)
    cluster.transfer_leadership("S2")
    cluster.run_for(150)
    cluster.add_server()
    cluster.run_for(500)
    cluster.take_snapshot("S2")
    cluster.run_for(10)
    cluster.change_membership(["S1", "S3", "S4"])
    cluster.run_for(500)
    return cluster


def lagging_server() -> Cluster:
    """S3 restarts, and needs a snapshot."""
    cluster = led_by_s1(3)
    cluster.crash("S3")
    cluster.submit("SET x 1")
    cluster.run_for(200)
    cluster.take_snapshot("S1")
    cluster.run_for(10)
    cluster.restart("S3")
    cluster.run_for(300)
    return cluster


def one_server() -> Cluster:
    cluster = Cluster(size=1, seed=1, config=PRODUCTION)
    cluster.run_for(400)
    cluster.submit("SET x 1")
    cluster.run_for(100)
    return cluster


def old_style_elections() -> Cluster:
    """Without pre-votes, a server that was cut off disturbs the others."""
    cluster = led_by_s1(3, Config(check_quorum=True))
    cluster.isolate("S3")
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(500)
    cluster.heal()
    cluster.run_for(500)
    return cluster


def outdated_leader() -> Cluster:
    """S1 appends an entry of term 1 that nobody else has, and asks for votes when the others are in
    term 3.
    """
    cluster = led_by_s1(3, Config(check_quorum=True))
    cluster.isolate("S1")
    cluster.submit("SET x 1", through="S1")
    for server in ("S2", "S3"):
        cluster.time_out(server)
        cluster.run_for(100)
    run_until_view(cluster, lambda view: view.servers["S1"].role is Role.FOLLOWER)
    cluster.heal()
    for _ in range(3):
        cluster.time_out("S1")
        cluster.run_for(2)
    cluster.run_for(600)
    return cluster


def figure_8() -> Cluster:
    """S1 leads term 4, and copies its entry of term 2 before its no-op."""
    cluster = by_hand({"S1": "1 2", "S2": "1", "S3": "1 3"}, entries_per_message=1)
    cluster.crash("S3")
    cluster.time_out("S1")
    cluster.run_for(300)
    return cluster


@cache
def story(scenario: object) -> dict[float, str]:
    """What is told at each moment of a scenario."""
    trace = scenario().trace  # type: ignore[operator]
    told = {
        at_ms: narrate(trace, trace.position_at(at_ms)).text
        for at_ms in dict.fromkeys(event.at_ms for event in trace)
    }
    assert_true(trace, told)
    return told


def assert_true(trace: Trace, times: Iterable[float]) -> None:
    findings = Findings()
    findings.add_narration(trace, map(trace.position_at, times), "this run")
    assert not findings.false, findings.report()


EXAMPLES = (
    commands,
    partition,
    faults,
    membership,
    lagging_server,
    one_server,
    old_style_elections,
    figure_8,
    outdated_leader,
)


@pytest.mark.parametrize("scenario", EXAMPLES)
def test_narration(scenario: object, golden: Golden) -> None:
    golden("\n".join(dict.fromkeys(story(scenario).values())))


def test_each_kind_of_event_is_told_or_silent():
    told = {kind for kind, _ in SENTENCES}
    assert told.isdisjoint(SILENT + BY_ACTIONS)
    assert told.union(SILENT, BY_ACTIONS) == set(get_args(ev.AnyEvent))


def test_a_run_begins_with_an_explanation():
    cluster = Cluster(size=3, seed=1, config=PRODUCTION)
    assert narrate(cluster.trace, len(cluster.trace)) == beginning(cluster.view)
    assert narrate(cluster.trace, 0) == beginning(cluster.view)


def test_a_long_silence_is_not_told_as_the_beginning():
    cluster = Cluster(size=1, seed=1, config=PRODUCTION)
    cluster.run_for(30_000)
    assert narrate(cluster.trace, len(cluster.trace)) != beginning(cluster.view)


def test_an_action_is_told_although_something_else_happened_at_the_same_time():
    cluster = Cluster(size=3, seed=1, config=PRODUCTION)
    run_until_view(cluster, lambda view: view.leaders)
    cluster.isolate("S1")
    assert narrate(cluster.trace, len(cluster.trace)).text == Mentions(
        "S1 is cut off … majority … §5.2"
    )


@pytest.mark.slow
@every_run
def test_what_is_told_of_random_runs_is_true(seed: int) -> None:
    trace = run_of(seed).trace
    times = sorted({event.at_ms for event in trace if not isinstance(event, SILENT)})
    assert_true(trace, Random(seed).sample(times, min(MOMENTS, len(times))))


@pytest.mark.slow
def test_what_is_told_of_a_follower_that_waits_for_a_snapshot_is_true() -> None:
    """A late reply can change such a follower's progress, although nothing is sent."""
    moments = 0
    for seed in range(6):
        trace = run_of(seed).trace
        changes = [event for event in trace if isinstance(event, ev.ProgressChanged)]
        times = {change.at_ms for change in changes if change.state == "snapshot"}
        assert_true(trace, sorted(times))
        moments += len(times)
    assert moments >= 5


def latest(cluster: Cluster) -> Narration:
    return narrate(cluster.trace, len(cluster.trace))


def test_no_fault_is_hidden_by_a_later_action_at_the_same_time():
    cluster = led_by_s1(5)
    cluster.pause("S3")
    cluster.crash("S4", "S5")
    cluster.submit("SET x 1", through="S1")
    text = latest(cluster).text
    assert text.startswith("C1 ")
    assert text == Mentions("Just before: S4 crashed, S5 crashed, and 1 more action")


ACTIONS_AND_WORDS = [
    (lambda cluster: cluster.crash("S5"), "S5 crashes"),
    (lambda cluster: cluster.pause("S4"), "S4 is paused"),
    (lambda cluster: cluster.submit("SET x 1", through="S1"), "C1"),
    (lambda cluster: cluster.cut("S1", "S2"), "between S1 and S2 is cut"),
    (lambda cluster: cluster.set_link("S2", "S3", delay_ms=(120, 120)), "120 ms"),
    (lambda cluster: cluster.set_link("S3", "S4", loss=0.3), "30 % lost"),
    (lambda cluster: cluster.set_config(heartbeat_ms=40), "every 40 ms"),
]


@pytest.mark.parametrize("seed", range(10))
def test_the_latest_of_several_actions_comes_first(seed: int):
    cluster = led_by_s1(5)
    for act, words in Random(seed).sample(ACTIONS_AND_WORDS, 4):
        act(cluster)
        assert words in latest(cluster).text.partition(". ")[0]


@pytest.mark.parametrize("targets", [["S2"], ["S2", "S3", "S4"]])
def test_a_changed_delay_is_told_as_a_delay(targets: list[str]):
    cluster = led_by_s1(5)
    cluster.set_link("S1", "S2", delay_ms=120)
    for target in targets:
        cluster.set_link("S1", target, delay_ms=(120, 130))
    assert "120–130 ms" in latest(cluster).text


@pytest.mark.parametrize("loses_writes", [False, True])
def test_crashes_share_a_sentence_if_their_disks_keep_the_same(loses_writes: bool):
    cluster = led_by_s1(5)
    cluster.set_disk("S3", loses_writes=loses_writes)
    cluster.run_for(1)
    cluster.crash("S3", "S4", "S5")
    narration = latest(cluster)
    assert sorted(re.findall(r"S\d", narration.text)) == ["S3", "S4", "S5"]
    assert narration.servers == (("S5",) if loses_writes else ("S3", "S4", "S5"))


@pytest.mark.parametrize("first, second", [("crash", "restart"), ("pause", "resume")])
def test_an_action_that_the_next_one_ends_is_told_as_earlier(first: str, second: str):
    cluster = led_by_s1(3)
    getattr(cluster, first)("S1")
    getattr(cluster, second)("S1")
    text = latest(cluster).text
    assert text == Mentions("before: S1")
    assert "same time" not in text


def test_timeouts_that_end_together_are_told_together():
    for pre_vote, then in (
        (True, "both ask … term 1"),
        (False, "candidates … term 1 … split"),
    ):
        cluster = Cluster(
            size=3, seed=1, config=Config(pre_vote=pre_vote, check_quorum=True, leader_guard=True)
        )
        cluster.set_timers({"S1": 100, "S3": 100})
        cluster.run_for(100)
        assert latest(cluster).text == Mentions(f"timers of S1 and S3 … {then}")
        assert latest(cluster).servers == ("S1", "S3")


def test_messages_wait_at_a_paused_server():
    cluster = led_by_s1(3)
    cluster.pause("S2")
    cluster.run_until(
        lambda _: any(
            isinstance(it, ev.MessageDelivered) and it.target == "S2" for it in cluster.trace[-3:]
        )
    )
    assert "waits at S2, which is paused" in latest(cluster).text


def test_a_transfer_that_waited_for_the_disk_is_no_timeout():
    cluster = led_by_s1(3)
    cluster.set_disk("S2", sync_ms=60)
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(40)
    cluster.transfer_leadership("S2")
    run_until_view(cluster, lambda view: view.servers["S2"].role is Role.CANDIDATE)
    assert latest(cluster).text == Mentions("S1's TimeoutNow … S2 … candidate … term 2")


def test_a_restart_names_the_entries_that_the_disk_has_lost():
    cluster = led_by_s1(3)
    cluster.set_disk("S3", loses_writes=True)
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(200)
    cluster.crash("S3")
    assert latest(cluster).text == Mentions("disk may lose … synced")
    cluster.restart("S3")
    assert latest(cluster).text == Mentions("entries 2–3 … synced … lost")


def test_messages_that_wait_for_a_person_are_mentioned():
    cluster = by_hand({"S1": "", "S2": "", "S3": ""}, senders=["S1"])
    assert latest(cluster).text == Mentions("from S1 … wait … deliver")


def test_links_that_change_together_are_counted():
    cluster = led_by_s1(5)
    for name in ("S3", "S4", "S5"):
        cluster.set_link("S1", name, up=False)
    assert latest(cluster).text == Mentions("links from S1 to S3, S4 and S5 are cut")
    cluster.run_for(1)
    for source, target in (("S1", "S2"), ("S2", "S1")):
        cluster.set_link(source, target, up=False)
    assert latest(cluster).text == Mentions("S1 and S2 … cut … both directions")
    cluster.run_for(1)
    for source, target in (("S1", "S2"), ("S2", "S1")):
        cluster.set_link(source, target, up=True)
    assert latest(cluster).text == Mentions("S1 and S2 … works again … both directions")


def rewritten_logs() -> Cluster:
    """Followers replace the end of their logs with nothing, even where there is nothing."""

    def discard_first(me, request):
        me.log.replace_from(min(request.prev_log_index, me.log.last_index) + 1, ())
        return replication.answer_append_entries(me, request)

    cluster = led_by_s1(3)
    cluster.swap_rules(Rules(answer_append_entries=discard_first))
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(300)
    assert any(type(event) is ev.EntriesAppended and not event.entries for event in cluster.trace)
    return cluster


def shrunk_to_one_voter() -> Cluster:
    cluster = led_by_s1(2)
    cluster.remove_server("S2")
    cluster.run_for(200)
    return cluster


@pytest.mark.parametrize("scenario", [rewritten_logs, shrunk_to_one_voter, figure_8, one_server])
def test_sentences_fit_none_one_and_many(scenario):
    trace = scenario().trace
    for position, event in enumerate(trace, 1):
        for text in (narrate(trace, position).text, event_text(event)):
            ranges = re.findall(r"entries (\d+)–(\d+)", text)
            assert all(int(first) < int(last) for first, last in ranges), text
            assert not re.search(r"\W's |entry 0|\b1 entries|are (now )?S\d[.;]", text), text


@pytest.mark.parametrize("has_session", [True, False])
def test_a_client_that_gives_up_is_in_doubt_only_if_it_sent_its_command(has_session: bool):
    cluster = led_by_s1(3, Config())
    if has_session:
        cluster.client().set("y", 1)
    cluster.crash("S2", "S3")
    operation = cluster.submit("SET x 1")
    cluster.run_until(lambda: operation.attempts is not None)
    text = narrate(cluster.trace, len(cluster.trace)).text
    assert "gives up" in text
    assert ("whether" in text) == has_session
    assert ("never sent" in text) == (not has_session)


@pytest.mark.parametrize("fault", ["isolate", "crash"])
def test_a_server_that_syncs_only_a_new_term_is_not_said_to_store_entries(fault: str):
    cluster = led_by_s1(3, Config())
    getattr(cluster, fault)("S1")
    cluster.run_for(900)
    cluster.heal()
    if fault == "crash":
        cluster.restart("S1")
    start = len(cluster.trace)
    cluster.run_for(300)
    trace = cluster.trace
    syncs = [event for event in trace[start:] if isinstance(event, ev.Synced)]
    sync = next(event for event in syncs if event.server == "S1" and event.current_term > 1)
    assert sync.last_index == 1
    narration = narrate(trace, trace.position_at(sync.at_ms))
    assert narration.text == Mentions(f"S1 … term {sync.current_term}")
    assert "entry" not in narration.text
    assert not narration.entry


def test_a_server_that_syncs_a_snapshot_is_said_to_store_it():
    assert Mentions("S3 … stored … snapshot") in story(lagging_server).values()


@pytest.mark.parametrize("has_session", [False, True])
def test_a_request_for_a_session_is_not_told_as_the_write(has_session: bool):
    cluster = led_by_s1(3)
    if has_session:
        cluster.client().set("y", 1)
        cluster.run_for(1)
    cluster.submit("SET x 1", through="S1")
    _, request = latest(cluster).text.split("S1")
    assert ("SET x 1" in request) == has_session
    assert ("session" in request) == (not has_session)
