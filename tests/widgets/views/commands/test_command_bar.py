"""The command bar: the partitions on offer, who sends a command to whom, and the requests."""

import re
from contextlib import closing

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster, Config
from raftcore.cluster.control.scripting import run_until_view
from raftcore.staging import cluster_with_leader
from raftcore.statemachine.command_text import parse_command
from raftcore.vocabulary.commands import Get, ReadMode, Set
from raftcore.vocabulary.events import MessageSent
from widgets.example_stories import raft_in_five_minutes
from widgets.play.commands import SubmitText
from widgets.play.frame import Frame, LabState
from widgets.play.player import Player
from widgets.play.run_adapter import ClusterAdapter
from widgets.views.commands.command_bar import CommandBar
from widgets.views.commands.state import CommandBarState
from widgets.views.ring.clients import client_states


def state_of(cluster: Cluster) -> CommandBarState:
    return CommandBar().view_state(Frame(view=cluster.view, lab=LabState(playing=True)))


def line_of(cluster: Cluster) -> str:
    request = state_of(cluster)["request"]
    return " ".join([request["command"], request["outcome"], *request["notes"]])


def write(cluster: Cluster, city: str, through: str | None) -> None:
    ClusterAdapter(cluster).execute(SubmitText("C1", f"SET city {city}", through))


@pytest.mark.parametrize("has_crash", [True, False])
def test_an_answer_has_an_index_only_if_that_entry_took_effect(has_crash: bool):
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    leader = cluster.run_until_converged()
    index = cluster.servers[leader].last_index + 1
    operation = cluster.submit("SET city Bergen")
    cluster.run_until(
        lambda: all(server.last_index == index for server in cluster.servers.values())
    )
    if has_crash:
        cluster.crash(leader)
    operation.result()
    assert re.findall(r"index (\d+)", line_of(cluster)) == ([] if has_crash else [str(index)])


def logs_with(cluster: Cluster, city: str) -> set[str]:
    return {
        server.id
        for server in cluster.view.servers.values()
        if any(entry.command == Set("city", city) for entry in server.log)
    }


def test_the_leader_is_the_running_one_of_the_latest_term():
    cluster, bar = Cluster(seed=2), CommandBar()

    def leader() -> str | None:
        return bar.view_state(Frame(view=cluster.view))["leader"]

    assert leader() is None
    cluster.run_for(500)
    assert leader() == "S2"

    cluster.isolate("S2")
    run_until_view(cluster, lambda view: len(view.leaders) == 2)
    [winner] = {server.id for server in cluster.view.leaders} - {"S2"}
    assert leader() == winner, "also before a majority follows it"

    cluster.crash(winner)
    assert leader() == "S2"
    cluster.crash("S2")
    assert leader() is None


def test_the_write_that_a_task_of_the_story_asks_for_reaches_a_log():
    story = raft_in_five_minutes()
    steps = [step for step in story.steps if "write" in (step.task or "")]
    assert steps
    for step in steps:
        cluster = story.run.fork(at_ms=step.at_ms)
        write(cluster, "Quito", state_of(cluster)["leader"])
        assert "Quito" in line_of(cluster)
        cluster.run_for(100)
        assert logs_with(cluster, "Quito"), step.task


def test_commands_that_come_faster_than_frames_are_not_queued():
    cluster = cluster_with_leader(1)
    for number in range(4):
        ClusterAdapter(cluster).execute(SubmitText("C1", f"SET x {number}"))
    assert set(cluster.view.pending) == {"C1", "C2", "C3", "C4"}
    assert client_states(cluster.view)[2]["about"] == Mentions("2 waiting")


@pytest.mark.parametrize("sessions", [0, 1])
@pytest.mark.parametrize("seed", range(5))
def test_a_write_on_each_side_reaches_the_logs_of_that_side(seed, sessions):
    cluster = cluster_with_leader(seed, config=Config(), clients=sessions)
    old = cluster.leader
    minority, majority = state_of(cluster)["splits"][0]["groups"]
    cluster.partition(minority, majority)
    cluster.run_until(lambda cluster: cluster.leader in majority)
    assert {"id": old, "status": "old leader"} in state_of(cluster)["servers"]

    write(cluster, "Berlin", old)
    write(cluster, "Paris", cluster.leader)
    # a new client asks S1 for its session, and must time out if that is the old leader
    cluster.run_for(200 + (Config().client_retry_ms if old == "S1" else 0))
    assert logs_with(cluster, "Berlin") >= set(minority)
    assert logs_with(cluster, "Paris") == set(majority)


@pytest.mark.parametrize("size", [3, 4, 5, 9])
def test_the_leader_is_on_the_side_that_a_split_names(size):
    cluster = cluster_with_leader(1, size)
    for side, split in enumerate(state_of(cluster)["splits"]):
        assert cluster.leader in split["groups"][side]
        assert len(split["groups"][1]) == size // 2 + 1


