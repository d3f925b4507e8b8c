"""Defines when two runs are the same, for links, recordings, saved answers and forks.

A run is identified by what happened in it. A release may reword a sentence, add a field, a kind of
event or a setting, or encode data differently, so none of these counts.
Users' files hold digests, so the results of this module must stay the same in every release.
"""

import json
from collections.abc import Iterable, Mapping
from functools import cache
from hashlib import sha256
from operator import attrgetter

from msgspec import Struct
from msgspec.structs import fields, replace

from raftcore.formats.migrations.scenarios import CLIENTS_IN_1_X, PINNED_SETTINGS
from raftcore.vocabulary import events as ev
from raftcore.vocabulary import extension_messages, messages
from raftcore.vocabulary.actions import StartWorkload
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.reasons import Reason

_IDENTIFYING_FIELDS: Mapping[type[Struct], str] = {
    ev.RoleChanged: "at_ms server role term",
    ev.LeaderRecognized: "at_ms server leader term",
    ev.VoteGranted: "at_ms server candidate term",
    ev.VoteCleared: "at_ms server candidate term",
    ev.VoteDenied: "at_ms server candidate term reason pre_vote",
    ev.VoteCounted: "at_ms server voter term pre_vote",
    ev.PreVoteStarted: "at_ms server term",
    ev.PreVoteWithdrawn: "at_ms server candidate term",
    ev.EntriesAppended: "at_ms server first_index entries",
    ev.LogTruncated: "at_ms server last_index",
    ev.AppendRefused: "at_ms server leader term prev_log_index reason",
    ev.ProgressChanged: "at_ms server follower next_index match_index state",
    ev.Committed: "at_ms server index",
    ev.TimerSet: "at_ms server deadline_ms",
    ev.QuorumHeard: "at_ms server sent_ms lease_until_ms",
    ev.ConfigurationChanged: "at_ms server index configuration",
    ev.MembershipChangeEnded: "at_ms server",
    ev.TransferStarted: "at_ms server target deadline_ms",
    ev.TransferEnded: "at_ms server target done",
    ev.ReadStarted: "at_ms server client sequence_num read_index round",
    ev.ReadServed: "at_ms server client sequence_num mode index",
    ev.SnapshotTaken: "at_ms server last_included_index last_included_term",
    ev.SnapshotInstalled: "at_ms server last_included_index last_included_term kept",
    ev.SessionExpired: "at_ms server client session_id",
    ev.Synced: "at_ms server current_term voted_for last_index",
    ev.Applied: "at_ms server index changed_key new_value repeated",
    ev.Started: "at_ms server current_term entries",
    ev.NodeStarted: "at_ms server node is_opaque",
    ev.LogSaved: "at_ms server base_index base_term first_index entries",
    ev.RecognitionStarted: "at_ms server rules",
    ev.RecognitionEnded: "at_ms server hides_log",
    ev.UnsafeStep: "at_ms server rule",
    ev.Departed: "at_ms server rule term peer",
    ev.Created: "at_ms server",
    ev.Crashed: "at_ms server power_loss",
    ev.Halted: "at_ms server",
    ev.Restarted: "at_ms server current_term voted_for kept_index entries snapshot_index snapshot",
    ev.ClockRateChanged: "at_ms server rate",
    ev.DiskChanged: "at_ms server disk",
    ev.DiskDamaged: "at_ms server",
    ev.Paused: "at_ms server",
    ev.Resumed: "at_ms server",
    ev.MessageSent: "at_ms id source target message deliver_at_ms copy_of",
    ev.MessageRescheduled: "at_ms id deliver_at_ms",
    ev.MessageDelivered: "at_ms id",
    ev.MessageDropped: "at_ms id reason",
    ev.LinkChanged: "at_ms source target link",
    ev.ConfigChanged: "at_ms config",
    ev.Acted: "at_ms action",
    ev.Queued: "at_ms client sequence_num command",
    ev.Invoked: "at_ms client sequence_num command",
    ev.Completed: "at_ms client sequence_num command ok value index attempts latency_ms raised",
    ev.Called: "at_ms server index ok value changes raised",
    ev.InvariantChecked: "at_ms server index name holds",
    ev.ProgramFailed: "at_ms client name",
    messages.AppendEntries: (
        "term leader_id prev_log_index prev_log_term entries leader_commit round extra"
    ),
    messages.AppendEntriesReply: (
        "term follower_id success match_index prev_log_index conflict_term conflict_index reason "
        "round extra"
    ),
    messages.RequestVote: "term candidate_id last_log_index last_log_term transferred extra",
    messages.RequestVoteReply: "term voter_id vote_granted reason extra",
    extension_messages.PreVote: "next_term candidate_id last_log_index last_log_term asked_ms",
    extension_messages.PreVoteReply: "term next_term voter_id vote_granted reason asked_ms",
    extension_messages.InstallSnapshot: (
        "term leader_id last_included_index last_included_term configuration done round"
    ),
    extension_messages.InstallSnapshotReply: (
        "term follower_id last_included_index installed round reason"
    ),
    extension_messages.TimeoutNow: "term leader_id round answered",
    messages.ClientRequest: "client_id sequence_num command session_id",
    messages.ClientReply: "client_id sequence_num server_id ok value index leader_id reason",
    messages.Opaque: "label body term sender_id",
    messages.Entry: "term command client_id sequence_num session_id at_ms",
    Snapshot: "last_included_index last_included_term configuration",
}
"""The fields of release 1.0.0, without sentences and a snapshot's bytes. Never add to them.

A kind of event that is not listed does not count. Any other struct, such as an action or a Config,
is identified by the fields that differ from their defaults.
"""

