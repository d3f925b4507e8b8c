"""Finds the likely cause when a node makes no progress, or sends too much.

A "departure" is a step in which a node did not do what Figure 2 says, such as a vote that it should
have granted. A "remedy" is a later event which shows that it followed the rule after all.

Correct Rafts depart from Figure 2 too. So a departure is blamed only if it fits the kind of the
failure, concerns the servers that were stuck, and was never remedied. Without such a departure, the
report says only what was observed.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from raftcore.checks.causes import (
    DEPOSED,
    NO_LEADER,
    NOT_APPLIED,
    STUCK,
    TOO_MANY_BYTES,
    TOO_MANY_MESSAGES,
    Cause,
)
from raftcore.checks.violation import Violation
from raftcore.explain.connectivity import is_running, reachable_voters
from raftcore.nodes.diagnosis.exchanges import (
    join_sentences,
    last_received,
    opaque_entries,
    opaque_tally,
    repeated_entry,
    repeated_exchange,
    who_stalls,
)
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, latest_leader_among
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, ServerId
from raftcore.vocabulary.errors import RUNAWAY
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply, PreVote
from raftcore.vocabulary.facts import Facts
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.step_rules import ProgressRule as Rule

GRACE_MS = 300.0
"""How long a correct Raft may take to make up for a departure."""

RECENT_MS = 3_000.0
"""The cause of a stuck run repeats, so it must also occur within this time before the failure."""

HELD_LOCK_MS = 1_500.0
"""A lock that still blocks its server is noted again within this time."""


# ---- what makes up for a departure

Remedy = Callable[[ev.Departed, Any], bool]
"""Whether this later event shows that the server follows the rule after all."""


def _emits(kind: type[ev.ServerEvent], holds: Callable[[Any], object] = bool) -> Remedy:
    """The remedy that the server emits an event of this kind, for which `holds` is true."""
    return lambda step, event: (
        type(event) is kind and event.server == step.server and bool(holds(event))
    )


def _sends(*kinds: type, flag: str = "") -> Remedy:
    """The remedy that the server sends such a message, in which the field `flag` is true."""
    return lambda step, event: (
        type(event) is ev.MessageSent
        and event.source == step.server
        and isinstance(event.message, kinds)
        and (not flag or getattr(event.message, flag))
    )


def _changes_progress(step: ev.Departed, event: ev.Event) -> bool:
    return (
        type(event) is ev.ProgressChanged
        and (event.server, event.follower) == (step.server, step.peer)
        and event.next_index > event.match_index
    )


_requests_vote = _sends(RequestVote, PreVote)
_grants_vote = _sends(RequestVoteReply, flag="vote_granted")

# The rules that each activity depends on, with the remedy for a departure from each.
FOLLOWING: Mapping[Rule, Remedy] = {
    Rule.ADOPT_TERM: _emits(ev.RoleChanged),
    Rule.FOLLOW: _emits(ev.LeaderRecognized),
    Rule.SEND_HEARTBEATS: _sends(AppendEntries),
}
ELECTING: Mapping[Rule, Remedy] = {
    Rule.GRANT_VOTE: lambda step, event: _grants_vote(step, event) and event.target == step.peer,
    Rule.RANDOM_TIMEOUT: _grants_vote,
    Rule.KEEP_ELECTION_TIMER: lambda step, event: (
        _requests_vote(step, event) or _emits(ev.TimerSet)(step, event)
    ),
    Rule.LEAVE_ELECTION_TIMER: _requests_vote,
    Rule.START_ELECTION: _requests_vote,
    Rule.LEAD: _emits(ev.RoleChanged, lambda event: event.role is LEADER),
}
REPLICATING: Mapping[Rule, Remedy] = {
    Rule.ANSWER_LEADER: _sends(AppendEntriesReply, InstallSnapshotReply),
    Rule.ACCEPT_ENTRIES: _sends(AppendEntriesReply, flag="success"),
    Rule.REPORT_MATCH: lambda step, event: (
        type(event) is ev.Committed and event.server == step.peer
    ),
    Rule.LOWER_NEXT_INDEX: _changes_progress,
    Rule.RAISE_NEXT_INDEX: _changes_progress,
    Rule.RAISE_MATCH_INDEX: _changes_progress,
    Rule.RESET_MATCH_INDEX: _emits(ev.Committed),
    Rule.SEND_SNAPSHOT: _sends(InstallSnapshot),
    Rule.INSTALL_SNAPSHOT: _emits(ev.SnapshotInstalled),
}
COMMITTING: Mapping[Rule, Remedy] = {
    Rule.APPEND_COMMAND: _emits(ev.EntriesAppended),
    Rule.LEADER_COMMIT: _emits(ev.Committed),
    Rule.FOLLOWER_COMMIT: _emits(ev.Committed),
    Rule.APPLY: _emits(ev.Applied),
}
STAYING: Mapping[Rule, Remedy] = {
    Rule.SEND_HEARTBEATS: FOLLOWING[Rule.SEND_HEARTBEATS],
    Rule.RESET_ELECTION_TIMER: _emits(ev.TimerSet),
}
RECOGNISED: Mapping[Rule, Remedy] = {
    Rule.LEAD: lambda _, event: type(event) is ev.RoleChanged and event.role is LEADER,
    Rule.ACCEPT_ENTRIES: _emits(ev.Applied),
    Rule.INSTALL_SNAPSHOT: _emits(ev.LogSaved),
}
"""For an opaque node in which the lab has recognised Figure 2."""

LASTING = (
    Rule.KEEP_ELECTION_TIMER,
    Rule.START_ELECTION,
    Rule.SEND_HEARTBEATS,
    Rule.RESET_MATCH_INDEX,
)
"""One such departure does harm until it is made up for. The others must keep happening."""


def likely_cause(trace: Trace, failure: Violation) -> Cause | None:
    """The cause of a failure at the end of this trace; None without nodes, or if none is found."""
    kind = failure.property
    at_ms = failure.at_ms
    if kind not in (*STUCK, DEPOSED, TOO_MANY_MESSAGES, TOO_MANY_BYTES, RUNAWAY):
        return None
    view = trace.view_at(at_ms)
    if not view.has_nodes:
        return None
    events = trace[: trace.position_at(at_ms)]
    group = _largest_group(view)
    # Each branch finds `step`, the departure to blame, and `traffic`, what the messages show.
    can_read_messages = view.known >= Facts.FIGURE_2
    if kind == DEPOSED:
        step = _held_lock(view, group) or _why_deposed(trace, events)
        if step is None:
            return _first_to_leave(events)
        traffic = ""
    elif not can_read_messages:  # the lab can still count them
        traffic = _opaque_traffic(trace, events, view, group, kind)
        step = None
        if kind in STUCK:
            step = _held_lock(view, group) or _first_departure(events, view, RECOGNISED, group)
    elif kind in STUCK:
        step = _why_stuck(events, view, group)
        traffic = _recent_stall(trace, events, view, group)
    else:
        # messages that multiply end a run within a few round trips
        grace_ms = GRACE_MS / 3 if kind == RUNAWAY else GRACE_MS
        step = _first_departure(events, view, REPLICATING, group, grace_ms)
        entry = repeated_entry(events, view.servers) if kind == TOO_MANY_BYTES else ""
        traffic = entry or repeated_exchange(events, view.servers)
    if step:
        step = _kept_match_index(step, view) or step
        sentence = f"{step.sentence}. {traffic}" if traffic and kind not in STUCK else step.sentence
        return Cause(step.at_ms, sentence, (step.server,), str(step.rule), is_likely=True)
    progress = _last_progress(events, view, group, kind) if kind in STUCK else None
    if progress:
        return replace(progress, sentence=join_sentences(traffic, progress.sentence))
    if kind == RUNAWAY and can_read_messages:  # its own sentence names the timer or the message
        return None
    return Cause(at_ms, traffic) if traffic else None


def _opaque_traffic(
    trace: Trace, events: Sequence[ev.Event], view: ClusterView, group: list[ServerId], kind: str
) -> str:
    """What opaque nodes have sent most; "" if they have sent nothing that bears on the failure."""
    if kind == TOO_MANY_BYTES:
        return opaque_entries(events, view.servers)
    recent = events[trace.position_at(max(view.at_ms - RECENT_MS, 0)) :]
    if not latest_leader_among(view, group):  # each election has a new term, so no message repeats
        return f"lately {opaque_tally(recent, group)}"
    among = _leader_and_behind(view, group) if kind == NOT_APPLIED else view.servers
    exchange = repeated_exchange(recent, among)
    return exchange and f"lately {exchange}"


def _held_lock(view: ClusterView, group: list[ServerId]) -> ev.Departed | None:
    """The note that a server of the group was blocked by its own lock just before the failure."""
    for name in group:
        for step in view.servers[name].departures:
            if step.rule is Rule.RELEASE_LOCK and step.at_ms > view.at_ms - HELD_LOCK_MS:
                return step
    return None


def _first_to_leave(events: Sequence[ev.Event]) -> Cause | None:
    """Which server first left the last leader's term or role, and what it had last received."""
    changes = [(at, one) for at, one in enumerate(events) if type(one) is ev.RoleChanged]
    wins = [(at, change) for at, change in changes if change.role is LEADER]
    if not wins:
        return None
    won_at, win = wins[-1]
    for position, change in changes:
        if position > won_at and (change.term > win.term or change.server == win.server):
            action = f"entered term {change.term}" if change.term > win.term else "stepped down"
            received = last_received(events[: position + 1], change.server)
            return Cause(change.at_ms, join_sentences(f"{change.server} {action}", received))
    return None


