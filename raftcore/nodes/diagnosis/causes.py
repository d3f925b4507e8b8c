"""Finds the likely cause when a node makes no progress, or sends too much.

A "departure" is a step in which a node did not do what Figure 2 says, such as a vote that it should
have granted. A "remedy" is a later event which shows that it followed the rule after all.

Correct Rafts depart from Figure 2 too. So a departure is blamed only if it fits the kind of the
failure, concerns the servers that were stuck, and was never remedied. Without such a departure, the
report says only what was observed.

A node is another Raft implementation that runs in the lab. It is "opaque" if its messages have a
format of their own. The "group" is the servers from which progress was expected: usually the
largest set that can reach each other.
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
from raftcore.errors import RUNAWAY
from raftcore.facts.reach import is_running, reachable_voters
from raftcore.nodes.diagnosis.exchanges import (
    join_sentences,
    last_received,
    opaque_entries,
    opaque_tally,
    repeated_entry,
    repeated_exchange,
    who_stalls,
)
from raftcore.nodes.diagnosis.sole_server import unused_majority
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, latest_leader_among
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply, PreVote
from raftcore.vocabulary.known import Known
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
"""While a lock blocks its server, the departure is reported again within this time."""

MIN_WINS = 3
"""This many recent wins without a fault show that leaders do not last."""


# ---- remedies

Remedy = Callable[[ev.Departed, Any], bool]
"""Says whether a later event shows that the server of a departure follows the rule after all."""


def _emits(kind: type[ev.ServerEvent], condition: Callable[[Any], object] = bool) -> Remedy:
    """Build the remedy "the server emits an event of this kind that meets the condition"."""
    return lambda departure, event: (
        type(event) is kind and event.server == departure.server and bool(condition(event))
    )


def _sends(*kinds: type, flag: str = "") -> Remedy:
    """Build the remedy "the server sends such a message, with the field `flag` true if given"."""
    return lambda departure, event: (
        type(event) is ev.MessageSent
        and event.source == departure.server
        and not event.copy_of  # a duplicate is the network's doing
        and isinstance(event.message, kinds)
        and (not flag or getattr(event.message, flag))
    )


def _changes_progress(departure: ev.Departed, event: ev.Event) -> bool:
    return (
        type(event) is ev.ProgressChanged
        and (event.server, event.follower) == (departure.server, departure.peer)
        and event.next_index > event.match_index
    )


_requests_vote = _sends(RequestVote, PreVote)
_replicates = _sends(AppendEntries, InstallSnapshot)
_grants_vote = _sends(RequestVoteReply, flag="vote_granted")

# The rules that each activity depends on, with the remedy for a departure from each.
FOLLOWING: Mapping[Rule, Remedy] = {
    Rule.ADOPT_TERM: _emits(ev.RoleChanged),
    Rule.FOLLOW: _emits(ev.LeaderRecognized),
    Rule.SEND_HEARTBEATS: _sends(AppendEntries),
}
ELECTING: Mapping[Rule, Remedy] = {
    Rule.GRANT_VOTE: lambda departure, event: (
        _grants_vote(departure, event) and event.target == departure.peer
    ),
    Rule.RANDOM_TIMEOUT: _grants_vote,
    Rule.KEEP_ELECTION_TIMER: lambda departure, event: (
        _requests_vote(departure, event) or _emits(ev.TimerSet)(departure, event)
    ),
    Rule.LEAVE_ELECTION_TIMER: _requests_vote,
    Rule.START_ELECTION: _requests_vote,
    Rule.LEAD: _emits(ev.RoleChanged, lambda event: event.role is LEADER),
}
REPLICATING: Mapping[Rule, Remedy] = {
    Rule.ANSWER_LEADER: _sends(AppendEntriesReply, InstallSnapshotReply),
    Rule.ACCEPT_ENTRIES: _sends(AppendEntriesReply, flag="success"),
    Rule.REPORT_MATCH: lambda departure, event: (
        type(event) is ev.Committed and event.server == departure.peer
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
OPAQUE_REMEDIES: Mapping[Rule, Remedy] = {
    Rule.LEAD: lambda _, event: type(event) is ev.RoleChanged and event.role is LEADER,
    Rule.ACCEPT_ENTRIES: _emits(ev.Applied),
    Rule.INSTALL_SNAPSHOT: _emits(ev.LogSaved),
}
"""The remedies for an opaque node in which the lab has recognised Figure 2."""

LASTING_RULES = (
    Rule.KEEP_ELECTION_TIMER,
    Rule.RESET_ELECTION_TIMER,
    Rule.START_ELECTION,
    Rule.SEND_HEARTBEATS,
    Rule.RESET_MATCH_INDEX,
)
"""One departure from these rules does harm until it is remedied. Others must recur to do harm."""


def likely_cause(trace: Trace, failure: Violation) -> Cause | None:
    """Find the cause of the failure that ends this trace; None without nodes, or if unknown."""
    kind = failure.property
    at_ms = failure.at_ms
    if kind not in (*STUCK, DEPOSED, TOO_MANY_MESSAGES, TOO_MANY_BYTES, RUNAWAY):
        return None
    view = trace.view_at(at_ms)
    if not view.has_nodes:
        return None
    events = trace[: trace.position_at(at_ms)]
    group = _group(view, failure)
    # Each branch sets `departure`, the step to blame, and `traffic`, a summary of the messages.
    can_read_messages = view.known >= Known.FIGURE_2
    if kind == DEPOSED:
        departure = _held_lock(view, group) or _why_deposed(trace, events, group)
        if departure is None:
            return _first_to_leave(events)
        traffic = ""
    elif not can_read_messages:  # the lab can still count them
        traffic = _opaque_traffic(trace, events, view, group, kind)
        departure = None
        if kind in STUCK:
            departure = _held_lock(view, group) or _first_departure(
                events, view, OPAQUE_REMEDIES, group
            )
    elif kind in STUCK:
        departure = _why_stuck(events, view, group) or _why_no_leader_lasts(trace, view, group)
        traffic = _recent_stall(trace, events, view, group)
    else:
        # messages that multiply end a run within a few round trips
        grace_ms = GRACE_MS / 3 if kind == RUNAWAY else GRACE_MS
        departure = _first_departure(events, view, REPLICATING, group, grace_ms)
        entry = repeated_entry(events, view.servers) if kind == TOO_MANY_BYTES else ""
        traffic = entry or repeated_exchange(events, view.servers)
    if departure:
        departure = _stale_match_index(departure, view) or departure
        sentence = departure.sentence
        if traffic and kind not in STUCK:
            sentence += f". {traffic}"
        return Cause(
            departure.at_ms, sentence, (departure.server,), str(departure.rule), is_likely=True
        )
    is_sole_server = len(view.servers) == len(group) == 1
    if kind in STUCK and is_sole_server and (cause := unused_majority(events, view)):
        return cause
    progress = _last_progress(events, view, group, kind) if kind in STUCK else None
    if progress:
        return replace(progress, sentence=join_sentences(traffic, progress.sentence))
    if kind == RUNAWAY and can_read_messages:  # the failure already names the timer or the message
        return None
    return Cause(at_ms, traffic) if traffic else None


def _opaque_traffic(
    trace: Trace, events: Sequence[ev.Event], view: ClusterView, group: list[ServerId], kind: str
) -> str:
    """Describe the most frequent opaque messages; "" if none is relevant to the failure."""
    if kind == TOO_MANY_BYTES:
        return opaque_entries(events, view.servers)
    if len(group) == 1 and kind in STUCK:
        return ""
    recent = events[trace.position_at(max(view.at_ms - RECENT_MS, 0)) :]
    if not latest_leader_among(view, group):  # each election has a new term, so no message repeats
        return f"lately {opaque_tally(recent, group)}"
    servers = _leader_and_behind(view, group) if kind == NOT_APPLIED else view.servers
    exchange = repeated_exchange(recent, servers)
    return f"lately {exchange}" if exchange else ""


def _held_lock(view: ClusterView, group: list[ServerId]) -> ev.Departed | None:
    """Find a recent report that a server of the group was blocked by its own lock."""
    for name in group:
        for departure in view.servers[name].departures:
            if departure.rule is Rule.RELEASE_LOCK and departure.at_ms > view.at_ms - HELD_LOCK_MS:
                return departure
    return None


def _first_to_leave(events: Sequence[ev.Event]) -> Cause | None:
    """Say which server first ended the last leader's reign, and what it had last received."""
    changes = [
        (position, event) for position, event in enumerate(events) if type(event) is ev.RoleChanged
    ]
    wins = [(position, change) for position, change in changes if change.role is LEADER]
    if not wins:
        return None
    win_position, win = wins[-1]
    for position, change in changes:
        if position > win_position and (change.term > win.term or change.server == win.server):
            action = f"entered term {change.term}" if change.term > win.term else "stepped down"
            last_input = last_received(events[: position + 1], change.server)
            return Cause(change.at_ms, join_sentences(f"{change.server} {action}", last_input))
    return None


