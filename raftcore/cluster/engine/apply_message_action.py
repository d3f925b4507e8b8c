"""Applies the actions that affect a single message; apply_action.py applies the others.

A `flight` is the MessageSent event of a message that has not arrived yet.
"""

from collections.abc import Callable, Mapping
from typing import Any

from raftcore.arguments.server_names import plain_name
from raftcore.cluster.state.world import SimWorld
from raftcore.errors import ControlError
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.events import MessageDelivered, MessageDropped, MessageSent
from raftcore.vocabulary.reasons import Reason


def apply_drop_message(world: SimWorld, action: act.DropMessage) -> None:
    flight = _find_message(world, action)
    world.emit_action(action)
    world.network.take(flight)
    world.network.drop(flight, Reason.LOST)


def apply_duplicate_message(world: SimWorld, action: act.DuplicateMessage) -> None:
    flight = _find_message(world, action)
    world.emit_action(action)
    world.network.duplicate(flight)


def apply_hold_message(world: SimWorld, action: act.HoldMessage) -> None:
    flight = _find_unheld_message(world, action)
    world.emit_action(action)
    world.network.hold(flight)


def apply_release_message(world: SimWorld, action: act.ReleaseMessage) -> None:
    flight = _find_message(world, action)
    world.emit_action(action)
    world.network.release(flight)


def apply_delay_message(world: SimWorld, action: act.DelayMessage) -> None:
    flight = _find_unheld_message(world, action)
    world.emit_action(action)
    world.network.delay(flight, action.by_ms)


def oldest_message(view: ClusterView, sender: Any, receiver: Any) -> int:
    """The id of the oldest message on its way between these two. Raises ControlError."""
    source = plain_name(sender)
    target = plain_name(receiver)
    flights = view.messages.values()
    ids = [flight.id for flight in flights if (flight.source, flight.target) == (source, target)]
    if not ids:
        raise ControlError(
            f"no message from {source} to {target} is on its way; see view.messages. A server "
            "sends once its disk has synced, so you may have to let a millisecond pass"
        )
    return min(ids)


def _find_unheld_message(world: SimWorld, action: act.MessageAction) -> MessageSent:
    """The message that the action names. Raises ControlError if it is held or has arrived."""
    if action.message in world.network.held:
        raise ControlError(f"message {action.message} is already held; release it, or drop it")
    return _find_message(world, action)


def _find_message(world: SimWorld, action: act.MessageAction) -> MessageSent:
    """The message that the action names. Raises ControlError if it has arrived."""
    if not world.network.has_ids:
        raise ControlError(
            "this cluster's messages have no ids, because it keeps no trace; create it without "
            "trace=False"
        )
    flight = world.network.find(action.message)
    if flight is None:
        raise ControlError(
            f"{_describe_fate(world, action.message)}; view.messages lists those that have not "
            "arrived yet"
        )
    return flight


def _describe_fate(world: SimWorld, message_id: int) -> str:
    """Say why a message is not in flight: it was delivered, dropped, or not sent yet."""
    if message_id > world.network.last_id:
        return f"there is no message {message_id} yet"
    for event in reversed(world.trace or ()):
        if isinstance(event, MessageDelivered | MessageDropped) and event.id == message_id:
            if isinstance(event, MessageDelivered):
                fate = "was delivered"
            else:
                fate = f"was dropped ({event.reason.value})"
            return (
                f"message {message_id} from {event.source} to {event.target} {fate} at "
                f"{event.at_ms:,.0f} ms"
            )
    return f"message {message_id} is no longer in flight"


MESSAGE_HANDLERS: Mapping[type, Callable[[SimWorld, Any], None]] = {
    act.DropMessage: apply_drop_message,
    act.DuplicateMessage: apply_duplicate_message,
    act.HoldMessage: apply_hold_message,
    act.ReleaseMessage: apply_release_message,
    act.DelayMessage: apply_delay_message,
}
