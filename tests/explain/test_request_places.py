"""What Why? says about a client's request agrees with the messages of the run."""

import re
from collections.abc import Iterator
from random import Random
from typing import Any

import pytest
from helpers.mentions import Mentions
from helpers.seeds import seeds

from raftcore import PRODUCTION, Cluster, Config
from raftcore.checks import why_pending
from raftcore.fuzz.runs.random_run import RandomRun

PLACES = {
    ("ClientRequest", "in flight"): r"The request[a-z ]* to (S\d+) is (?:in flight|held)",
    ("ClientRequest", "dropped"): r"The request[a-z ]* to (S\d+) was dropped",
    ("ClientRequest", "delivered"): r"(S\d+) (?:has )?received the request",
    ("ClientReply", "in flight"): r"(S\d+)(?:'s answer to| refused \().*? is (?:in flight|held)",
    ("ClientReply", "dropped"): r"(S\d+)'s reply was dropped",
    ("ClientReply", "delivered"): r"was refused by (S\d+)",
}
LEADERS_WORK = r"in its log at index|can't answer (?:the )?read|believes that it leads"


def state_at(message: Any, at_ms: float) -> str:
    """The state of a row of `run.messages` at this time."""
    return "in flight" if message.open or message.to_ms > at_ms else message.outcome


def check_answer(text: str, client: str, at_ms: float, messages: list[Any]) -> None:
    """Check the place, the leader at work and the retry, given all messages of the client."""
    earlier = [message for message in messages if message.sent_at_ms <= at_ms]
    requests = [message for message in earlier if message.source == client]
    request = [message for message in requests if not isinstance(message.copy_of, int)][-1]
    matches = {place: re.search(pattern, text) for place, pattern in PLACES.items()}
    [((kind, state), server)] = [(place, match[1]) for place, match in matches.items() if match]
    if "'s answer to" not in text:  # the client accepts an answer to an earlier attempt too
        assert server == request.target
    is_in_flight = state_at(request, at_ms) == "in flight"
    if kind == "ClientRequest":
        assert is_in_flight == (state == "in flight")
    assert any(
        (message.kind, state_at(message, at_ms)) == (kind, state)
        and server in (message.source, message.target)
        and (state == "in flight" or message.to_ms >= request.sent_at_ms)
        for message in earlier
    )

    if work := re.search(LEADERS_WORK, text):
        leader = re.findall(r"(S\d+) has received", text[: work.start()])[-1]
        states = [state_at(message, at_ms) for message in requests if message.target == leader]
        assert "delivered" in states

    if retry := re.search(r"tries again at ([\d,]+) ms", text):
        retry_ms = int(retry[1].replace(",", ""))
        replies = [
            message
            for message in messages
            if message.target == client and message.outcome == "delivered"
        ]
        if not any(at_ms < reply.to_ms < retry_ms + 1 for reply in replies):
            later = [
                message
                for message in messages
                if message.source == client and message.sent_at_ms > at_ms
            ]
            retries = [message for message in later if not isinstance(message.copy_of, int)]
            assert round(retries[0].sent_at_ms) == retry_ms
    elif state == "dropped" or "but went down" in text or "but is paused" in text:
        # After a redirect that the client has not followed, its timer is unknown.
        assert "gives up at" in text or any(
            message.target == client and message.to_ms >= request.sent_at_ms for message in earlier
        )


def check_run(cluster: Cluster, moments_ms: list[float]) -> None:
    cluster.run_for(2 * cluster.config.client_retry_ms + cluster.config.heartbeat_ms)
    run = cluster.recording
    rows = list(run.messages.query("kind in ('ClientRequest', 'ClientReply')").itertuples())
    for at_ms in moments_ms:
        view = cluster.trace.view_at(at_ms)
        for client, operation in view.pending.items():
            text = why_pending(view, operation)
            messages = [row for row in rows if client in (row.source, row.target)]
            try:
                check_answer(text, client, at_ms, messages)
            except (AssertionError, IndexError, ValueError) as error:
                raise AssertionError(f"{client} at {at_ms} ms: {text}") from error


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(6, weekly=100))
def test_every_claim_about_a_request_agrees_with_the_messages(seed: int) -> None:
    run = RandomRun(seed)
    run.run_faults(rounds=80)
    random = Random(seed)
    check_run(run.cluster, sorted(random.uniform(0, run.cluster.now_ms) for _ in range(60)))