def _last_progress(
    events: Sequence[ev.Event], view: ClusterView, group: list[ServerId], kind: str
) -> Cause | None:
    """Since when the run has been stuck, counted from the last fault or repair at the earliest.

    None if there was progress until shortly before the failure.
    """
    since_ms = _last_fault_or_repair_ms(events)
    received = ""
    if kind == NO_LEADER or not latest_leader_among(view, group):
        stall = "No server has become leader"
        wins = (one.at_ms for one in events if type(one) is ev.RoleChanged and one.role is LEADER)
        since_ms = max([since_ms, *wins])
    else:
        server = furthest_behind(view, group)
        stall = f"{server} has applied nothing"
        end = 0  # the position after the last event in which it applied something
        for position, event in enumerate(events):
            if not isinstance(event, ev.Applied | ev.SnapshotInstalled):
                continue
            if event.server == server and event.at_ms >= since_ms:
                end = position + 1
        if end:
            since_ms = events[end - 1].at_ms
            received = _rollback(events[:end], server) or last_received(events[:end], server)
    if view.at_ms - since_ms < 2 * view.config.election_timeout_ms[1]:
        return None
    when = f", when {received}" if received else ""
    return Cause(since_ms, f"{stall} since {since_ms:,.1f} ms{when}")


def _rollback(events: Sequence[ev.Event], server: ServerId) -> str:
    """A clause if the last event is a snapshot that took this server's store back; otherwise ""."""
    *earlier, last = events
    if type(last) is not ev.SnapshotInstalled:
        return ""
    index = last.last_included_index
    steps = (one for one in reversed(earlier) if isinstance(one, ev.Applied | ev.Restarted))
    before = next((one for one in steps if one.server == server), None)
    if type(before) is ev.Applied and before.index > index:
        return (
            f"it applied a snapshot that took its store back from index {before.index} to {index}"
        )
    return ""


