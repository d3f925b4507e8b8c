"""The membership of a live cluster changes while it runs."""

import asyncio
import re

import pytest
from helpers.waiting import run_async, wait_until

from raftcore.cli import live
from raftcore.cli.main import main
from raftcore.consensus.extensions.membership import CHANGE_IN_PROGRESS
from raftcore.errors import ControlError, ServerNotFound, UnknownOutcomeError
from raftcore.live import LiveClient, LiveCluster
from raftcore.live.client import execute
from raftcore.live.wire import Status
from raftcore.vocabulary.actions import TakeSnapshot, TransferLeadership
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.membership import Configuration
from widgets import Lab
from widgets.play.player_commands import handle_command


@pytest.mark.slow
def test_a_server_joins_leads_and_leaves(
    capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
):
    async def write(value: int) -> None:
        async with LiveClient(cluster.data) as client:
            assert await client.set("x", value)

    with LiveCluster(size=4, voters=3) as cluster:
        run_async(write(1))
        assert cluster.view.configuration.voters == ("S1", "S2", "S3")
        # a leader that removes itself may have no successor yet
        with monkeypatch.context() as patch:
            patch.setattr(live, "_has_leader", lambda _servers: False)
            assert (
                main(["live", "members", "--data", str(cluster.data), "S1", "S2", "S3", "S4"]) == 0
            )
        [joined] = [line for line in capfd.readouterr().out.splitlines() if line.startswith("S4")]
        assert joined.split()[:3] == ["S4", "follower", "voter"]

        cluster.transfer_leadership("S4")
        wait_until(lambda: cluster.leader == "S4")
        cluster.crash("S1")
        run_async(write(2))  # three of four servers are a majority
        cluster.start()
        with pytest.raises(ServerNotFound, match="no server 'S5'"):
            cluster.change_membership({"S1", "S5"})

        with Lab(cluster) as lab:
            handle_command(
                lab._player, {"type": "SetMembership", "servers": ["S4"], "become": "outsider"}
            )
            assert lab.notice == ""
            wait_until(lambda: cluster.leader not in (None, "S4"))
        run_async(write(3))
        assert cluster.view.configuration == Configuration(("S1", "S2", "S3"))
        wait_until(
            lambda: (
                {
                    server.encoded_store.get("x")
                    for name, server in cluster.view.servers.items()
                    if name != "S4"
                }
                == {"3"}
            )
        )
    assert cluster.violations == ()


@pytest.mark.slow
def test_of_two_changes_at_once_none_is_said_to_be_given_up():
    told: list[object] = []

    async def change(*both: list[str]) -> None:
        async with LiveClient(cluster.data) as one, LiveClient(cluster.data) as other:
            await one.set("x", "1")
            leader = max(
                (
                    status
                    for status in (await one.status()).values()
                    if status and status.has_committed
                ),
                key=lambda status: status.term,
            ).server
            answers = asyncio.gather(
                one.change_membership(both[0]),
                other.change_membership(both[1]),
                return_exceptions=True,
            )
            await asyncio.sleep(0.003)
            cluster.pause(leader)  # so that both requests may arrive together
            await asyncio.sleep(0.05)
            cluster.resume(leader)
            told.extend(await answers)

    with LiveCluster(size=4, voters=2) as cluster:
        for both in [
            (["S1", "S2", "S3"], ["S1", "S2", "S4"]),
            (["S1", "S2"], ["S1", "S2", "S3", "S4"]),
        ] * 2:
            run_async(change(*both))
    assert {*map(str, told)} <= {"None", CHANGE_IN_PROGRESS}
    assert told.count(None) >= 4


@pytest.mark.slow
def test_a_server_that_does_not_run_does_not_become_a_voter():
    async def add() -> None:
        async with LiveClient(cluster.data) as client:
            await asyncio.to_thread(cluster.crash, "S3")
            # a new leader commits its first entry late, and changes nothing before
            cluster.set_link("S1", "S2", delay_ms=(50, 50))
            cluster.set_link("S2", "S1", delay_ms=(50, 50))
            await client.change_membership(["S1", "S2", "S3"])

    with (
        LiveCluster(size=3, voters=2) as cluster,
        pytest.raises(ControlError, match=r"abandoned.*voters are S1, S2\..*learners"),
    ):
        run_async(add())


