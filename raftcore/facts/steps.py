"""Pairs what a server did with its cause, from the trace alone.

Usually the cause is the delivery just before. After a pause or a sync there are several, which the
server has handled in order. Its events are then matched to those causes twice, as early as possible
and as late as possible, and a cause is known only where both agree.
"""

from bisect import bisect_right
from collections.abc import Callable, Sequence
from functools import partial
from weakref import WeakKeyDictionary

from msgspec import Struct

from raftcore.facts.bursts import MAX_EVENTS, Burst, Cause, Timeout, burst_at, goes_on, server_at
from raftcore.facts.effects import begins_step, can_answer, can_cause, continues_step, is_immediate
from raftcore.trace.trace import Trace
from raftcore.trace.view import ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.messages import Message

__all__ = ["Step", "Timeout", "step_at", "step_behind"]

_STATE_CHANGES = (
    ev.RoleChanged | ev.VoteGranted | ev.EntriesAppended | ev.LogTruncated | ev.SnapshotInstalled
)


class Step(Struct, frozen=True):
    """What a server did about one message, one timeout or the end of one sync.

    Attributes:
        cause: The delivery, also if it has waited; a Timeout; the Synced event; None if unknown.
        positions: Those of `events` in the trace.
        events: What it did. If it had to sync, what it sends and applies follows in a later step.
        before: The server before those events.
        after: The server after them.
    """

    server: ServerId
    cause: Cause
    positions: range
    events: Sequence[ev.Event]
    before: ServerView
    after: ServerView

    @property
    def delivery(self) -> ev.MessageDelivered | None:
        """The cause, if it is known to be a delivery."""
        return self.cause if isinstance(self.cause, ev.MessageDelivered) else None

    @property
    def message(self) -> Message | None:
        """The message that the server handled, if that is known."""
        return self.cause.message if isinstance(self.cause, ev.MessageDelivered) else None


class _Effect(Struct):
    """Events that have one cause, and the range in which that is in a list of causes."""

    positions: range
    can_follow: Callable[[Cause], bool] = bool
    begins_step: bool = False
    is_immediate: bool = False
    earliest: int = 0
    latest: int = 0


_latest_matches: WeakKeyDictionary[Trace, tuple[Burst, list[_Effect]]] = WeakKeyDictionary()
"""Callers ask about one event after another, and a burst after a long pause has thousands."""


def step_at(trace: Trace, position: int) -> Step:
    """The step with this event, which is a server's own, or a message to or from a server."""
    burst, effects = _matched_burst(trace, position)
    effect = effects[bisect_right(effects, position, key=lambda effect: effect.positions.start) - 1]
    cause = burst.causes[effect.earliest] if effect.earliest == effect.latest else None
    return _step(trace, burst.server, cause, effect.positions)


def step_behind(trace: Trace, position: int) -> Step | None:
    """The step that made the reply which this event sends, delivers or drops; None if unknown."""
    send_position = _first_sending(trace, position)
    if send_position is None:
        return None
    burst = burst_at(trace, send_position)
    bursts = [burst] if burst.held_from is None else [burst_at(trace, burst.held_from), burst]
    if bursts[0].causes[0] is None and burst.held_from is not None:
        return None  # The requests of the replies that were held are unknown.
    request = _answered_request(trace, send_position, bursts)
    for origin in bursts:
        if request and request in origin.causes:
            return _step_of_delivery(trace, origin.positions.start, request)
    return None


def _step(trace: Trace, server: ServerId, cause: Cause, positions: range) -> Step:
    before = server_at(trace, positions.start, server)
    after = server_at(trace, positions.stop, server)
    return Step(server, cause, positions, trace[positions.start : positions.stop], before, after)


def _matched_burst(trace: Trace, position: int) -> tuple[Burst, list[_Effect]]:
    """The burst with this event, and its events in groups that have the same possible causes."""
    burst, effects = _latest_matches.get(trace, (None, []))
    if burst and position in burst.positions and not goes_on(trace, burst.positions.stop):
        return burst, effects
    burst = burst_at(trace, position)
    if burst.causes in ([trace[burst.positions.start]], [None]):  # There is nothing to tell apart.
        return burst, [_Effect(burst.positions)]
    effects = _effects(trace, burst)
    if not _match(effects, burst.causes):
        effects = [_Effect(burst.positions, latest=len(burst.causes))]
    groups = effects[:1]
    for effect in effects[1:]:
        group = groups[-1]
        if (effect.earliest, effect.latest) == (group.earliest, group.latest):
            group.positions = range(group.positions.start, effect.positions.stop)
        else:
            groups.append(effect)
    _latest_matches[trace] = burst, groups
    return burst, groups