def test_a_waiting_request_stays_in_view_and_says_that_it_needs_a_session():
    cluster = cluster_with_leader(0, config=Config())
    cluster.isolate("S1")
    write(cluster, "Berlin", "S1")
    cluster.run_for(50)
    assert line_of(cluster) == Mentions("C1 … Berlin … S1 … session")
    for key in ("first", "second"):
        cluster.client("C2").get(key, mode=ReadMode.STALE)
    assert line_of(cluster) == Mentions("C2 … second")
    assert CommandBar().view_state(Frame(view=cluster.view))["waiting_client"] == "C1"
    drawn = [(one["status"], one["server"]) for one in client_states(cluster.view)]
    assert drawn == [("waiting", "S1"), ("done", cluster.view.routes["C2"].answered_by)]


def test_the_examples_have_every_verb_and_read_mode():
    commands = [parse_command(one["text"]) for one in state_of(Cluster())["examples"]]
    assert len({type(command) for command in commands}) == 5
    assert {one.mode or Config().reads for one in commands if isinstance(one, Get)} == set(ReadMode)


def test_a_read_says_whether_its_key_is_absent():
    cluster = cluster_with_leader(1)
    for text, is_absent in [("GET x", True), ('SET x ""', False), ("GET x", False)]:
        ClusterAdapter(cluster).execute(SubmitText("C1", text))
        cluster.run_for(500)
        assert ("absent" in line_of(cluster)) == is_absent


def test_the_answer_to_a_person_stays_on_display_under_load():
    cluster = Cluster(3)
    cluster.start_workload(rate=50)
    write(cluster, "Paris", None)
    cluster.run_for(2_000)
    own = state_of(cluster)["request"]
    assert (own["client"], own["status"]) == ("C1", "ok")
    assert cluster.leader in own["outcome"]
    assert set(cluster.view.routes) <= {done.client for done in cluster.view.completed}


@pytest.mark.parametrize("fault", ["none", "crash", "pause", "partition"])
@pytest.mark.parametrize("through", ["S1", "S2", "S3"])
def test_an_answer_names_its_server_and_those_that_never_replied(fault, through):
    cluster = cluster_with_leader(1, 3, config=Config(), clients=1)
    if fault != "none":
        getattr(cluster, fault)({cluster.leader} if fault == "partition" else cluster.leader)
    before = len(cluster.trace)
    write(cluster, "Berlin", through)
    cluster.run_for(3_000)

    sent = [event for event in list(cluster.trace)[before:] if isinstance(event, MessageSent)]
    asked = {it.target for it in sent if it.source == "C1"}
    replied = {it.source for it in sent if it.target == "C1"}
    request = state_of(cluster)["request"]
    assert re.findall(r"S\d", request["outcome"]) == [cluster.leader]
    assert set(re.findall(r"S\d", str(request["notes"]))) == asked - replied


def test_a_stale_read_names_the_follower_that_answered():
    cluster = cluster_with_leader(1)
    cluster.submit("GET x STALE", through=cluster.followers[0])
    cluster.run_for(200)
    assert re.findall(r"S\d", line_of(cluster)) == [cluster.followers[0]]


def test_a_request_that_waits_in_a_paused_lab_says_so():
    cluster = Cluster(seed=2)
    with closing(CommandBar(cluster)) as bar:
        player = Player.of(cluster)
        player.execute(SubmitText("C1", "SET x 1"), player.playhead.main)
        player.publish()
        assert "paused" in bar.state["request"]["outcome"]
        assert "paused" not in line_of(cluster)
        cluster.run_for(2_000)
        for at_ms, status in ((2_000, "ok"), (1, "waiting")):
            player.playhead.go_to(at_ms)
            player.publish()
            assert bar.state["request"]["status"] == status
            assert "paused" not in bar.state["request"]["outcome"]


def cluster_without_servers(limit_ms: float) -> Cluster:
    cluster = Cluster(size=1, client_limit_ms=limit_ms)
    cluster.crash("S1")
    return cluster


@pytest.mark.parametrize("playing", [True, False])
def test_the_limit_counts_from_when_the_client_begins_the_command(playing: bool):
    cluster = cluster_without_servers(10_000)
    cluster.submit("SET first 1", client="C1")
    cluster.submit("SET second 2", client="C1")
    assert "at most" not in line_of(cluster)
    cluster.run_for(11_200)
    state = CommandBar().view_state(Frame(view=cluster.view, lab=LabState(playing=playing)))
    assert state["request"]["outcome"] == Mentions("1.2 s … 10 s")


def test_a_client_that_never_gives_up_has_no_limit():
    cluster = cluster_without_servers(1e12)
    cluster.submit("SET x 1")
    assert "at most" not in line_of(cluster)


def test_a_healthy_write_shows_no_limit_and_no_question_while_the_lab_plays():
    cluster = Cluster(seed=1)
    cluster.run_until_elected()
    cluster.submit("SET x 1")
    while cluster.view.waiting:
        state = CommandBar().view_state(Frame(view=cluster.view, lab=LabState(playing=True)))
        assert "at most" not in state["request"]["outcome"]
        assert state["waiting_client"] is None
        cluster.step()


def test_a_late_write_can_be_asked_about_while_the_lab_plays():
    cluster = cluster_without_servers(10_000)
    cluster.submit("SET x 1", client="C1")
    cluster.run_for(1_000)
    state = CommandBar().view_state(Frame(view=cluster.view, lab=LabState(playing=True)))
    assert state["waiting_client"] == "C1"
