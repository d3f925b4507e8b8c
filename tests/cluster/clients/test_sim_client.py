"""A client: it finds the leader through redirects, tries again where no answer comes, and knows
when it does not know.

Its session lets the servers tell a retry from a new wish.
"""

from collections.abc import Iterable
from random import Random

import pytest
from helpers.client_harness import CONFIG, WITH_SESSIONS, ClientHarness, in_session
from msgspec.structs import replace

from raftcore import Cluster, Config
from raftcore.cluster.clients.sim_client import SimClient
from raftcore.cluster.network.clock import VirtualClock
from raftcore.statemachine.state_machine import StateMachine
from raftcore.vocabulary.commands import Append, Get, OpenSession, ReadMode, Set
from raftcore.vocabulary.events import Completed, Invoked
from raftcore.vocabulary.messages import ClientReply, ClientRequest, Entry, Envelope, Message
from raftcore.vocabulary.reasons import Reason


@pytest.mark.parametrize(
    "size, times_ms",
    [(100_000, [0, 300, 900, 2_100, 3_300, 4_500]), (1_000_000, [0, 1_200, 3_600])],
)
def test_a_large_command_is_sent_again_less_and_less_often(size: int, times_ms: list[int]) -> None:
    harness = ClientHarness(replace(CONFIG, client_limit_ms=5_000), backs_off=True)
    operation = harness.submit(command=Set("x", "v" * size))
    harness.run_to(9_000)
    assert [at_ms for at_ms, _, _ in harness.asked] == times_ms
    assert operation.answer is not None
    assert (operation.answer.ok, operation.answer.latency_ms) == (None, 5_000)


def test_a_large_command_waits_longer_for_an_election_too() -> None:
    harness = ClientHarness(backs_off=True)
    harness.submit(command=Set("x", "v" * 1_000_000))
    harness.redirect("S1", None)
    harness.run_to(500)
    assert [at_ms for at_ms, _, _ in harness.asked] == [0, 200]


def test_an_answer_ends_the_command() -> None:
    harness = ClientHarness()
    operation = harness.submit()
    harness.run_to(40)
    harness.answer("S1", value="1", index=7)
    assert operation.answer == Completed(
        40.0, "C1", 1, Set("x", "1"), True, "1", 7, attempts=1, latency_ms=40.0
    )
    assert [type(event) for event in harness.events] == [Invoked, Completed]
    harness.run_to(5_000)
    assert len(harness.asked) == 1


@pytest.mark.parametrize(
    "reason", [Reason.NOT_LEADER, Reason.TRANSFERRING, Reason.TOO_MANY_REQUESTS]
)
def test_a_redirect_is_followed_at_once_and_the_leader_is_remembered(reason: Reason) -> None:
    harness = ClientHarness()
    harness.submit()
    harness.redirect("S1", "S3", reason=reason)
    harness.answer("S3")
    harness.submit()
    assert harness.asked == [(0.0, "S1", 1), (0.0, "S3", 1), (0.0, "S3", 2)]


@pytest.mark.parametrize("name, next_server", [("S1", "S1"), ("nobody", "S2")])
@pytest.mark.parametrize("result", [{}, {"ok": False, "reason": Reason.SESSION_EXPIRED}])
def test_a_server_that_answers_late_gets_the_next_command(
    name: str, next_server: str, result: dict[str, object]
) -> None:
    harness = ClientHarness()
    harness.submit()
    harness.run_to(400)
    harness.answer(name, 1, **result)
    harness.submit()
    assert harness.servers() == ["S1", "S2", next_server]


def test_the_first_server_can_be_chosen() -> None:
    harness = ClientHarness()
    harness.submit(through="S2")
    assert harness.servers() == ["S2"]


def test_a_duplicated_redirect_is_followed_once() -> None:
    harness = ClientHarness()
    harness.submit()
    for _ in range(3):
        harness.redirect("S1", "S3")
    assert harness.servers() == ["S1", "S3"]


@pytest.mark.parametrize(
    "reason", [Reason.NOT_LEADER, Reason.TRANSFERRING, Reason.TOO_MANY_REQUESTS]
)
def test_without_a_leader_the_client_waits_and_asks_the_next_server(reason: Reason) -> None:
    harness = ClientHarness()
    harness.submit()
    for _ in range(2):
        harness.redirect("S1", None, reason=reason)
    harness.run_to(60)
    assert harness.asked == [(0.0, "S1", 1), (50.0, "S2", 1)]


