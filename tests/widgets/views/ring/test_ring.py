"""The ring: membership, leadership and faults, and the commands of its controls."""

import re
from pathlib import Path

import pytest
from helpers.drawn_views import draw_ring, sent
from helpers.mentions import Mentions
from helpers.view_builders import cluster_view, server, split_brain
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster
from raftcore._support.persistent_map import Map
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ControlError
from raftcore.texts.events import event_text
from raftcore.trace.view import ProgressView, ServerView
from raftcore.vocabulary import actions
from raftcore.vocabulary.basic_types import PROBE, REPLICATE, SNAPSHOT, Role
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.events import MessageDropped, TransferStarted
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.reasons import Reason
from widgets import Lab
from widgets.play.commands import parse_command
from widgets.play.frame import Frame
from widgets.play.player_commands import handle_command
from widgets.play.run_adapter import ClusterAdapter
from widgets.text.cluster_status import cluster_status
from widgets.views.ring.ring import Ring

JOINT = Configuration(("S1", "S2", "S3"), ("S1", "S4", "S5"), ("S6",))


def joint_view():
    """S1 leads in a joint configuration from S1 S2 S3 to S1 S4 S5; S6 is a learner, S7 no member;
    S4 and S5 do not follow yet.
    """
    roles = {"S1": Role.LEADER}
    following = {"S1": "S1", "S2": "S1", "S3": "S1"}
    servers = [
        server(
            name, 2, roles.get(name, Role.FOLLOWER), leader=following.get(name), configuration=JOINT
        )
        for name in ("S1", "S2", "S3", "S4", "S5", "S6", "S7")
    ]
    return cluster_view(*servers)


def drawn(*servers: ServerView) -> dict:
    return {one["id"]: one for one in draw_ring(cluster_view(*servers))["servers"]}


# ---- membership


def test_a_joint_configuration_has_two_groups_with_their_followers():
    picture = draw_ring(joint_view())
    old, new = picture["membership"]["groups"]

    assert (old["name"], old["text"]) == ("old", "all 3 servers support S1")
    assert (new["name"], new["text"]) == ("new", "1 of 3 supports S1: a majority is 2")
    assert [(group["tally"], group["is_met"]) for group in (old, new)] == [
        ("3 of 3 support S1", True),
        ("1 of 3 supports S1", False),
    ]
    assert [one["id"] for one in new["servers"] if one["counts"]] == ["S1"]
    assert picture["membership"]["changing"]


def test_each_server_has_its_place_in_the_configuration():
    servers = {
        one["id"]: (one["place"], one["groups"]) for one in draw_ring(joint_view())["servers"]
    }

    assert servers["S1"] == ("voter", ["old", "new"])
    assert servers["S2"] == ("voter", ["old"])
    assert servers["S4"] == ("voter", ["new"])
    assert servers["S6"] == ("learner", [])
    assert servers["S7"] == ("outsider", [])


def test_one_configuration_has_no_groups():
    picture = draw_ring(split_brain())

    assert picture["membership"]["groups"] == []
    assert all(one["groups"] == [] for one in picture["servers"])


# ---- servers


def test_a_server_that_collects_pre_votes_is_not_a_candidate():
    asking = server("S1", 3, pre_votes=("S1", "S2"), asked_ms=0.0, replies=Map({"S2": True}))
    flying = sent(1, "S3", "S1", PreVoteReply(3, 4, "S3", vote_granted=True))
    picture = draw_ring(
        cluster_view(asking, server("S2", 3), server("S3", 3), messages=Map({1: flying}))
    )["servers"][0]

    assert (picture["asking"], picture["role"]) == (True, "follower")
    assert {vote["peer"]: vote["state"] for vote in picture["votes"]} == {
        "S2": "held",
        "S3": "flying",
    }


def test_a_leader_has_its_lease_its_followers_progress_and_its_transfer():
    progress = Map(
        {
            "S2": ProgressView(6, 5, REPLICATE),
            "S3": ProgressView(2, 0, PROBE),
            "S4": ProgressView(1, 0, SNAPSHOT),
        }
    )
    transfer = TransferStarted(990.0, "S1", "S2", 1_290.0)
    leader = server(
        "S1",
        2,
        Role.LEADER,
        progress=progress,
        quorum_heard_ms=990.0,
        lease_until_ms=1_100.0,
        transfer=transfer,
    )
    view = cluster_view(
        leader, server("S2", 2), server("S3", 2), server("S4", 2), config=PRODUCTION
    )
    servers = {one["id"]: one for one in draw_ring(view)["servers"]}

    assert servers["S1"]["lease"] == [990.0, 1_100.0]
    assert servers["S1"]["transfer"] == "S2"
    assert servers["S3"]["progress"] == {"state": "probe", "match": 0, "next": 2}
    assert servers["S1"]["progress"] is None