def _largest_group(view: ClusterView) -> list[ServerId]:
    """The largest group that one server can reach, from which progress is expected."""
    running = filter(is_running, view.servers.values())
    groups = (reachable_voters(view, server, view.configuration) for server in running)
    return max(groups, key=len, default=[])


def furthest_behind(view: ClusterView, group: Collection[ServerId]) -> ServerId:
    """The server of the group that has applied least. In a tie, the first by name."""
    return min(sorted(group), key=lambda name: view.servers[name].last_applied)


def _leader_and_behind(view: ClusterView, group: list[ServerId]) -> list[ServerId]:
    """The leader and the server that is furthest behind; all of the group if they are not two."""
    leader = latest_leader_among(view, group)
    behind = furthest_behind(view, group)
    return [leader.id, behind] if leader and leader.id != behind else group


def _why_stuck(
    events: Sequence[ev.Event], view: ClusterView, group: list[ServerId]
) -> ev.Departed | None:
    """The departure that keeps the group from electing a leader, or from applying its log."""
    leader = latest_leader_among(view, group)
    if leader is None:
        return _first_departure(events, view, {**FOLLOWING, **ELECTING}, group)
    behind = [
        server.id
        for server in map(view.servers.__getitem__, group)
        if server.leader != leader.id or server.last_applied < leader.log.last_index
    ]
    rules = {**FOLLOWING, **REPLICATING, **COMMITTING}
    return _first_departure(events, view, rules, {leader.id, *behind})


