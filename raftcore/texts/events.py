"""Describes each event in one line, and gives the kind by which the event feed filters it.

A node is a server that runs another Raft than the built-in one, and may report less about itself.
"""

from collections.abc import Callable
from math import inf
from typing import Any

from raftcore._support.printable import printable
from raftcore.explain.refusal import reason_text
from raftcore.statemachine.display_text import key_text, value_text
from raftcore.texts.commands import (
    action_text,
    call_failure_suffix,
    command_text,
    commands_text,
    outcome_text,
    timing_text,
)
from raftcore.texts.faults import disk_fault_texts, halt_text, link_fault_texts
from raftcore.texts.format import clip, span
from raftcore.texts.messages import message_text
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import events
from raftcore.vocabulary.actions import EXTENSION_NAMES
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.events import AnyEvent
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.wording import counted, describe_configuration, entries_text

MAX_LISTED = 4
"""The maximum number of entries or changes that one line names."""


def role_changed(event: events.RoleChanged) -> str:
    if event.role is Role.LEADER:
        return f"{event.server} is leader of term {event.term}"
    if event.role is Role.CANDIDATE:
        return f"{event.server} is a candidate in term {event.term}"
    return f"{event.server} is a follower in term {event.term}"


def leads_or_not(event: events.RoleChanged) -> str:
    """The role of a server that does not report whether it is a follower or a candidate."""
    if event.role is Role.LEADER:
        return role_changed(event)
    return f"{event.server} is in term {event.term}, and does not lead"


def leader_recognized(event: events.LeaderRecognized) -> str:
    if event.leader == event.server:
        return f"{event.server} begins to lead term {event.term}"
    return f"{event.server} recognizes {event.leader} as leader of term {event.term}"


def entries_appended(event: events.EntriesAppended) -> str:
    if not event.entries:
        return f"{event.server} appended no entries"
    last_index = event.first_index + len(event.entries) - 1
    indexes_text = entries_text(event.first_index, last_index)
    first_commands = commands_text([entry.command for entry in event.entries[:MAX_LISTED]])
    more_text = _more_text(len(event.entries))
    return f"{event.server} appended {indexes_text}: {first_commands}{more_text}"


def _more_text(count: int) -> str:
    return f" and {count - MAX_LISTED} more" if count > MAX_LISTED else ""


def append_refused(event: events.AppendRefused) -> str:
    position_text = f" after entry {event.prev_log_index}" if event.prev_log_index else ""
    reason = reason_text(event.reason)
    return f"{event.server} refuses what {event.leader} sent{position_text}: {reason}"


def progress_changed(event: events.ProgressChanged) -> str:
    if event.match_index:
        predicate = f"believes that {event.follower} has its log up to entry {event.match_index}"
    else:
        predicate = f"does not know yet which entries {event.follower} has"
    return f"{event.server} {predicate}, and sends entry {event.next_index} next"


def read_served(event: events.ReadServed) -> str:
    source = f"as of entry {event.index}" if event.index else "from its empty store"
    return f"{event.server} answered {event.client}'s read ({event.mode.value}) {source}"


def applied(event: events.Applied) -> str:
    if event.changed_key is None:
        return f"{event.server} applied entry {event.index}"
    change = _change_text(event.changed_key, event.new_value)
    return f"{event.server} applied entry {event.index}: {change}"


def _change_text(key: str, value: str | None) -> str:
    change = "deleted" if value is None else f"= {value_text(value, 40)}"
    return f"{key_text(key)} {change}"


def called(event: events.Called) -> str:
    opening = f"{event.server} ran the command of entry {event.index}"
    if not event.ok:
        return f"{opening}, which failed{call_failure_suffix(event.value)}"
    first_changes = ", ".join(_change_text(key, value) for key, value in event.changes[:MAX_LISTED])
    more_text = _more_text(len(event.changes))
    answer = "" if event.value is None else f"; it returned {value_text(event.value, 40)}"
    return f"{opening}: {first_changes or 'no change'}{more_text}{answer}"