def test_a_leader_that_reaches_no_majority_lacks_it():
    cluster = Cluster(size=5, seed=7, config=Config(pre_vote=True, leader_guard=True))
    cluster.run_until(lambda cluster: cluster.leader)
    first = cluster.leader

    def lacks_majority() -> list[str]:
        return [one["id"] for one in draw_ring(cluster.view)["servers"] if one["lacks_majority"]]

    assert lacks_majority() == [], "no alarm while a new leader announces itself"
    cluster.partition({first}, set(cluster.server_ids) - {first})
    assert lacks_majority() == [first]
    cluster.heal()
    assert lacks_majority() == []


def test_a_held_message_says_since_when():
    cluster = Cluster(size=3, seed=7)
    run_until_view(cluster, lambda view: view.messages)
    [number, *_] = cluster.view.messages
    cluster.hold_message(number)
    cluster.run_for(100)

    assert {
        one["id"]: one["held_ms"] for one in draw_ring(cluster.view)["flights"] if "held_ms" in one
    } == {number: cluster.view.held_ms[number]}


def test_faults_of_clock_and_disk_and_the_reason_of_a_halt_are_named():
    servers = drawn(
        server(
            "S1",
            clock_rate=2.0,
            disk=DiskState(sync_ms=80.0, sync_fails=True, capacity_bytes=0, loses_writes=True),
        ),
        server("S2", disk=DiskState()),
        server("S3", alive=False, halted="its log is damaged"),
    )
    assert servers["S1"]["clock_rate"] == 2.0
    assert servers["S1"]["disk"]["faults"] == [
        "80 ms per sync",
        "fails to sync",
        "full",
        "loses writes",
    ]
    assert servers["S2"]["disk"] == {
        "faults": [],
        **dict.fromkeys(("slow", "sync_fails", "full", "loses_writes", "reads_fail"), False),
    }
    assert servers["S3"]["halted"] == "its log is damaged"


def test_pre_votes_snapshots_and_transfers_have_a_kind_and_a_label():
    flying = [
        sent(1, "S4", "S3", PreVote(4, "S4", 5, 3)),
        sent(2, "S3", "S4", PreVoteReply(3, 4, "S3", vote_granted=False)),
        sent(
            3,
            "S4",
            "S3",
            InstallSnapshot(3, "S4", 9, 3, Configuration(("S3", "S4")), 0, b"12345", done=True),
        ),
        sent(4, "S3", "S4", InstallSnapshotReply(3, "S3", 9, 5, installed=True)),
        sent(5, "S4", "S3", TimeoutNow(3, "S4")),
    ]
    flights = draw_ring(replace(split_brain(), messages=Map({one.id: one for one in flying})))[
        "flights"
    ]

    assert [(one["kind"], one["reply"], one["ok"], one["term"]) for one in flights] == [
        ("prevote", False, None, 4),
        ("prevote", True, False, 4),
        ("snapshot", False, None, 3),
        ("snapshot", True, True, 3),
        ("timeout", False, None, 3),
    ]
    assert flights[0]["label"] == Mentions("S4 → S3: PreVote … term 4 … entry 5 … term 3")
    assert flights[2]["label"] == Mentions(
        "S4 → S3: InstallSnapshot … entry 9 … 0–5 … last piece … term 3"
    )


def test_a_created_server_appears_on_the_ring():
    cluster = Cluster(size=3, seed=1)
    cluster.create_server()

    assert [one["id"] for one in Ring(cluster).state["servers"]] == ["S1", "S2", "S3", "S4"]


# ---- commands


@pytest.fixture
def led() -> Cluster:
    cluster = Cluster(size=3, seed=5)
    run_until_view(
        cluster, lambda view: view.leader is not None and view.servers[view.leader].commit_index > 0
    )
    return cluster


def do(cluster: Cluster, name: str, **more: object) -> None:
    ClusterAdapter(cluster).execute(parse_command({"type": name, **more}))


