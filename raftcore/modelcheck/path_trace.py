"""Converts a path through a model to the events of a run, for views, checks and widgets."""

from collections.abc import Callable, Mapping

from msgspec.structs import replace

from raftcore.modelcheck.bounds import Bounds
from raftcore.modelcheck.state import (
    CRASH,
    DELIVER,
    DROP,
    DUPLICATE,
    RESTART,
    TIME_OUT,
    Choice,
    Packet,
)
from raftcore.modelcheck.transitions import ModelServerState, Transition
from raftcore.statemachine.state_machine import StateMachine
from raftcore.vocabulary import actions as act
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ClientId, Index, ServerId
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.messages import ClientRequest, Entry
from raftcore.vocabulary.reasons import Reason

STEP_MS = 10.0
"""Time between two steps. A model has no clock, but displays need one."""

UNKNOWN_DELAY_MS = 5 * STEP_MS
"""Delay that displays assume for a packet that is still in flight."""

_ACTIONS: Mapping[str, Callable[[float, ServerId], act.Action]] = {
    TIME_OUT: act.TimeOut,
    CRASH: act.Crash,
    RESTART: act.Restart,
}


class PathTrace:
    """Appends the events of each step to `events`."""

    def __init__(self, bounds: Bounds) -> None:
        self.events: list[Event] = []
        self.now_ms = 0.0
        self._names = bounds.server_ids
        self._session_timeout_ms = bounds.config.session_timeout_ms
        self._send_positions: list[int] = []
        """The position in `events` of each packet in flight, ordered as in ModelState.messages."""
        self._invocations: dict[ClientId, ev.Invoked] = {}
        self._new_machine = bounds.rulebook.server.machine_type
        self._machines: dict[ServerId, StateMachine] = {}
        self._logs_at_stop: dict[ServerId, tuple[Entry, ...]] = {}
        """The log that each server had when it last stopped."""
        for name in self._names:
            self._start_machine(name)

    def add_choice(self, choice: Choice, request: ClientRequest | None) -> None:
        """Add the events of a step, STEP_MS after the previous one.

        `request` is the client's request if the step submits one, and otherwise None.
        """
        kind, place = choice
        self.now_ms += STEP_MS
        if kind in (DELIVER, DROP, DUPLICATE):
            self._add_packet_event(kind, place)
        elif request:
            submit = act.Submit(self.now_ms, request.client_id, request.command, self._names[place])
            self._emit(ev.Acted(self.now_ms, submit))
            invocation = ev.Invoked(
                self.now_ms, request.client_id, request.sequence_num, request.command
            )
            self._invocations[request.client_id] = invocation
            self._emit(invocation)
        elif kind in _ACTIONS:
            self._emit(ev.Acted(self.now_ms, _ACTIONS[kind](self.now_ms, self._names[place])))

    def add_transition(self, transition: Transition) -> None:
        for output in transition.outputs:
            if isinstance(output, ev.Applied):
                self._apply(transition.after, output.index)
            elif isinstance(output, Packet):
                self._send(output)
            elif isinstance(output, ev.Restarted):
                self._restart(output)
            else:
                self._emit(replace(output, at_ms=self.now_ms))
        # Only a running server has a replay key.
        has_stopped = transition.before.replay_key and not transition.after.replay_key
        if has_stopped:
            self._logs_at_stop[transition.before.server] = transition.before.entries

    def _emit(self, event: Event) -> None:
        self.events.append(event)

    def _start_machine(self, name: ServerId) -> None:
        self._machines[name] = self._new_machine(self._session_timeout_ms)

    def _restart(self, event: ev.Restarted) -> None:
        """Add a Restarted event that lists only the entries after the unchanged part of the log."""
        self._start_machine(event.server)
        pairs = zip(self._logs_at_stop[event.server], event.entries, strict=False)
        kept_index = 0
        for old_entry, recovered_entry in pairs:
            if old_entry != recovered_entry:
                break
            kept_index += 1
        self._emit(
            replace(
                event, at_ms=self.now_ms, kept_index=kept_index, entries=event.entries[kept_index:]
            )
        )

    # ---- packets

    def _add_packet_event(self, kind: str, place: int) -> None:
        position = self._send_positions[place]
        send_event = self.events[position]
        assert isinstance(send_event, ev.MessageSent)
        if kind == DUPLICATE:
            self._send(
                Packet(send_event.source, send_event.target, send_event.message),
                copy_of=send_event.id,
            )
            return
        del self._send_positions[place]
        # The time at which the flight ends was unknown when the packet was sent.
        self.events[position] = replace(send_event, deliver_at_ms=self.now_ms)
        if kind == DELIVER:
            self._emit(
                ev.MessageDelivered(
                    self.now_ms,
                    send_event.id,
                    send_event.source,
                    send_event.target,
                    send_event.message,
                )
            )
        else:
            self._emit(
                ev.MessageDropped(
                    self.now_ms,
                    send_event.id,
                    send_event.source,
                    send_event.target,
                    send_event.message,
                    Reason.LOST,
                )
            )

    def _send(self, packet: Packet, copy_of: int = 0) -> None:
        self._send_positions.append(len(self.events))
        message_id = len(self.events) + 1
        self._emit(
            ev.MessageSent(
                self.now_ms, message_id, *packet, self.now_ms + UNKNOWN_DELAY_MS, copy_of
            )
        )

    # ---- the state machine

    def _apply(self, me: ModelServerState, index: Index) -> None:
        """Apply an entry, and answer the client if this leader received its request."""
        entry = me.entries[index - 1]
        (result,) = self._machines[me.server].apply_all(index, (entry,))
        self._emit(
            ev.Applied(
                self.now_ms, me.server, index, result.changed_key, result.new_value, result.repeated
            )
        )
        if me.is_leader and entry.client_id and entry.term == me.current_term:
            invocation = self._invocations[entry.client_id]
            latency_ms = self.now_ms - invocation.at_ms
            answer = (
                invocation.client,
                invocation.sequence_num,
                invocation.command,
                result.ok,
                result.value,
                index,
                1,  # a model's client never retries
                latency_ms,
            )
            self._emit(ev.Completed(self.now_ms, *answer))