def test_redirects_between_two_servers_end() -> None:
    harness = ClientHarness()
    harness.submit()
    for _ in range(50):
        asked = harness.servers()[-1]
        harness.redirect(asked, "S1" if asked == "S2" else "S2")
    assert len(harness.asked) <= 5


def test_without_an_answer_the_client_asks_the_other_servers_in_turn() -> None:
    harness = ClientHarness()
    harness.submit()
    harness.run_to(950)
    assert [at_ms for at_ms, _, _ in harness.asked] == [0.0, 300.0, 600.0, 900.0]
    assert set(harness.servers()) == {"S1", "S2", "S3"}


def test_the_client_also_asks_servers_created_later() -> None:
    harness = ClientHarness()
    harness.submit()
    harness.server_ids.append("S4")
    harness.run_to(950)
    assert harness.servers() == ["S1", "S2", "S3", "S4"]


def test_redirects_to_a_deposed_leader_do_not_keep_the_client_from_asking_every_server() -> None:
    """S1 does not answer, and S2 redirects to it; S3 is the leader."""
    harness = ClientHarness()
    harness.submit()
    for at_ms in range(0, 1_000, 10):
        harness.run_to(at_ms)
        if harness.servers()[-1] == "S2":
            harness.redirect("S2", "S1")
    assert "S3" in harness.servers()


def test_after_the_time_limit_the_outcome_is_unknown() -> None:
    harness = ClientHarness()
    operation = harness.submit()
    harness.run_to(5_000)
    assert operation.answer is not None
    assert (operation.answer.ok, operation.answer.value, operation.answer.index) == (None, None, 0)
    assert operation.answer.latency_ms == CONFIG.client_limit_ms
    assert operation.answer.attempts == len(harness.asked)


@pytest.mark.parametrize("retry_ms", [70, 300, 500, 2_000])
@pytest.mark.parametrize("servers_down", [2, 3])
@pytest.mark.parametrize("sessions", [True, False])
def test_every_kind_of_client_gives_up_at_its_limit(
    retry_ms: float, servers_down: int, sessions: bool
) -> None:
    async def program(client) -> None:
        with pytest.raises(TimeoutError):
            await client.set("x", 1)

    config = Config(client_retry_ms=retry_ms, client_limit_ms=500, client_sessions=sessions)
    cluster = Cluster(3, config=config)
    for name in cluster.server_ids[:servers_down]:
        cluster.crash(name)
    cluster.run_for(12.3)  # adding 500 to this and subtracting it again gives less than 500
    cluster.submit("SET x 1", client="C1")
    cluster.submit("GET x", client="C1")
    cluster.start_workload(program, clients=1)
    with pytest.raises(TimeoutError):
        cluster.client("C2").get("x")
    cluster.run_for(3_000)
    waits_ms = [event.latency_ms for event in cluster.trace if isinstance(event, Completed)]
    assert waits_ms == pytest.approx([500] * 4)
    assert min(waits_ms) >= 500


def test_the_next_command_goes_to_another_server_after_one_was_given_up() -> None:
    """Also if the time limit is shorter than the wait for an answer, so that no server is asked a
    second time.
    """
    harness = ClientHarness(replace(CONFIG, client_limit_ms=100))
    for _ in range(3):
        harness.submit()
    harness.run_to(1_000)
    assert harness.servers() == ["S1", "S2", "S3"]


def test_commands_are_sent_one_at_a_time() -> None:
    harness = ClientHarness()
    first, second = harness.submit(), harness.submit()
    assert [number for _, _, number in harness.asked] == [1]
    harness.answer("S1", 1)
    assert first.answer is not None
    assert second.answer is None
    harness.answer("S1", 1)  # a duplicate, which is not the answer to the second
    assert second.answer is None
    harness.answer("S1", 2)
    assert second.answer is not None


def test_an_answer_to_an_abandoned_command_is_ignored() -> None:
    harness = ClientHarness()
    harness.submit()
    harness.run_to(5_000)
    harness.answer("S1", 1)
    assert len([event for event in harness.events if isinstance(event, Completed)]) == 1


# ---- sessions