def test_a_server_that_is_named_twice_removes_no_other(
    cluster: LiveCluster, capfd: pytest.CaptureFixture[str]
):
    members = ["live", "members", "--data", str(cluster.data), "S1"]
    for mistyped in (["S2", "S2"], ["--learners", "S2", "S2"]):
        assert main([*members, *mistyped]) == 2
        assert "S2 is named twice" in capfd.readouterr().err


def test_an_action_reaches_the_leader_that_was_elected_meanwhile(
    cluster: LiveCluster, monkeypatch: pytest.MonkeyPatch
):
    async def transfer() -> None:
        async with LiveClient(cluster.data) as client:
            await client.set("x", 1)
            earlier = [
                status
                for status in (await client.status()).values()
                if status and status.role is not Role.LEADER
            ]
            target = earlier[-1].server
            find = client._leader
            monkeypatch.setattr(
                client, "_leader", lambda: asyncio.sleep(0, earlier.pop()) if earlier else find()
            )
            await client.act(TransferLeadership(0.0, target))

    run_async(transfer())


@pytest.mark.slow
def test_a_watch_continues_when_its_server_leaves():
    """Also if that server leads, and answers the request to leave."""

    async def watch() -> None:
        async with LiveClient(cluster.data) as client:
            await client.set("x", "start")
            values = client.watch("x")
            assert await anext(values) == "start"
            for value in "abcdef":
                [watched] = client._watches
                [stays] = {"S1", "S2"} - {watched.reporter}
                await client.change_membership([stays])
                await client.set("x", value)
                assert await anext(values) == value
                assert watched.reporter == stays
                await client.change_membership(["S1", "S2"])

    with LiveCluster(size=2, trace=False) as cluster:
        run_async(watch())


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["crash", "pause", "isolate"])
def test_voters_without_a_reachable_majority_are_refused(
    fault: str, capfd: pytest.CaptureFixture[str]
):
    """Also directly after the fault, when the leader has just heard from the server."""

    async def change() -> None:
        async with LiveClient(cluster.data) as client:
            await client.set("x", 1)
            getattr(cluster, fault)("S3")
            with pytest.raises(ControlError, match=r"S3 can't be reached.*voters S1, S3"):
                await client.change_membership(["S1", "S3"])
            assert await client.set("x", 2)

    with LiveCluster(size=3) as cluster:
        run_async(change())
        assert cluster.view.configuration == Configuration(("S1", "S2", "S3"))
        assert main(["live", "members", "--data", str(cluster.data), "S1", "S2"]) == 0
    assert capfd.readouterr().err == ""


@pytest.mark.slow
def test_a_change_without_a_majority_can_be_forced(capfd: pytest.CaptureFixture[str]):
    """A learner that is down has the whole log, so it seems to have caught up."""
    with LiveCluster(size=3, voters=1) as cluster:
        members = ["live", "members", "--data", str(cluster.data), "S1"]
        assert main([*members, "--learners", "S2"]) == 0
        cluster.kill("S2", "S3")
        assert main([*members, "S2"]) == 1
        assert re.search("Nothing was changed.*--force", capfd.readouterr().err)
        with pytest.raises(ControlError, match="S3 can't be reached"):
            cluster.change_membership({"S1", "S3"})
        assert main([*members, "S2", "--force", "--limit", "0.5"]) == 3
        assert re.search("unknown whether the change", capfd.readouterr().err)


@pytest.mark.slow
def test_an_action_without_an_answer_is_not_said_to_have_failed(cluster: LiveCluster):
    async def ask() -> None:
        async with LiveClient(cluster.data) as client:
            with pytest.raises(UnknownOutcomeError, match=r"^S1 .*unknown"):
                await client.act(TakeSnapshot(0.0, "S1"))

    cluster.pause("S1")
    try:
        run_async(ask())
    finally:
        cluster.resume("S1")


@pytest.mark.slow
def test_a_change_whose_leader_is_lost_is_not_said_to_have_failed(monkeypatch: pytest.MonkeyPatch):
    async def change() -> None:
        async with LiveClient(cluster.data, limit_ms=1_000) as client:
            while not (await execute(client, "SET x 1")).ok:
                pass
            act = client.act

            async def act_and_crash(*arguments: object, force: bool) -> Status:
                asked = await act(*arguments, force=force)
                cluster.kill()
                return asked

            monkeypatch.setattr(client, "act", act_and_crash)
            await client.change_membership(["S1", "S2"])

    with (
        LiveCluster(size=2, voters=1, trace=False) as cluster,
        pytest.raises(UnknownOutcomeError, match=r"begun.*unknown"),
    ):
        run_async(change())
