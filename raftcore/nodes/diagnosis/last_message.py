"""Adds to a violation the message that a node had received just before it."""

from collections.abc import Sequence

from msgspec.structs import replace

from raftcore.checks.invariants.elections import ElectionSafety
from raftcore.checks.violation import Violation
from raftcore.nodes.diagnosis.exchanges import join_sentences, last_received
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId


def with_last_message(trace: Trace, found: Violation) -> Violation:
    """The violation with the message that led up to it, if a node's step has caused it."""
    if not found.evidence:
        return found
    end = found.evidence[-1] + 1
    event = trace[end - 1]
    server = event.source if type(event) is ev.MessageSent else getattr(event, "server", "")
    view = trace.view_after(end)
    names_its_message = type(event) is ev.UnsafeStep
    if names_its_message or server not in view.servers or not view.has_nodes:
        return found
    if found.property == ElectionSafety.name:  # either leader may have made the mistake
        elections = zip(found.servers, found.evidence, strict=True)
        wins = [_message_before_win(trace[: at + 1], leader) for leader, at in elections]
        return replace(found, sentence=join_sentences(found.sentence, *wins))
    return replace(
        found, sentence=join_sentences(found.sentence, last_received(trace[:end], server))
    )


def _message_before_win(events: Sequence[ev.Event], leader: ServerId) -> str:
    """What the leader had received when it won, which is the last event; "" if nothing."""
    received = last_received(events, leader)
    return received and f"When it won at {events[-1].at_ms:,.1f} ms, {received}"