def _why_deposed(trace: Trace, events: Sequence[ev.Event]) -> ev.Departed | None:
    """Find a rule departure by the leader or the candidate before the last election."""
    for event in reversed(events):
        if type(event) is ev.RoleChanged and event.role is CANDIDATE:
            end = trace.position_before(event.at_ms)
            view = trace.view_after(end)
            servers = [event.server, *(leader.id for leader in view.leaders)]
            return _first_departure(events[:end], view, STAYING, servers, grace_ms=0)
        if type(event) is ev.RoleChanged and event.role is LEADER:
            break
    return None


def _first_departure(
    events: Sequence[ev.Event],
    view: ClusterView,
    remedies: Mapping[Rule, Remedy],
    servers: Collection[ServerId],
    grace_ms: float = GRACE_MS,
) -> ev.Departed | None:
    """The first departure of these servers from these rules that is still in effect."""
    calm_ms = _last_fault_or_repair_ms(events)
    recent_ms = max(calm_ms, view.at_ms - RECENT_MS)
    open_steps = []
    for name in servers:
        server = view.servers[name]
        for last in server.departures:
            is_lasting = last.rule in LASTING
            is_recent = is_lasting or last.at_ms >= recent_ms
            fits_term = last.rule in ELECTING or last.term == server.current_term
            # a deposed leader's heartbeats come from outside the group
            fits_group = last.peer in (None, *servers) or last.rule is Rule.LEAVE_ELECTION_TIMER
            if not (last.rule in remedies and is_recent and fits_term and fits_group):
                continue
            for step in _unremedied(events, last, remedies[last.rule], view.config.sync_ms):
                is_remedy_overdue = step.at_ms <= view.at_ms - grace_ms
                if is_remedy_overdue and (is_lasting or step.at_ms >= calm_ms):
                    open_steps.append(step)
    return min(open_steps, key=lambda step: (step.at_ms, step.server), default=None)


def _kept_match_index(step: ev.Departed, view: ClusterView) -> ev.Departed | None:
    """Find the step that kept an old term's matchIndex, if that stops nextIndex from falling."""
    leader = view.servers[step.server]
    progress = leader.progress.get(step.peer or "")
    is_at_match = progress and progress.next_index == progress.match_index + 1
    if step.rule is not Rule.LOWER_NEXT_INDEX or not is_at_match:
        return None
    kept = (one for one in leader.departures if one.rule is Rule.RESET_MATCH_INDEX)
    return next((one for one in kept if one.term == step.term), None)


def _unremedied(
    events: Sequence[ev.Event], last: ev.Departed, remedy: Remedy, sync_ms: float
) -> Iterator[ev.Departed]:
    """Yield the departures of the same kind as `last` since the server last remedied one.

    A step's own events are not a remedy, and neither are its messages, which wait for the disk.
    """
    remedy_ms = None
    for event in reversed(events):
        if remedy_ms is not None and event.at_ms < remedy_ms:
            return
        if type(event) is ev.Departed:
            is_same = (event.server, event.rule, event.peer) == (last.server, last.rule, last.peer)
            if is_same and (event.rule in ELECTING or event.term == last.term):
                yield event
        elif type(event) is ev.Restarted and event.server == last.server:
            return
        elif remedy_ms is None and remedy(last, event):
            remedy_ms = event.at_ms - (2 * sync_ms if type(event) is ev.MessageSent else 0)


def _last_fault_or_repair_ms(events: Sequence[ev.Event]) -> float:
    """The time of the last fault or repair."""
    actions = (event for event in reversed(events) if type(event) is ev.Acted)
    return next((event.at_ms for event in actions if type(event.action) is not Submit), 0.0)


def _recent_stall(
    trace: Trace, events: Sequence[ev.Event], view: ClusterView, group: list[ServerId]
) -> str:
    """Which server of the group has lately been silent or refused everything; "" if none has."""
    since_ms = max(_last_fault_or_repair_ms(events), view.at_ms - RECENT_MS)
    if view.at_ms - since_ms < 2 * view.config.election_timeout_ms[1]:
        return ""
    recent = events[trace.position_at(since_ms) :]
    stall = who_stalls(recent, view, group, latest_leader_among(view, group))
    return f"in the last {view.at_ms - since_ms:,.0f} ms, {stall}" if stall else ""