def test_the_client_opens_a_session_before_its_first_command() -> None:
    harness = in_session()
    harness.run_to(60)
    harness.answer("S3", 1)
    harness.submit()
    assert harness.requests == [
        ClientRequest("C1", -1, OpenSession()),
        ClientRequest("C1", -1, OpenSession()),
        ClientRequest("C1", 1, Set("x", "1"), 7),
        ClientRequest("C1", 2, Set("x", "1"), 7),
    ]
    answer = harness.events[1]
    assert isinstance(answer, Completed)
    # waiting for the session counts, asking for it does not
    assert (answer.attempts, answer.latency_ms) == (1, 60.0)
    assert [type(event) for event in harness.events] == [Invoked, Completed, Invoked]


def test_a_session_request_is_retried() -> None:
    harness = ClientHarness(WITH_SESSIONS)
    harness.submit()
    harness.run_to(650)
    assert harness.asked == [(0.0, "S1", -1), (300.0, "S2", -1), (600.0, "S3", -1)]


def test_without_a_session_a_command_is_given_up_and_the_next_one_requests_another() -> None:
    harness = ClientHarness(WITH_SESSIONS)
    operation = harness.submit()
    harness.run_to(5_000)
    assert operation.answer is not None
    assert (operation.answer.ok, operation.answer.attempts, operation.answer.latency_ms) == (
        None,
        0,
        WITH_SESSIONS.client_limit_ms,
    )
    harness.submit()
    harness.answer("S1", -1, index=7)  # too late
    assert harness.requests[-1] == ClientRequest("C1", -2, OpenSession())
    harness.answer("S1", -2, index=8)
    assert harness.requests[-1] == ClientRequest("C1", 2, Set("x", "1"), 8)


def test_a_second_answer_to_a_session_request_is_ignored() -> None:
    harness = in_session()
    harness.answer("S3", -1, index=8)
    harness.run_to(400)
    assert [request.session_id for request in harness.requests] == [0, 0, 7, 7]


def test_a_retry_is_the_same_request_in_the_same_session() -> None:
    harness = in_session()
    harness.run_to(950)
    assert harness.requests[2:] == [ClientRequest("C1", 1, Set("x", "1"), 7)] * 4


def test_the_chosen_server_gets_the_command_and_the_leader_the_session_request() -> None:
    harness = in_session()
    harness.answer("S3", 1)
    harness.run_to(2_000)
    harness.submit(through="S2")
    harness.answer("S3", -2, index=9)
    assert harness.asked[-2:] == [(2_000.0, "S3", -2), (2_000.0, "S2", 2)]


@pytest.mark.parametrize("at_ms,session", [(1_040.0, 7), (1_041.0, 0)])
def test_after_half_the_session_timeout_the_client_opens_a_new_session(
    at_ms: float, session: int
) -> None:
    """The silence began when the last command that was answered was first sent: later than that no
    server need have heard of it.
    """
    harness = in_session()
    harness.run_to(500)
    harness.answer("S3", 1)
    harness.run_to(at_ms)
    harness.submit()
    assert harness.requests[-1].session_id == session


def test_a_read_outside_the_session_does_not_renew_it() -> None:
    harness = in_session()
    harness.answer("S3", 1)
    harness.run_to(900)
    harness.submit(command=Get("x"))
    harness.answer("S3", 2)
    harness.run_to(1_100)
    harness.submit()
    assert harness.requests[-1] == ClientRequest("C1", -2, OpenSession())


def test_a_command_without_an_answer_does_not_renew_the_session() -> None:
    harness = in_session()
    harness.answer("S3", 1)
    harness.run_to(900)
    harness.submit()
    harness.run_to(3_000)
    operation = harness.submit()
    assert harness.requests[-1] == ClientRequest("C1", -2, OpenSession())
    harness.run_to(5_000)
    assert operation.answer is not None
    assert (operation.answer.ok, operation.answer.attempts) == (None, 0)


def test_an_expired_session_leaves_the_outcome_unknown_and_a_new_one_is_opened() -> None:
    harness = in_session()
    harness.run_to(700)
    harness.answer("S3", 1, ok=False, index=12, reason=Reason.SESSION_EXPIRED)
    assert harness.events[-1] == Completed(
        700.0, "C1", 1, Set("x", "1"), None, None, 0, attempts=3, latency_ms=700.0
    )
    harness.submit()
    assert harness.requests[-1] == ClientRequest("C1", -2, OpenSession())


def test_an_overtaken_command_has_an_unknown_outcome_and_the_session_continues() -> None:
    harness = in_session()
    harness.run_to(700)
    harness.answer("S3", 1, ok=False, index=12, reason=Reason.OVERTAKEN)
    assert harness.events[-1] == Completed(
        700.0, "C1", 1, Set("x", "1"), None, None, 0, attempts=3, latency_ms=700.0
    )
    harness.submit()
    assert harness.requests[-1].session_id == harness.requests[-2].session_id != 0