def invariant_checked(event: events.InvariantChecked) -> str:
    verdict = "holds" if event.holds else "is violated"
    return f"your invariant {event.name} {verdict} on {event.server} after entry {event.index}"


def synced(event: events.Synced) -> str:
    """All that is on the disk, since the event does not say which part is new."""
    content = f"term {event.current_term}"
    if event.voted_for:
        content = f"its vote for {event.voted_for} in {content}"
    if event.last_index:
        content += f" and its log up to entry {event.last_index}"
    return f"{event.server}'s disk now has {content}"


def message_dropped(event: events.MessageDropped) -> str:
    return (
        f"{event.source} → {event.target} dropped ({reason_text(event.reason)}): "
        f"{message_text(event.message)}"
    )


def message_rescheduled(event: events.MessageRescheduled) -> str:
    predicate = (
        "is held" if event.deliver_at_ms == inf else f"now arrives at {event.deliver_at_ms:,.0f} ms"
    )
    return f"{event.source} → {event.target} {predicate}: {message_text(event.message)}"


def config_changed(event: events.ConfigChanged) -> str:
    names = [label for name, label in EXTENSION_NAMES.items() if getattr(event.config, name)]
    return f"timing: {timing_text(event.config)}; extensions: {', '.join(names) or 'none'}"


def link_changed(event: events.LinkChanged) -> str:
    link = event.link
    faults = link_fault_texts(link, Link(link.delay_ms)) or ["up"]
    return f"link {event.source} → {event.target}: {', '.join(faults)}, {span(link.delay_ms)}"


def configuration_changed(event: events.ConfigurationChanged) -> str:
    if not event.configuration.members:
        return f"{event.server} belongs to no cluster yet"
    if not event.index:
        return (
            f"{event.server} starts with the configuration: "
            f"{describe_configuration(event.configuration)}"
        )
    return (
        f"{event.server} uses the configuration of entry {event.index}: "
        f"{describe_configuration(event.configuration)}"
    )


def membership_change_ended(event: events.MembershipChangeEnded) -> str:
    if event.why:
        return f"{event.server} abandoned the membership change: {event.why}"
    return f"{event.server} completed the membership change"


def vote_denied(event: events.VoteDenied) -> str:
    verb = "pre-vote" if event.pre_vote else "vote"
    term_text = f" in term {event.term}" if event.pre_vote else ""
    reason = reason_text(event.reason)
    return f"{event.server} refuses to {verb} for {event.candidate}{term_text}: {reason}"


def vote_counted(event: events.VoteCounted) -> str:
    """What the candidate counts. Under a wrong rule, the voter may have refused."""
    noun = "pre-vote" if event.pre_vote else "vote"
    if event.voter == event.server:
        return f"{event.server} counts its own {noun} in term {event.term}"
    return f"{event.server} counts {event.voter} among its {noun}s in term {event.term}"


def disk_changed(event: events.DiskChanged) -> str:
    faults = disk_fault_texts(event.disk, event.disk.sync_ms) or ["no faults"]
    return f"{event.server}'s disk: {', '.join(faults)}, {event.disk.sync_ms:g} ms per sync"


def started(event: events.Started) -> str:
    entries = counted(len(event.entries), "entry", "entries")
    return f"{event.server} starts in term {event.current_term} with {entries} on its disk"


def log_saved(event: events.LogSaved) -> str:
    last_index = event.first_index + len(event.entries) - 1
    if not last_index:
        return f"{event.server}'s saved log is empty"
    last_command_text = f": {command_text(event.entries[-1].command)}" if event.entries else ""
    return f"{event.server}'s saved log ends at entry {last_index}{last_command_text}"


def restarted(event: events.Restarted) -> str:
    snapshot_text = f"a snapshot up to {event.snapshot_index} and " if event.snapshot_index else ""
    # The log consists of the old entries up to `kept_index`, followed by `entries`.
    count = event.kept_index + len(event.entries) - event.snapshot_index
    entries = counted(count, "entry", "entries")
    return f"{event.server} restarted from its disk with {snapshot_text}{entries}"