_GETTERS = {kind: attrgetter(*names.split()) for kind, names in _IDENTIFYING_FIELDS.items()}


def run_digest(events: Iterable[ev.Event]) -> str:
    """Twelve hexadecimal digits that identify the run with these events."""
    digest = sha256()
    for event in filter(is_behaviour, events):
        digest.update(_to_json(event).encode())
    return digest.hexdigest()[:12]


def is_behaviour(event: ev.Event) -> bool:
    """Whether an event counts when runs are compared. Printed lines, for example, don't."""
    return type(event) in _IDENTIFYING_FIELDS


def is_same_event(event_a: ev.Event | None, event_b: ev.Event | None) -> bool:
    """Whether the same thing happened in both events. None stands for the end of a run."""
    return event_a == event_b or _to_json(event_a) == _to_json(event_b)


def _identifying_values(value: Struct | bytes) -> object:
    """Convert a value that JSON has no type for."""
    if isinstance(value, bytes):
        return value.hex()
    kind = type(value)
    if kind not in _IDENTIFYING_FIELDS:
        return kind.__name__, _non_default_fields(value)
    if _has_error_text(value):
        value = replace(value, value=None)
    return kind.__name__, _GETTERS[kind](value)


def _has_error_text(struct: Struct) -> bool:
    """Whether the field `value` may hold the lab's sentence about a custom command's error."""
    if type(struct) is ev.Called:
        return not struct.ok
    if type(struct) is ev.Completed:
        return struct.raised
    return type(struct) is messages.ClientReply and struct.reason is Reason.RAISED


def _non_default_fields(struct: Struct) -> dict[str, object]:
    return {
        name: getattr(struct, name)
        for name, default in _defaults_of(type(struct)).items()
        if getattr(struct, name) != default
    }


@cache
def _defaults_of(kind: type[Struct]) -> dict[str, object]:
    """The fields that count, each with the value that a digest leaves out."""
    defaults = {
        field.name: field.default for field in fields(kind) if field.name not in PINNED_SETTINGS
    }
    if kind is StartWorkload:
        defaults["clients"] = CLIENTS_IN_1_X
    return defaults


_ENCODER = json.JSONEncoder(default=_identifying_values, sort_keys=True, check_circular=False)
_to_json = _ENCODER.encode
