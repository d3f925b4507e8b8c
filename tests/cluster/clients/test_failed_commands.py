"""Commands that fail: a compare-and-set that finds another value, and an append that
is too long.
"""

import pytest
from helpers.client_harness import ClientHarness, in_session

from raftcore.texts.commands import outcome_text
from raftcore.texts.messages import message_text
from raftcore.vocabulary.commands import Append, Cas, Command
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.messages import ClientReply
from raftcore.vocabulary.reasons import Reason

CAN_FAIL = [(Cas("x", "1", "2"), Reason.MISMATCH), (Append("x", "1"), Reason.TOO_LARGE)]


@pytest.mark.parametrize("command, reason", CAN_FAIL)
def test_a_failed_command_is_not_retried(command: Command, reason: Reason) -> None:
    harness = ClientHarness()
    operation = harness.submit(command=command)
    harness.redirect("S1", "S3")
    harness.run_to(40)
    harness.answer("S3", ok=False, value="5", index=7, reason=reason)
    assert operation.answer == Completed(
        40.0, "C1", 1, command, False, "5", 7, attempts=2, latency_ms=40.0
    )
    harness.run_to(5_000)
    assert harness.servers() == ["S1", "S3"]


@pytest.mark.parametrize("command, reason", CAN_FAIL)
def test_without_a_session_a_retried_command_that_fails_has_an_unknown_outcome(
    command: Command, reason: Reason
) -> None:
    harness = ClientHarness()
    operation = harness.submit(command=command)
    harness.run_to(350)
    for _ in range(3):  # S2 has not taken it in; S1 may have
        harness.redirect("S2", None)
    harness.run_to(450)
    harness.answer("S3", ok=False, value="5", index=7, reason=reason)
    assert operation.answer == Completed(
        450.0, "C1", 1, command, None, None, 0, attempts=3, latency_ms=450.0
    )
    again = harness.submit(command=command)
    harness.answer("S3", 2, ok=False, value="5", index=8, reason=reason)
    assert again.answer is not None
    assert again.answer.ok is False, "the doubt was about the command before"


@pytest.mark.parametrize("command, reason", CAN_FAIL)
def test_a_duplicated_refusal_does_not_count_for_a_later_attempt(
    command: Command, reason: Reason
) -> None:
    """S1 leads when it is asked for the second time, and takes the command in; and
    then S2 leads.
    """
    harness = ClientHarness()
    operation = harness.submit(command=command)
    harness.redirect("S1", "S2")
    harness.redirect("S2", "S1")
    harness.redirect("S1", "S2")  # the first refusal again
    assert harness.servers() == ["S1", "S2", "S1", "S2"]
    harness.answer("S2", ok=False, value="5", index=8, reason=reason)

    assert operation.answer is not None
    assert operation.answer.ok is None, "the second try may have taken effect"


@pytest.mark.parametrize("command, reason", CAN_FAIL)
def test_in_a_session_a_failed_command_was_never_applied(command: Command, reason: Reason) -> None:
    harness = in_session(command)
    harness.run_to(700)
    harness.answer("S3", 1, ok=False, value="5", index=12, reason=reason)
    answer = harness.events[-1]
    assert isinstance(answer, Completed)
    assert (answer.ok, answer.value, answer.attempts) == (False, "5", 3)


# ---- words


@pytest.mark.parametrize(
    "reply, said",
    [
        (ClientReply("C1", 1, "S1", True, "5", 7), "answers ok, value 5, index 7"),
        (
            ClientReply("C1", 1, "S1", False, "5", 7, None, Reason.MISMATCH),
            "answers failed, the key holds something else, value 5, index 7",
        ),
        (
            ClientReply("C1", 1, "S1", False, None, 7, None, Reason.TOO_LARGE),
            "answers failed, the value would be too large, index 7",
        ),
        (
            ClientReply("C1", 1, "S1", False, reason=Reason.OVERTAKEN),
            "overtaken by a later command: the outcome is unknown",
        ),
        (
            ClientReply("C1", 1, "S1", False, reason=Reason.SESSION_EXPIRED),
            "session expired: the outcome is unknown",
        ),
        (
            ClientReply("C1", 1, "S1", False, leader_id="S2", reason=Reason.NOT_LEADER),
            "not the leader: ask S2",
        ),
        (
            ClientReply("C1", 1, "S1", False, reason=Reason.NOT_LEADER),
            "not the leader: try again later",
        ),
        (
            ClientReply("C1", 1, "S1", False, reason=Reason.TRANSFERRING),
            "leadership is being transferred: try again later",
        ),
    ],
)
def test_a_reply_is_an_answer_an_unknown_outcome_or_a_redirect(
    reply: ClientReply, said: str
) -> None:
    assert message_text(reply) == said


@pytest.mark.parametrize(
    "command, value, said",
    [
        (
            Cas("x", "1", "2"),
            "5",
            "C1 CAS x 1 2 → failed, the key holds something else: 5, index 4, took 9 ms",
        ),
        (
            Append("x", "1"),
            None,
            "C1 APPEND x 1 → failed, the value would be too large, index 4, took 9 ms",
        ),
    ],
)
def test_a_failed_command_has_a_reason(command: Command, value: str | None, said: str) -> None:
    assert outcome_text(Completed(9.0, "C1", 2, command, False, value, 4, 1, 9.0)) == said