def _last_progress(
    events: Sequence[ev.Event], view: ClusterView, group: list[ServerId], kind: str
) -> Cause | None:
    """Say since when the run has been stuck, going back no further than the last fault or repair.

    Returns None if there was progress until shortly before the failure.
    """
    since_ms = _last_fault_or_repair_ms(events)
    last_input = ""
    if kind == NO_LEADER or not latest_leader_among(view, group):
        stall = "No server has become leader"
        role_changes = (event for event in events if type(event) is ev.RoleChanged)
        win_times_ms = (change.at_ms for change in role_changes if change.role is LEADER)
        since_ms = max([since_ms, *win_times_ms])
    else:
        server = furthest_behind(view, group)
        stall = f"{server} has applied nothing"
        end = 0  # the position after the last event in which this server applied something
        for position, event in enumerate(events):
            if not isinstance(event, ev.Applied | ev.SnapshotInstalled):
                continue
            if event.server == server and event.at_ms >= since_ms:
                end = position + 1
        if end:
            since_ms = events[end - 1].at_ms
            last_input = _rollback(events[:end], server) or last_received(events[:end], server)
    if view.at_ms - since_ms < 2 * view.config.election_timeout_ms[1]:
        return None
    when = f", when {last_input}" if last_input else ""
    return Cause(since_ms, f"{stall} since {since_ms:,.1f} ms{when}")


