"""Adds to a violation the message that a node had received just before it."""

from collections.abc import Sequence

from msgspec.structs import replace

from raftcore.checks.invariants.elections import ElectionSafety
from raftcore.checks.violation import Violation
from raftcore.nodes.diagnosis.exchanges import join_sentences, last_received
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId


def with_last_message(trace: Trace, violation: Violation) -> Violation:
    """Add the message that led up to the violation, if a node's step caused it."""
    if not violation.evidence:
        return violation
    end = violation.evidence[-1] + 1
    event = trace[end - 1]
    server = event.source if type(event) is ev.MessageSent else getattr(event, "server", "")
    view = trace.view_after(end)
    names_its_message = type(event) is ev.UnsafeStep
    if names_its_message or server not in view.servers or not view.has_nodes:
        return violation
    if violation.property == ElectionSafety.name:  # either leader may have made the mistake
        elections = zip(violation.servers, violation.evidence, strict=True)
        wins = [_message_before_win(trace[: at + 1], leader) for leader, at in elections]
        return replace(violation, sentence=join_sentences(violation.sentence, *wins))
    return replace(
        violation, sentence=join_sentences(violation.sentence, last_received(trace[:end], server))
    )


def _message_before_win(events: Sequence[ev.Event], leader: ServerId) -> str:
    """Describe the last message before the leader's win, which is the last event, or ""."""
    last_input = last_received(events, leader)
    return last_input and f"When it won at {events[-1].at_ms:,.1f} ms, {last_input}"