def test_servers_are_created_made_learners_and_voters_and_removed(led: Cluster):
    do(led, "AddServer", voter=False)
    for become, voters, learners in (
        ("learner", 3, 1),
        ("voter", 4, 0),
        ("outsider", 3, 0),
    ):
        do(led, "SetMembership", servers=["S4"], become=become)
        led.run_for(1_000)
        now = led.view.configuration
        assert (len(now.voters), len(now.learners)) == (voters, learners)


def test_changing_two_servers_needs_a_joint_configuration(led: Cluster):
    do(led, "AddServer", voter=False)
    do(led, "AddServer", voter=False)
    do(led, "SetMembership", servers=["S4", "S5"], become="voter")

    run_until_view(led, lambda view: view.configuration.is_joint)
    run_until_view(
        led, lambda view: len(view.configuration.voters) == 5 and not view.configuration.is_joint
    )


def test_a_voter_that_becomes_a_learner_votes_until_the_joint_configuration_ends(led: Cluster):
    others = [name for name in led.server_ids if name != led.leader]
    led.create_server("S4")
    led.change_membership({led.leader, others[0], "S4"}, {others[1]})
    run_until_view(led, lambda view: view.configuration.is_joint)
    assert {one["id"]: one["place"] for one in draw_ring(led.view)["servers"]}[others[1]] == "voter"

    run_until_view(
        led,
        lambda view: not view.configuration.is_joint and others[1] not in view.configuration.voters,
    )
    assert {one["id"]: one["place"] for one in draw_ring(led.view)["servers"]}[
        others[1]
    ] == "learner"


def test_a_transfer_can_be_redirected_and_cancelled(led: Cluster):
    leader, (one, other) = led.leader, [name for name in led.server_ids if name != led.leader]
    led.isolate(leader)
    do(led, "TransferLeadership", target=one)
    do(led, "TransferLeadership", target=other)
    assert led.view.servers[leader].transfer.target == other
    do(led, "TransferLeadership", target=leader)
    assert led.view.servers[leader].transfer is None


def test_a_server_is_created_and_added_by_one_command(led: Cluster):
    do(led, "AddServer", voter=True)
    led.run_for(1_000)

    assert led.view.configuration.voters == ("S1", "S2", "S3", "S4")


def test_leadership_snapshots_clocks_and_disks_are_controlled(led: Cluster):
    target = next(name for name in led.server_ids if name != led.leader)
    do(led, "TransferLeadership", target=target)
    led.run_for(500)
    assert led.leader == target

    do(led, "TakeSnapshot", server=target)
    do(led, "SetClockRate", server="S1", rate=2)
    do(led, "SetDisk", server="S1", sync_ms=80, capacity_bytes=0)
    assert (led.view.servers["S1"].clock_rate, led.view.servers["S1"].disk) == (
        2.0,
        DiskState(sync_ms=80.0, capacity_bytes=0),
    )

    do(led, "SetClockRate", server="S1", rate=1)
    do(led, "SetDisk", server="S1", sync_ms=1, capacity_bytes=None)
    do(led, "FlipBit", server="S1")
    assert (led.view.servers["S1"].clock_rate, led.view.servers["S1"].disk) == (1.0, DiskState())
    assert isinstance(led.scenario.actions[-1], actions.FlipBit)


def test_election_timers_are_set_together(led: Cluster):
    followers = [name for name in led.server_ids if name != led.leader]
    do(led, "SetTimers", remaining_ms=dict.fromkeys(followers, 150))

    assert [led.view.servers[name].timer_ms[1] for name in followers] == [led.now_ms + 150] * len(
        followers
    )


def test_a_delayed_message_is_drawn_with_its_new_arrival():
    cluster = Cluster(3, seed=5)
    cluster.run_for(900)
    run_until_view(cluster, lambda view: view.messages)
    number, message = max(cluster.view.messages.items())
    with Lab(cluster, playing=False) as lab:
        [ring] = [view for view in lab._player.playhead.main.observers if isinstance(view, Ring)]
        lab._player.publish()
        handle_command(lab._player, {"type": "DelayMessage", "message": number, "by_ms": 30.0})
        lab._player.publish()
        [drawn_ms] = [
            flight["deliver_ms"] for flight in ring.state["flights"] if flight["id"] == number
        ]
    assert drawn_ms == message.deliver_at_ms + 30


def test_unknown_places_and_read_modes_are_refused(led: Cluster):
    with pytest.raises(ControlError, match="Invalid enum value 'king'"):
        do(led, "SetMembership", servers=["S1"], become="king")
    with pytest.raises(ControlError, match="Invalid enum value 'magic'"):
        do(led, "Submit", client="C1", command=["get", "x", "magic"])