def steps_after_a_crash(cluster: Cluster, gap_ms: float) -> Iterator[float]:
    """Crash the leader during three commands, and run until all are answered."""
    commands = {"C1": "SET a 1", "C2": "GET a", "C3": "APPEND b x"}
    for client in commands:
        cluster.client(client).set(client, 0)
    for client, command in commands.items():
        cluster.submit(command, client=client)
        cluster.run_for(gap_ms)
    assert cluster.leader
    cluster.crash(cluster.leader)
    while cluster.view.pending:
        cluster.run_for(10)
        yield cluster.now_ms


@pytest.mark.parametrize("seed", range(2))
def test_after_a_crash_only_a_leader_that_was_asked_works_on_the_request(seed: int) -> None:
    cluster = Cluster(size=5, seed=seed, config=PRODUCTION if seed % 2 else Config())
    check_run(cluster, list(steps_after_a_crash(cluster, 9 + 6 * seed)))


@pytest.mark.parametrize("command", ["GET a", "SET a 2"])
@pytest.mark.parametrize("is_reelected", [True, False])
def test_a_restarted_server_is_not_said_to_have_the_request(
    command: str, is_reelected: bool
) -> None:
    cluster = Cluster(seed=1)
    cluster.client().set("a", 1)
    leader = cluster.run_until_converged()
    candidate = leader if is_reelected else cluster.followers[-1]
    operation = cluster.submit(command)
    cluster.run_until(lambda: "has received" in why_pending(cluster.view, operation))
    cluster.crash(leader)
    cluster.restart(leader)
    cluster.time_out(candidate)
    for _ in range(20):
        cluster.run_for(10)
        text = why_pending(cluster.view, operation)
        assert text == Mentions(f"{leader} … went down … C1 tries again")
        assert not re.search(LEADERS_WORK, text)


def test_only_the_second_entry_of_a_command_is_called_a_repeat() -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("route", "")
    leader = cluster.run_until_converged()
    followers = [cluster.servers[name] for name in cluster.followers]
    index = cluster.servers[leader].last_index + 1
    write = cluster.submit("APPEND route a")
    cluster.run_until(lambda: all(follower.last_index == index for follower in followers))
    cluster.run_for(2)
    cluster.crash(leader)
    repeats = set()
    while not write.done():
        repeats.update(re.findall(r"Entry (\d+) is a repeat", why_pending(cluster.view, write)))
        cluster.step()
    (copy,) = cluster.recording.entries.query("repeated").itertuples()
    assert repeats == {str(copy.index)}


def test_a_request_on_a_cut_link_has_no_time_of_arrival() -> None:
    cluster = Cluster(seed=1)
    cluster.client().set("a", 1)
    operation = cluster.submit("SET a 2")
    cluster.cut("C1", cluster.leader)
    text = why_pending(cluster.view, operation)
    assert text == Mentions("request … cut link … C1 tries again")
    assert "due at" not in text


def test_a_read_after_a_full_restart_waits_for_the_first_commit_and_no_session() -> None:
    cluster = Cluster(size=3, seed=3)
    cluster.client("C1").set("x", 0)
    cluster.run_for(200)
    cluster.crash(*cluster.server_ids)
    cluster.restart(*cluster.server_ids)
    leader = cluster.run_until_elected()
    for follower in cluster.followers:
        cluster.set_link(follower, leader, delay_ms=100)
    read = cluster.submit("GET x", through=leader)
    cluster.run_for(22)
    text = why_pending(cluster.view, read)
    assert text == Mentions(f"{leader} … received … reads … own term")
    assert "session" not in text


@pytest.mark.parametrize("check_quorum", [True, False])
@pytest.mark.parametrize("sync_ms", [100, 2_000])
def test_a_slow_disk_gets_a_warning_if_it_deposes_the_leader(
    check_quorum: bool, sync_ms: float
) -> None:
    cluster = Cluster(size=3, seed=3, config=PRODUCTION.replace(check_quorum=check_quorum))
    cluster.client().set("x", 0)
    cluster.run_for(200)
    leader = cluster.leader
    down, slow = cluster.followers
    cluster.crash(down)
    cluster.set_disk(slow, sync_ms=sync_ms)
    write = cluster.submit("SET x 1")
    cluster.run_for(100)
    text = why_pending(cluster.view, write)
    cluster.run_for(1_000)
    assert ("check_quorum" in text) == all(server.id != leader for server in cluster.view.leaders)
