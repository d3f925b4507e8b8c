"""Says which invariants and situations can be checked at each level of `Known`.

A "node" is a Raft implementation other than the lab's own. The levels say how much a Raft reports:

- OUTCOMES: only its term, who leads and which entries are applied. Such a node is "opaque".
- FIGURE_2: also its votes, log and commit index.
- ALL: also its private variables. Only the built-in Raft reports these.

An invariant, or a situation that tests should cover, needs FIGURE_2 unless it is listed here as
needing only outcomes. So a newly written one is shown as not checked for an opaque node. State
invariants need ALL.
"""

from collections.abc import Mapping
from functools import cache

from raftcore.checks.coverage import SITUATIONS, Situation, clients, elections, faults, log
from raftcore.checks.invariants import INVARIANTS, MOST_DIRECT_FIRST, Invariant
from raftcore.checks.invariants.clients import ClientIntegrity
from raftcore.checks.invariants.commands import DeterministicCommands
from raftcore.checks.invariants.elections import ElectionSafety, MonotonicTerm
from raftcore.checks.invariants.indexes import MonotonicMatch
from raftcore.checks.invariants.outcomes import OpaqueVoteOnce, SameEntriesApplied
from raftcore.checks.invariants.state_machine import StateMachineSafety
from raftcore.checks.state_invariants import STATE_INVARIANTS, StateInvariant
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.known import Known

_INVARIANTS_OF_OUTCOMES = (
    MonotonicTerm,
    ElectionSafety,
    SameEntriesApplied,
    StateMachineSafety,
    ClientIntegrity,
    OpaqueVoteOnce,
    DeterministicCommands,
)
"""The invariants that need only outcomes, the most direct first."""

_SITUATIONS_OF_OUTCOMES = frozenset(
    {
        elections.election_started,
        elections.leader_elected,
        elections.leader_elected_after_a_commit,
        elections.two_leaders_at_once,
        elections.leader_crashed,
        log.entry_applied_again,
        log.log_compacted,
        clients.client_command_applied,
        clients.read_completed,
        clients.outcome_unknown,
        clients.stale_read,
        clients.duplicate_suppressed,
        clients.session_expired,
        faults.power_loss,
        faults.process_crash,
        faults.server_paused,
        faults.partition_healed,
        faults.unreliable_link,
        faults.message_held,
        faults.message_lost,
        faults.message_duplicated,
        faults.message_reordered,
        faults.clock_rate_changed,
        faults.timing_changed,
        faults.sync_failed,
        faults.disk_full,
        faults.disk_damaged,
    }
)
"""The situations that need only outcomes."""

_POSSIBLY_UNREPORTED_NAMES = frozenset(
    situation.name
    for situation in (
        # A node does not say why it refuses a request.
        elections.second_vote_refused,
        elections.vote_refused_for_a_log_behind,
        elections.leader_guard,
        log.log_mismatch,
        # A node does not report hearing from a majority, and treats reads like other commands.
        clients.quorum_heard,
        clients.read_by_log,
        # A node need not report matchIndex, or use the timers that the lab knows.
        log.follower_matched,
        log.figure_8,
        log.figure_8_overwritten,
        elections.timer_set,
    )
)
"""The names of the situations that can occur in a node without the lab seeing them."""

NOT_REPORTED = "An opaque node does not report what this check needs."


def monitored_invariants(known: Known) -> tuple[type[Invariant], ...]:
    """The invariants that the monitor runs, in the order in which it reports their violations."""
    if known < Known.FIGURE_2:
        return _INVARIANTS_OF_OUTCOMES
    return (*MOST_DIRECT_FIRST, DeterministicCommands)


def unjudged_events(known: Known) -> tuple[type, ...]:
    """The event types that invariants must skip: for an opaque node, they don't show its state."""
    return (ev.Synced, ev.Committed) if known < Known.FIGURE_2 else ()


def applicable_properties(known: Known) -> list[type[Invariant | StateInvariant]]:
    """The invariants and state invariants for which these facts are enough, in display order."""
    monitored_types = monitored_invariants(known)
    trace_invariants = [invariant for invariant in INVARIANTS if invariant in monitored_types]
    state_invariants = STATE_INVARIANTS if known >= Known.ALL else ()
    return [*trace_invariants, *state_invariants]


def recognisable_situations(known: Known) -> frozenset[Situation]:
    """The situations for which these facts are enough."""
    return _SITUATIONS_OF_OUTCOMES if known < Known.FIGURE_2 else frozenset(SITUATIONS)


def possibly_hidden(known: Known) -> frozenset[str]:
    """The names of the situations that can occur unseen if only these facts are known."""
    visible_situations = recognisable_situations(known)
    hidden_names = frozenset(
        situation.name for situation in SITUATIONS if situation not in visible_situations
    )
    return hidden_names if known >= Known.ALL else hidden_names | _POSSIBLY_UNREPORTED_NAMES


@cache
def unchecked_invariants(known: Known) -> Mapping[str, str]:
    """Map the name of each trace invariant that is not checked on every server to the reason."""
    monitored_types = monitored_invariants(known)
    reasons = {
        invariant.name: NOT_REPORTED for invariant in INVARIANTS if invariant not in monitored_types
    }
    if known < Known.ALL:
        # "A lower one" is a lower matchIndex: it only makes a leader send entries again.
        reasons.setdefault(MonotonicMatch.name, "In another Raft, a lower one is harmless.")
    return reasons


def checks_all_step_rules(known: Known) -> bool:
    """Whether these facts are enough to check each step of a node against every SafetyRule."""
    return known >= Known.FIGURE_2
