"""Situations of elections and leaders.

A situation is something that tests should cover. Each function returns whether its situation occurs
at an event; `run` is the state just before that event. Users see the functions' docstrings.
"""

from raftcore.checks.coverage.situation import CoverageState, situation
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER
from raftcore.vocabulary.reasons import Reason


@situation(ev.TimerSet)
def timer_set(run: CoverageState, event: ev.TimerSet) -> bool:
    """A server sets its election timer or its heartbeat timer (§5.2)."""
    return True


@situation(ev.RoleChanged)
def election_started(run: CoverageState, event: ev.RoleChanged) -> bool:
    """A server becomes a candidate in a new term (§5.2)."""
    # Some implementations don't report candidates, so a new leader also counts as an election.
    return event.role in (CANDIDATE, LEADER)


@situation(ev.VoteGranted)
def vote_granted(run: CoverageState, event: ev.VoteGranted) -> bool:
    """A server votes for another one (§5.2)."""
    return event.server != event.candidate


@situation(ev.RoleChanged)
def leader_elected(run: CoverageState, event: ev.RoleChanged) -> bool:
    """A server becomes leader (§5.2)."""
    return event.role is LEADER


@situation(ev.RoleChanged)
def leader_elected_after_a_commit(run: CoverageState, event: ev.RoleChanged) -> bool:
    """A server becomes leader after an entry was committed in an earlier term (§5.4)."""
    return event.role is LEADER and run.state.committed_before(event.term) > 0


@situation(ev.RoleChanged)
def leader_with_uncommitted_entries(run: CoverageState, event: ev.RoleChanged) -> bool:
    """A server becomes leader with uncommitted entries from earlier terms at the end of its log
    (§5.4.2).
    """
    last_entry = run.servers[event.server].last
    return (
        event.role is LEADER
        and last_entry.index > run.state.committed_index
        and last_entry.term < event.term
    )


@situation(ev.RoleChanged)
def contested_election(run: CoverageState, event: ev.RoleChanged) -> bool:
    """Two servers are candidates in the same term (§5.2)."""
    rivals = (
        server.term == event.term and server.role is CANDIDATE and server.id != event.server
        for server in run.servers.values()
    )
    return event.role is CANDIDATE and any(rivals)


@situation(ev.RoleChanged, ev.PreVoteStarted)
def split_vote(run: CoverageState, event: ev.RoleChanged | ev.PreVoteStarted) -> bool:
    """Several candidates split the vote, and one starts a new election before any has
    won (§5.2).
    """
    server = run.servers[event.server]
    starts_election = isinstance(event, ev.PreVoteStarted) or event.role is CANDIDATE
    if server.role is not CANDIDATE or not starts_election:
        return False
    rivals = (
        other.term == server.term and other.role is CANDIDATE and other is not server
        for other in run.servers.values()
    )
    nobody_has_won = run.state.latest_leader_term < server.term
    return nobody_has_won and any(rivals)


@situation(ev.VoteDenied)
def second_vote_refused(run: CoverageState, event: ev.VoteDenied) -> bool:
    """A server refuses to vote, since it has voted for another candidate in that term (§5.2)."""
    return event.reason is Reason.ALREADY_VOTED and not event.pre_vote


@situation(ev.VoteDenied)
def vote_refused_for_a_log_behind(run: CoverageState, event: ev.VoteDenied) -> bool:
    """A server refuses to vote, since its log is more up to date than the candidate's (§5.4.1)."""
    return event.reason is Reason.LOG_BEHIND and not event.pre_vote


@situation(ev.VoteDenied, name="pre-vote refused")
def pre_vote_refused(run: CoverageState, event: ev.VoteDenied) -> bool:
    """A server refuses a pre-vote (thesis 9.6)."""
    return event.pre_vote


@situation(ev.VoteDenied)
def leader_guard(run: CoverageState, event: ev.VoteDenied) -> bool:
    """A server refuses a vote or a pre-vote, since it has just heard from a leader
    (thesis 4.2.3).
    """
    return event.reason is Reason.LEADER_HEARD


@situation(ev.RoleChanged)
def two_leaders_at_once(run: CoverageState, event: ev.RoleChanged) -> bool:
    """A server becomes leader while another running server still considers itself the leader
    (§5.2).
    """
    return event.role is LEADER and any(
        server.role is LEADER and server.id != event.server for server in run.servers.values()
    )


@situation(ev.RoleChanged, name="step-down by check-quorum")
def step_down_by_check_quorum(run: CoverageState, event: ev.RoleChanged) -> bool:
    """A leader that is a voter steps down within its term, since no majority answers it
    (thesis 6.2).
    """
    server = run.servers[event.server]
    steps_down = server.role is LEADER and event.role is FOLLOWER and event.term == server.term
    return steps_down and event.server in server.configuration.all_voters


@situation(ev.Crashed)
def leader_crashed(run: CoverageState, event: ev.Crashed) -> bool:
    """A leader crashes (§5.5)."""
    return run.servers[event.server].role is LEADER


@situation(ev.TransferEnded)
def leadership_transfer_done(run: CoverageState, event: ev.TransferEnded) -> bool:
    """A transfer of leadership succeeds: the target becomes leader (thesis 3.10)."""
    return event.done


@situation(ev.TransferEnded)
def leadership_transfer_aborted(run: CoverageState, event: ev.TransferEnded) -> bool:
    """A transfer of leadership fails: it times out, or another server becomes leader
    (thesis 3.10).
    """
    return not event.done


ELECTIONS = (
    timer_set,
    election_started,
    vote_granted,
    leader_elected,
    leader_elected_after_a_commit,
    leader_with_uncommitted_entries,
    contested_election,
    split_vote,
    second_vote_refused,
    vote_refused_for_a_log_behind,
    pre_vote_refused,
    leader_guard,
    two_leaders_at_once,
    step_down_by_check_quorum,
    leader_crashed,
    leadership_transfer_done,
    leadership_transfer_aborted,
)