def _rollback(events: Sequence[ev.Event], server: ServerId) -> str:
    """Describe the last event if it is a snapshot that rolled the server's store back, or ""."""
    *earlier_events, last_event = events
    if type(last_event) is not ev.SnapshotInstalled:
        return ""
    index = last_event.last_included_index
    store_changes = (
        event for event in reversed(earlier_events) if isinstance(event, ev.Applied | ev.Restarted)
    )
    before = next((event for event in store_changes if event.server == server), None)
    if type(before) is ev.Applied and before.index > index:
        return (
            f"it applied a snapshot that took its store back from index {before.index} to {index}"
        )
    return ""


def _group(view: ClusterView, failure: Violation) -> list[ServerId]:
    """The servers that had to start an election, or else the largest group that one can reach."""
    if failure.property == NO_LEADER and failure.servers:
        return list(failure.servers)
    running = filter(is_running, view.servers.values())
    groups = (reachable_voters(view, server, view.configuration) for server in running)
    return max(groups, key=len, default=[])


def furthest_behind(view: ClusterView, group: Collection[ServerId]) -> ServerId:
    """The server of the group that has applied least. In a tie, the first by name."""
    return min(sorted(group), key=lambda name: view.servers[name].last_applied)


def _leader_and_behind(view: ClusterView, group: list[ServerId]) -> list[ServerId]:
    """The leader and the server that is furthest behind, or the whole group if there is no pair."""
    leader = latest_leader_among(view, group)
    lagging = furthest_behind(view, group)
    return [leader.id, lagging] if leader and leader.id != lagging else group


def _why_stuck(
    events: Sequence[ev.Event], view: ClusterView, group: list[ServerId]
) -> ev.Departed | None:
    """The departure that keeps the group from electing a leader, or from applying its log."""
    leader = latest_leader_among(view, group)
    if leader is None:
        return _first_departure(events, view, {**FOLLOWING, **ELECTING}, group)
    lagging = [
        server.id
        for server in map(view.servers.__getitem__, group)
        if server.leader != leader.id or server.last_applied < leader.log.last_index
    ]
    rules = {**FOLLOWING, **REPLICATING, **COMMITTING}
    return _first_departure(events, view, rules, {leader.id, *lagging})


def _why_deposed(
    trace: Trace, events: Sequence[ev.Event], group: list[ServerId]
) -> ev.Departed | None:
    """Find a rule departure by the leader or the candidate before the last election."""
    for event in reversed(events):
        if type(event) is ev.RoleChanged and event.role is CANDIDATE:
            return _why_timed_out(trace, event, group)
        if type(event) is ev.RoleChanged and event.role is LEADER:
            break
    return None


def _why_no_leader_lasts(
    trace: Trace, view: ClusterView, group: list[ServerId]
) -> ev.Departed | None:
    """If the group keeps electing leaders, find a departure that has ended a recent reign."""
    events = trace[: trace.position_at(view.at_ms)]
    since_ms = max(_last_fault_or_repair_ms(events), view.at_ms - RECENT_MS)
    changes = [
        event
        for event in events[trace.position_at(since_ms) :]
        if type(event) is ev.RoleChanged and event.server in group
    ]
    wins = [change for change in changes if change.role is LEADER]
    if len(wins) < MIN_WINS:
        return None
    for change in changes:
        if change.role is CANDIDATE and change.term > wins[0].term:
            departure = _why_timed_out(trace, change, group)
            if departure:
                return departure
    return None


