"""Converts a path through a model to the events of a run, so that views, checks and widgets work
for both.
"""

from collections.abc import Callable, Mapping
from itertools import takewhile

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
        # the position of the MessageSent event of each packet in flight, in the order of
        # ModelState.messages
        self._sent: list[int] = []
        self._invoked: dict[ClientId, ev.Invoked] = {}
        self._new_machine = bounds.rulebook.server.machine_type
        self._machines: dict[ServerId, StateMachine] = {}
        # of stopped servers, as they were before
        self._logs: dict[ServerId, tuple[Entry, ...]] = {}
        for name in self._names:
            self._start_machine(name)

    def add_choice(self, choice: Choice, request: ClientRequest | None) -> None:
        """Add the events of a step, STEP_MS after the previous one.

        `request`: what the client submits, if it is such a step.
        """
        kind, place = choice
        self.now_ms += STEP_MS
        if kind in (DELIVER, DROP, DUPLICATE):
            self._add_packet_event(kind, place)
        elif request:
            self._emit(
                ev.Acted(
                    self.now_ms,
                    act.Submit(self.now_ms, request.client_id, request.command, self._names[place]),
                )
            )
            self._invoked[request.client_id] = invoked = ev.Invoked(
                self.now_ms, request.client_id, request.sequence_num, request.command
            )
            self._emit(invoked)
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
        if transition.before.replay_key and not transition.after.replay_key:
            self._logs[transition.before.server] = transition.before.entries

    def _emit(self, event: Event) -> None:
        self.events.append(event)

    def _start_machine(self, name: ServerId) -> None:
        self._machines[name] = self._new_machine(self._session_timeout_ms)

    def _restart(self, event: ev.Restarted) -> None:
        """Add a Restarted event with what the crash preserved of the log, and what the recovery
        found instead of the rest.
        """
        self._start_machine(event.server)
        pairs = zip(self._logs[event.server], event.entries, strict=False)
        kept_index = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
        self._emit(
            replace(
                event, at_ms=self.now_ms, kept_index=kept_index, entries=event.entries[kept_index:]
            )
        )

    # ---- packets

    def _add_packet_event(self, kind: str, place: int) -> None:
        position = self._sent[place]
        sent = self.events[position]
        assert isinstance(sent, ev.MessageSent)
        if kind == DUPLICATE:
            self._send(Packet(sent.source, sent.target, sent.message), copy_of=sent.id)
            return
        del self._sent[place]
        self.events[position] = replace(sent, deliver_at_ms=self.now_ms)  # it was unknown until now
        if kind == DELIVER:
            self._emit(
                ev.MessageDelivered(self.now_ms, sent.id, sent.source, sent.target, sent.message)
            )
        else:
            self._emit(
                ev.MessageDropped(
                    self.now_ms, sent.id, sent.source, sent.target, sent.message, Reason.LOST
                )
            )

    def _send(self, packet: Packet, copy_of: int = 0) -> None:
        self._sent.append(len(self.events))
        number = len(self.events) + 1
        self._emit(
            ev.MessageSent(self.now_ms, number, *packet, self.now_ms + UNKNOWN_DELAY_MS, copy_of)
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
            invoked = self._invoked[entry.client_id]
            took_ms = self.now_ms - invoked.at_ms
            answer = (
                invoked.client,
                invoked.sequence_num,
                invoked.command,
                result.ok,
                result.value,
                index,
                1,
                took_ms,
            )
            self._emit(ev.Completed(self.now_ms, *answer))