class CarelessServer:
    """It takes in every request, now or later, once or twice, and loses many an answer."""

    def __init__(self, seed: int, config: Config) -> None:
        self.clock = VirtualClock()
        self.machine = StateMachine(config.session_timeout_ms)
        self.client = SimClient("C1", ["S1"], config, self.clock, self._take, None)
        self._random = Random(seed)
        self._applied = 0

    def _take(self, _source: str, envelopes: Iterable[Envelope]) -> None:
        for _, message in envelopes:
            for _ in range(self._random.choice([1, 2])):
                self.clock.call_after(self._random.choice([1.0, 5.0, 400.0]), self._apply, message)

    def _apply(self, request: Message) -> None:
        assert isinstance(request, ClientRequest)
        self._applied += 1
        entry = Entry(
            1,
            request.command,
            request.client_id,
            request.sequence_num,
            request.session_id,
            self.clock.now_ms,
        )
        [result] = self.machine.apply_all(self._applied, [entry])
        if self._random.random() < 0.5:
            answer = ClientReply(
                "C1",
                request.sequence_num,
                "S1",
                result.ok,
                result.value,
                self._applied,
                reason=result.reason,
            )
            self.clock.call_after(1.0, self.client.receive, answer)


@pytest.mark.parametrize("sessions", [True, False])
def test_sessions_apply_a_duplicated_command_once(sessions: bool) -> None:
    letters = "abcdefghijklmnopqrstuvwxyz"
    wrong = 0
    for seed in range(20):
        server = CarelessServer(
            seed,
            replace(
                WITH_SESSIONS,
                client_sessions=sessions,
                client_limit_ms=60_000,
                session_timeout_ms=5_000,
            ),
        )
        operations = [server.client.submit(Append("x", letter), None) for letter in letters]
        server.clock.run(100_000.0, 100_000)
        assert all(operation.answer and operation.answer.ok for operation in operations)
        answered = [operation.answer.value for operation in operations if operation.answer]
        wrong += server.machine.read("x") != letters or answered != [
            letters[: end + 1] for end in range(len(letters))
        ]
    assert wrong == (0 if sessions else 20)


# ---- reads


@pytest.mark.parametrize("mode", list(ReadMode))
@pytest.mark.parametrize("asked_for", [True, False])
def test_a_read_carries_its_mode_or_the_configured_one_and_only_one_of_the_log_needs_a_session(
    mode: ReadMode, asked_for: bool
) -> None:
    harness = ClientHarness(WITH_SESSIONS if asked_for else replace(WITH_SESSIONS, reads=mode))
    wish = Get("x", mode if asked_for else None)
    harness.submit(command=wish)
    if mode is ReadMode.LOG:
        harness.answer("S1", -1, index=7)
    assert harness.requests[-1] == ClientRequest(
        "C1", 1, Get("x", mode), 7 if mode is ReadMode.LOG else 0
    )
    assert harness.events == [Invoked(0.0, "C1", 1, wish)]


def test_a_stale_read_is_answered_by_the_server_that_was_chosen() -> None:
    harness = ClientHarness(WITH_SESSIONS)
    operation = harness.submit(through="S2", command=Get("x", ReadMode.STALE))
    harness.answer("S2", 1, value="old", index=3)
    assert operation.answer is not None
    assert (operation.answer.value, operation.answer.index, harness.servers()) == ("old", 3, ["S2"])


def test_without_sessions_no_command_has_one() -> None:
    harness = ClientHarness()
    harness.submit(command=Append("x", "1"))
    harness.answer("S1", 1)
    harness.submit(command=Get("x", ReadMode.LOG))
    assert [request.session_id for request in harness.requests] == [0, 0]


# ---- in a cluster


@pytest.mark.parametrize("through", ["S1", "S2", "S3"])
def test_any_server_of_a_cluster_redirects_to_the_leader(through: str) -> None:
    cluster = Cluster(3, seed=4)
    cluster.run_until(lambda cluster: cluster.leader is not None)
    operation = cluster.submit(Set("x", "1"), through=through)
    cluster.run_for(200)
    assert operation.attempts == (1 if through == cluster.leader else 2)
    assert cluster.client("C1").run(Get("x")) == 1