def transfer_ended(event: events.TransferEnded) -> str:
    outcome = "succeeded" if event.done else "failed"
    return f"{event.server}'s transfer of leadership to {event.target} {outcome}"


def timer_set(event: events.TimerSet) -> str:
    if event.deadline_ms == inf:
        return f"{event.server}'s timer is no longer known"
    return f"{event.server}'s timer runs until {event.deadline_ms:,.0f} ms"


PRINTED = "printed"
"""The kind of the lines that nodes print."""

STEPS = "steps"
"""The kind of the steps in which a node differs from Figure 2 or 13."""

EventText = Callable[[Any], str]

EVENT_TEXTS: dict[type, tuple[str, EventText]] = {
    events.RoleChanged: ("elections", role_changed),
    events.LeaderRecognized: ("elections", leader_recognized),
    events.VoteGranted: (
        "elections",
        lambda e: (
            f"{e.server} votes for {'itself' if e.candidate == e.server else e.candidate} "
            f"in term {e.term}"
        ),
    ),
    events.VoteCleared: (
        "elections",
        lambda e: f"{e.server} forgets its vote for {e.candidate} in term {e.term}",
    ),
    events.VoteDenied: ("elections", vote_denied),
    events.VoteCounted: ("elections", vote_counted),
    events.PreVoteStarted: (
        "elections",
        lambda e: f"{e.server} starts a pre-vote for term {e.term}",
    ),
    events.PreVoteWithdrawn: (
        "elections",
        lambda e: (
            f"{e.server} withdraws its pre-vote for term {e.term}, as {e.candidate} is asking too"
        ),
    ),
    events.EntriesAppended: ("log", entries_appended),
    events.LogTruncated: (
        "log",
        lambda e: f"{e.server} removed its entries from index {e.last_index + 1} on",
    ),
    events.AppendRefused: ("log", append_refused),
    events.ProgressChanged: ("log", progress_changed),
    events.Committed: ("log", lambda e: f"{e.server} committed its log up to entry {e.index}"),
    events.TimerSet: ("elections", timer_set),
    events.QuorumHeard: ("elections", lambda e: f"{e.server} heard from a quorum"),
    events.ConfigurationChanged: ("membership", configuration_changed),
    events.MembershipChangeEnded: ("membership", membership_change_ended),
    events.TransferStarted: (
        "elections",
        lambda e: (
            f"{e.server} has until {e.deadline_ms:,.0f} ms to transfer leadership to {e.target}"
        ),
    ),
    events.TransferEnded: ("elections", transfer_ended),
    events.ReadStarted: (
        "clients",
        lambda e: (
            f"{e.server} received {e.client}'s read; it waits for a majority and for "
            f"entry {e.read_index}"
        ),
    ),
    events.ReadServed: ("clients", read_served),
    events.SnapshotTaken: (
        "log",
        lambda e: (
            f"{e.server} took a snapshot up to entry {e.last_included_index}, "
            f"{e.size_bytes:,} bytes"
        ),
    ),
    events.SnapshotInstalled: (
        "log",
        lambda e: f"{e.server} installed the leader's snapshot up to entry {e.last_included_index}",
    ),
    events.SessionExpired: (
        "clients",
        lambda e: f"{e.server} forgot {e.client}'s session {e.session_id}",
    ),
    events.Synced: ("log", synced),
    events.Applied: ("log", applied),
    events.Called: ("log", called),
    events.InvariantChecked: ("log", invariant_checked),
    events.Started: ("log", started),
    events.Created: ("membership", lambda e: f"{e.server} was created, with an empty disk"),
    events.Crashed: (
        "faults",
        lambda e: f"{e.server} crashed: {'power failure' if e.power_loss else 'process killed'}",
    ),
    events.Halted: ("faults", lambda e: f"{e.server} halted: {halt_text(e.reason)}"),
    events.Restarted: ("faults", restarted),
    events.ClockRateChanged: ("faults", lambda e: f"{e.server}'s clock runs at {e.rate:g}×"),
    events.DiskChanged: ("faults", disk_changed),
    events.Wiped: ("faults", lambda e: f"{e.server}'s disk is wiped"),
    events.DiskDamaged: ("faults", lambda e: f"{e.server}'s disk is damaged: {e.what}"),
    events.NodeStarted: ("membership", lambda e: f"{e.server} runs {e.node}"),
    events.Printed: (PRINTED, lambda e: f"{e.server} prints: {printable(clip(e.text))}"),
    events.LogSaved: ("log", log_saved),
    events.RecognitionStarted: (
        "membership",
        lambda e: f"{e.server}'s steps are checked for {counted(len(e.rules), 'rule')}",
    ),
    events.RecognitionEnded: (
        STEPS,
        lambda e: f"{e.server}'s steps are not checked until it restarts: {e.why}",
    ),
    events.UnsafeStep: (STEPS, lambda e: e.sentence),
    events.Departed: (STEPS, lambda e: e.sentence),
    events.Paused: ("faults", lambda e: f"{e.server} is paused"),
    events.Resumed: ("faults", lambda e: f"{e.server} resumed"),
    events.MessageSent: (
        "messages",
        lambda e: f"{e.source} → {e.target} {message_text(e.message)}",
    ),
    events.MessageDelivered: (
        "messages",
        lambda e: f"{e.target} received from {e.source}: {message_text(e.message)}",
    ),
    events.MessageRescheduled: ("messages", message_rescheduled),
    events.MessageDropped: ("messages", message_dropped),
    events.LinkChanged: ("faults", link_changed),
    events.ConfigChanged: ("faults", config_changed),
    events.Acted: ("faults", lambda e: f"action: {action_text(e.action)}"),
    events.ClientPrinted: (PRINTED, lambda e: f"{e.client} prints: {printable(clip(e.text))}"),
    events.ProgramFailed: ("clients", lambda e: f"the program {e.name} of {e.client} {e.sentence}"),
    events.Queued: (
        "clients",
        lambda e: f"{e.client} queues {command_text(e.command)} behind an earlier command",
    ),
    events.Invoked: ("clients", lambda e: f"{e.client} sends {command_text(e.command)}"),
    events.Completed: ("clients", outcome_text),
}
"""For each type of event: its kind and its text."""