def _why_timed_out(
    trace: Trace, election: ev.RoleChanged, group: list[ServerId]
) -> ev.Departed | None:
    """Find a departure by the group's leader or by the candidate that led to this election."""
    end = trace.position_before(election.at_ms)
    view = trace.view_after(end)
    servers = [election.server, *(leader.id for leader in view.leaders if leader.id in group)]
    since_ms = election.at_ms - view.config.election_timeout_ms[0]
    remedies: Mapping[Rule, Remedy] = {
        # only a recent request to this very server could have prevented the election
        Rule.SEND_HEARTBEATS: lambda departure, event: (
            _replicates(departure, event)
            and event.target == election.server
            and event.at_ms > since_ms
        ),
        Rule.RESET_ELECTION_TIMER: _emits(ev.TimerSet),
    }
    return _first_departure(trace[:end], view, remedies, servers, grace_ms=0)


def _first_departure(
    events: Sequence[ev.Event],
    view: ClusterView,
    remedies: Mapping[Rule, Remedy],
    servers: Collection[ServerId],
    grace_ms: float = GRACE_MS,
) -> ev.Departed | None:
    """The first departure of these servers from these rules that is still in effect."""
    calm_since_ms = _last_fault_or_repair_ms(events)
    recent_since_ms = max(calm_since_ms, view.at_ms - RECENT_MS)
    open_departures = []
    for name in servers:
        server = view.servers[name]
        for latest in server.departures:
            is_lasting = latest.rule in LASTING_RULES
            is_recent = is_lasting or latest.at_ms >= recent_since_ms
            # each election has a new term, so a departure in an earlier election still counts
            fits_term = latest.rule in ELECTING or latest.term == server.current_term
            # a deposed leader's heartbeats come from outside the group
            fits_group = latest.peer in (None, *servers) or latest.rule is Rule.LEAVE_ELECTION_TIMER
            if not (latest.rule in remedies and is_recent and fits_term and fits_group):
                continue
            for departure in _unremedied(
                events, latest, remedies[latest.rule], view.config.sync_ms
            ):
                is_remedy_overdue = departure.at_ms <= view.at_ms - grace_ms
                if is_remedy_overdue and (is_lasting or departure.at_ms >= calm_since_ms):
                    open_departures.append(departure)
    return min(
        open_departures, key=lambda departure: (departure.at_ms, departure.server), default=None
    )


def _stale_match_index(refusal: ev.Departed, view: ClusterView) -> ev.Departed | None:
    """Find the step that kept an old term's matchIndex, if that stops nextIndex from falling."""
    leader = view.servers[refusal.server]
    progress = leader.progress.get(refusal.peer) if refusal.peer else None
    is_at_match = progress and progress.next_index == progress.match_index + 1
    if refusal.rule is not Rule.LOWER_NEXT_INDEX or not is_at_match:
        return None
    for departure in leader.departures:
        if departure.rule is Rule.RESET_MATCH_INDEX and departure.term == refusal.term:
            return departure
    return None


def _unremedied(
    events: Sequence[ev.Event], latest: ev.Departed, remedy: Remedy, sync_ms: float
) -> Iterator[ev.Departed]:
    """Yield the departures of the same kind as `latest` since the server last remedied one.

    The search goes backwards, and stops at `cutoff_ms`, the time of the latest remedy. A step can't
    remedy its own departure, so departures at that very time still count. A message is sent up to
    two syncs after its step, so for a message the cutoff is that much earlier.
    """
    cutoff_ms = None
    for event in reversed(events):
        if cutoff_ms is not None and event.at_ms < cutoff_ms:
            return
        if type(event) is ev.Departed:
            has_same_servers = event.server == latest.server and event.peer == latest.peer
            fits_term = event.rule in ELECTING or event.term == latest.term
            if event.rule == latest.rule and has_same_servers and fits_term:
                yield event
        elif type(event) is ev.Restarted and event.server == latest.server:
            return
        elif cutoff_ms is None and remedy(latest, event):
            cutoff_ms = event.at_ms - (2 * sync_ms if type(event) is ev.MessageSent else 0)


def _last_fault_or_repair_ms(events: Sequence[ev.Event]) -> float:
    """The time of the last fault or repair."""
    actions = (event for event in reversed(events) if type(event) is ev.Acted)
    return next((event.at_ms for event in actions if type(event.action) is not Submit), 0.0)


def _recent_stall(
    trace: Trace, events: Sequence[ev.Event], view: ClusterView, group: list[ServerId]
) -> str:
    """Say which server of the group has lately been silent or refused everything, or ""."""
    if len(group) == 1:  # it has nobody to talk to
        return ""
    since_ms = max(_last_fault_or_repair_ms(events), view.at_ms - RECENT_MS)
    if view.at_ms - since_ms < 2 * view.config.election_timeout_ms[1]:
        return ""
    recent = events[trace.position_at(since_ms) :]
    stall = who_stalls(recent, view, group, latest_leader_among(view, group))
    return f"in the last {view.at_ms - since_ms:,.0f} ms, {stall}" if stall else ""