def test_each_control_is_explained_with_its_source():
    code = Path("widgets/text/controls.js").read_text(encoding="utf-8")
    sentences = re.findall(r'about:\s+"([^"]+)"', re.sub(r'" \+\s+"', "", code))

    assert len(sentences) == len(set(sentences)) == 35
    assert [one for one in sentences if not re.search(r"\((§|.*thesis \d|Figure 2)", one)] == []


# ---- reads


# ---- texts


def test_membership_transfers_and_disk_faults_have_a_text():
    cluster = Cluster(size=3, seed=3)
    cluster.run_for(600)
    cluster.client("C1").set("x", 1)
    cluster.add_server()
    cluster.run_for(500)
    cluster.transfer_leadership("S4")
    cluster.take_snapshot("S1")
    cluster.run_for(500)
    cluster.client("C1").get("x")
    cluster.set_disk("S2", sync_fails=True)
    cluster.set_clock_rate("S3", 2)
    cluster.client("C1").set("y", 1)
    cluster.flip_bit("S1")
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.run_for(500)
    told = [event_text(event) for event in cluster.trace]

    assert "action: transfer leadership to S4" in told
    assert Mentions("flip a bit … S1") in told
    assert Mentions("S4 … created … empty disk") in told
    assert any(text.startswith("S2 halted: ") for text in told)


def test_a_flipped_bit_is_marked_until_the_disk_is_read_or_rewritten():
    def said(name: str) -> list[str]:
        return Ring().view_state(Frame(view=cluster.view))["servers"][int(name[1:]) - 1]["disk"][
            "faults"
        ]

    cluster = Cluster(size=5, seed=7)
    cluster.run_for(1_000)
    cluster.client("C1").set("x", 1)
    cluster.flip_bit("S2")
    cluster.flip_bit("S3")
    assert (said("S1"), said("S2"), said("S3")) == (
        [],
        ["has a flipped bit"],
        ["has a flipped bit"],
    )

    cluster.take_snapshot("S3")
    cluster.crash("S2")
    cluster.run_for(100)
    assert (said("S2"), said("S3")) == (["has a flipped bit"], [])
    cluster.restart("S2")  # it finds it, and stops, or what was damaged is written no more
    assert cluster.view.servers["S2"].halted or said("S2") == []


def test_a_drop_is_not_drawn_before_it_happens():
    """Going back in time shows only earlier drops."""
    message = sent(1, "S1", "S2", PreVote(2, "S1", 0, 0))
    view = cluster_view(server("S1"), server("S2"), messages=Map({1: message}))
    lost = MessageDropped(message.at_ms + 5, 1, "S1", "S2", message.message, Reason.LOST)
    ring = Ring()
    ring.view_state(Frame(view=replace(view, at_ms=message.at_ms)))
    after = ring.view_state(
        Frame(view=replace(view, at_ms=lost.at_ms, messages=Map()), events=(lost,))
    )
    assert [drop["at_ms"] for drop in after["dropped"]] == [lost.at_ms]
    before = ring.view_state(Frame(view=replace(view, at_ms=lost.at_ms - 1)))
    assert before["dropped"] == []


def test_a_leader_whose_majority_is_in_a_later_term_lacks_a_majority():
    """The status line says the same."""
    cluster = Cluster(size=3, seed=7, config=Config(pre_vote=True, leader_guard=True))
    cluster.run_until(lambda cluster: cluster.leader)
    old = cluster.leader
    cluster.isolate(old)
    cluster.run_until(lambda cluster: cluster.leader not in (old, None))
    cluster.heal()
    servers = draw_ring(cluster.view)["servers"]
    assert [one["id"] for one in servers if one["lacks_majority"]] == [old]
    assert f"{old} (term 1) can't commit" in cluster_status(cluster.view).text


def test_a_server_has_its_vote():
    view = cluster_view(server("S1", voted_for="S2"), server("S2"))
    servers = Ring().view_state(Frame(view=view))["servers"]
    assert [one["voted_for"] for one in servers] == ["S2", None]


def test_a_server_counts_as_killed_until_it_restarts():
    cluster = Cluster(size=3)
    cluster.crash("S1")
    cluster.crash("S2", "S3", power_loss=False)
    cluster.restart("S3")
    servers = Ring().view_state(Frame(view=cluster.view))["servers"]
    assert [state["killed"] for state in servers] == [False, True, False]
