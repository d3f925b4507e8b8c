"""The input of narration: the events of one simulated time, and the views before and after them."""

import re
from collections.abc import Mapping
from functools import cached_property
from typing import cast

from msgspec import Struct
from msgspec.structs import replace

from raftcore.facts.steps import Step, step_at
from raftcore.texts.faults import link_change
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.actions import Action, SetConfig, SetLink
from raftcore.vocabulary.basic_types import Address, Index, Role, ServerId
from raftcore.vocabulary.events import (
    Acted,
    AnyEvent,
    Applied,
    Completed,
    Crashed,
    Halted,
    RoleChanged,
)
from raftcore.vocabulary.link_state import Link

MAX_EVENTS = 1_000
"""The maximum number of simultaneous events to read. Even a busy cluster has far fewer."""

CITATION = re.compile(r" (§|Thesis |Figure )[\d.]+$")
"""The reference that ends a narration."""


class Narration(Struct, frozen=True):
    """A sentence or two that cite the Raft paper, and the things to highlight beside them.

    Attributes:
        servers: The servers and clients that the text is about.
        message: The id of the message that the text is about, or 0.
        entry: The index of the entry that the text is about, in the log of `servers[0]`; or 0.
        refusal: The position in the trace of the refusal that the text is about, or None.
        differs: Whether the text says that a user's rule differs from Raft's.
        is_heal: Whether the text says that the network has healed.
        aside: A part of the text that a story leaves out, such as a general remark.
    """

    text: str
    servers: tuple[Address, ...] = ()
    message: int = 0
    entry: Index = 0
    refusal: int | None = None
    differs: bool = False
    is_heal: bool = False
    aside: str = ""


class Moment:
    """The events of one simulated time: what happens at once, mostly from one cause.

    If actions were taken at that time, the moment is about the latest one, and its events begin
    with that action.

    Attributes:
        first: The position of `events[0]` in the trace.
        end: The position after the last event that is considered.
        events: The events to narrate.
        action: The latest action at this time, if any.
        other_actions: The actions before it at the same time.
        hides_fates: Whether a sentence must not say what a leader may commit.
        only_logs: Whether sentences leave out what entries hold, as in an exam problem.
    """

    def __init__(
        self, trace: Trace, end: int, *, hides_fates: bool = False, only_logs: bool = False
    ) -> None:
        self.trace = trace
        self.hides_fates = hides_fates
        self.only_logs = only_logs
        self.end = end
        at_ms = trace[end - 1].at_ms
        begin = end - 1
        while begin > max(end - MAX_EVENTS, 0) and trace[begin - 1].at_ms == at_ms:
            begin -= 1
        self._begin = begin
        actions = _chosen_actions(trace, begin, end)
        self.first = max(actions, default=begin)
        self.events = cast("tuple[AnyEvent, ...]", tuple(trace[self.first : end]))
        self.action = actions.pop(self.first, None)
        self.other_actions = list(actions.values())

    @cached_property
    def after(self) -> ClusterView:
        """The cluster after all these events."""
        return self.trace.view_after(self.end)

    def repeats(self, server: ServerId, first: Index, last: Index) -> list[Index]:
        """The entries in this range that the server has skipped, since it knew their commands."""
        return [
            event.index
            for event in self.events
            if isinstance(event, Applied)
            and event.repeated
            and event.server == server
            and first <= event.index <= last
        ]

    def answer_before(self, position: int, client: Address) -> Completed | None:
        """The client's latest answer at this time before the position, even before an action."""
        for event in reversed(self.trace[self._begin : position]):
            if type(event) is Completed and event.client == client:
                return event
        return None

    def role_changes(self) -> dict[ServerId, RoleChanged]:
        """Each server's last transition of Figure 4 at this time, whichever action it follows."""
        changes: dict[ServerId, RoleChanged] = {}
        for position, event in enumerate(self.trace[self._begin : self.end], self._begin):
            if isinstance(event, Crashed | Halted):  # The server no longer has that role.
                changes.pop(event.server, None)
            elif type(event) is RoleChanged:
                old_role = self.trace.view_after(position).servers[event.server].role
                if event.role is not Role.FOLLOWER or old_role is not Role.FOLLOWER:
                    changes[event.server] = event
        return changes


def _chosen_actions(trace: Trace, begin: int, end: int) -> dict[int, Action]:
    """The actions by position, without those by which a dial keeps a link as it was."""
    actions: dict[int, Action] = {}
    links_before_dial: Mapping[tuple[Address, Address], Link] = {}
    for position, event in enumerate(trace[begin:end], begin):
        if not isinstance(event, Acted):
            continue
        action = event.action
        if isinstance(action, SetLink):
            link = links_before_dial.get((action.source, action.target))
            if link and replace(link, **link_change(action)) == link:
                continue
        actions[position] = action
        is_dial = isinstance(action, SetConfig)
        links_before_dial = trace.view_after(position).links if is_dial else {}
    return actions


class EventContext:
    """The event `moment.events[place]`, with ways to look up its neighbours in the moment."""

    def __init__(self, moment: Moment, place: int) -> None:
        self.moment = moment
        self.place = place

    @property
    def position(self) -> int:
        """The event's position in the trace."""
        return self.moment.first + self.place

    @cached_property
    def before(self) -> ClusterView:
        """The cluster just before the event."""
        return self.moment.trace.view_after(self.position)

    @property
    def after(self) -> ClusterView:
        """The cluster after the whole moment."""
        return self.moment.after

    @cached_property
    def step(self) -> Step:
        """The step of a server to which the event belongs, with its cause if that is known."""
        return step_at(self.moment.trace, self.position)

    def server(self, name: ServerId) -> ServerView:
        """A server just before the event."""
        return self.before.servers[name]

    def later[E: AnyEvent](self, kind: type[E], server: Address) -> list[E]:
        """The moment's later events of this kind that have `server` as their server or source."""
        candidates = (
            event for event in self.moment.events[self.place + 1 :] if isinstance(event, kind)
        )
        return [
            event
            for event in candidates
            if server in (getattr(event, "server", None), getattr(event, "source", None))
        ]


def split_citation(text: str) -> tuple[str, str]:
    """The text without its last full stop, and the reference that follows it."""
    match = CITATION.search(text)
    citation = match[0] if match else ""
    return text.removesuffix(citation).removesuffix("."), citation


def about_step(text: str, step: Step, entry: Index = 0) -> Narration:
    """A narration that highlights a server, and the message that it handles with its sender."""
    if step.delivery is None:
        return Narration(text, (step.server,), entry=entry)
    return Narration(text, (step.server, step.delivery.source), step.delivery.id, entry)