OUTCOME_TEXTS: dict[type, EventText] = {
    events.RoleChanged: leads_or_not,
    events.EntriesAppended: lambda e: (
        f"{e.server} gives entry {e.first_index} to its store: {command_text(e.entries[0].command)}"
    ),
    events.Committed: lambda e: f"{e.server} treats entry {e.index} as committed",
    events.Synced: lambda e: f"{e.server} stored its state on disk",
    events.Restarted: lambda e: f"{e.server} restarted from its disk, with an empty store",
    events.SnapshotInstalled: lambda e: (
        f"{e.server} loaded a snapshot up to entry {e.last_included_index}"
    ),
}
"""More cautious texts, for nodes that report only their term, leadership and applied entries."""


def event_text(event: AnyEvent, view: ClusterView | None = None) -> str:
    """An event as one line, which claims no more than is known about the view's servers."""
    if type(event) in OUTCOME_TEXTS and view is not None and view.known < Known.FIGURE_2:
        return OUTCOME_TEXTS[type(event)](event)
    _, text_of = EVENT_TEXTS[type(event)]
    return text_of(event)


def event_kind(event: AnyEvent) -> str:
    """The kind by which the event feed filters, such as "messages" or "elections"."""
    kind, _ = EVENT_TEXTS[type(event)]
    return kind


def event_participants(event: AnyEvent) -> list[str]:
    """The servers and clients that the event is about."""
    names = (
        getattr(event, field, None)
        for field in ("server", "source", "target", "client", "candidate", "leader", "follower")
    )
    return list(dict.fromkeys(name for name in names if name))