def _effects(trace: Trace, burst: Burst) -> list[_Effect]:
    effects: list[_Effect] = []
    previous = trace[burst.positions.start]
    for position in burst.positions:
        event = trace[position]
        view = trace.view_after(position)
        server = server_at(trace, position, burst.server)
        can_follow = partial(can_cause, event=event, view=view, server=server)
        if effects and continues_step(previous, event, server):
            effects[-1].positions = range(effects[-1].positions.start, position + 1)
            if isinstance(previous, ev.LogTruncated):  # Only the new entries reveal the message.
                effects[-1].can_follow = can_follow
        else:
            is_new = begins_step(previous, event, server)
            is_first = is_immediate(event, view, server)
            effects.append(_Effect(range(position, position + 1), can_follow, is_new, is_first))
        previous = event
    return effects


def _match(effects: Sequence[_Effect], causes: Sequence[Cause]) -> bool:
    """Set each effect's earliest and latest cause, keeping both in order. False if none fits."""
    index = 0
    for effect in effects:
        if effect is not effects[0] and _needs_next_cause(effect, causes[index]):
            index += 1
        while index < len(causes) and not effect.can_follow(causes[index]):
            index += 1
        if index >= len(causes):
            return False
        effect.earliest = index
    index = len(causes) - 1
    for effect in reversed(effects):
        while not effect.can_follow(causes[index]):
            index -= 1
        if effect.is_immediate and causes[effect.earliest]:
            index = effect.earliest
        effect.latest = index
        if _needs_next_cause(effect, causes[index]):
            index -= 1
    return True


def _needs_next_cause(effect: _Effect, cause: Cause) -> bool:
    """The end of a sync has two effects: it releases what was held, and then causes a step."""
    return effect.begins_step and not isinstance(cause, ev.Synced)


def _first_sending(trace: Trace, position: int) -> int | None:
    """The position at which this event's message was sent, or the original if it is a duplicate."""
    message_id = getattr(trace[position], "id", None)
    for place in range(position, max(position - MAX_EVENTS, -1), -1):
        event = trace[place]
        if isinstance(event, ev.MessageSent) and event.id == message_id:
            if not event.copy_of:
                return place
            message_id = event.copy_of
    return None


def _answered_request(trace: Trace, position: int, bursts: Sequence[Burst]) -> Cause:
    """The request that a reply answers, given that a server answers its requests in order."""
    reply = trace[position]
    assert isinstance(reply, ev.MessageSent)
    causes = [cause for burst in bursts for cause in burst.causes]
    view = trace.view_after(position)
    effects = []
    for place in bursts[-1].positions:
        sent = trace[place]
        if not isinstance(sent, ev.MessageSent) or sent.copy_of:
            continue
        if (sent.target, type(sent.message)) == (reply.target, type(reply.message)):
            can_follow = partial(can_answer, sent, view=view)
            effects.append(_Effect(range(place, place + 1), can_follow, begins_step=True))
    if not _match(effects, causes):
        return None
    [effect] = [effect for effect in effects if position in effect.positions]
    return causes[effect.earliest] if effect.earliest == effect.latest else None


def _step_of_delivery(trace: Trace, position: int, delivery: Cause) -> Step | None:
    """The step for a delivery that the burst at this position has handled, even without events."""
    burst, effects = _matched_burst(trace, position)
    index = burst.causes.index(delivery)
    start = next(
        (effect.positions.start for effect in effects if effect.latest >= index),
        burst.positions.stop,
    )
    positions = range(start, start)
    for effect in effects:
        if effect.earliest == index == effect.latest:
            positions = effect.positions
        elif effect.earliest <= index <= effect.latest:
            events = trace[effect.positions.start : effect.positions.stop]
            if any(isinstance(event, _STATE_CHANGES) for event in events):
                return None  # It is unknown whether they happened before this step or after it.
    return _step(trace, burst.server, delivery, positions)
