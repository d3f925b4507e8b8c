"""Finds why a cluster of one server makes no progress.

Many Rafts count votes and replicas only when a reply arrives, and a sole server never gets one.
The checks of each step also wait for a reply, so they record no departure that could be blamed.
"""

from collections.abc import Sequence

from raftcore.checks.causes import Cause
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.step_rules import ProgressRule


def unused_majority(events: Sequence[ev.Event], view: ClusterView) -> Cause | None:
    """Say that the only server has long failed to elect itself or to commit; None otherwise."""
    [server] = view.servers.values()
    if server.role is LEADER:
        cause = _uncommitted_entry(events, server)
    else:
        cause = _missed_election(events, server)
    if cause and view.at_ms - cause.at_ms >= 2 * view.config.election_timeout_ms[1]:
        return cause
    return None


def _uncommitted_entry(events: Sequence[ev.Event], leader: ServerView) -> Cause | None:
    """Blame the first entry that the leader has appended since it last committed or won."""
    if leader.known < Known.FIGURE_2:  # it does not report its commitIndex
        return None
    append_ms = None
    for event in reversed(events):
        if isinstance(event, ev.Committed | ev.RoleChanged):
            break
        if type(event) is ev.EntriesAppended:
            append_ms = event.at_ms
    if append_ms is None or leader.commit_index >= leader.log.last_index:
        return None
    sentence = (
        f"{leader.id} did not commit its new entry, although its own log is a majority in a "
        "cluster of one. No reply will come, so also try to commit after appending an entry"
    )
    return Cause(append_ms, sentence, (leader.id,), str(ProgressRule.LEADER_COMMIT), is_likely=True)


def _missed_election(events: Sequence[ev.Event], server: ServerView) -> Cause | None:
    """Blame the server's first election since it started, or else its start; None if it has led."""
    start_ms = 0.0
    election = None
    for event in reversed(events):
        if type(event) is ev.Restarted:
            start_ms = event.at_ms
            break
        if type(event) is ev.RoleChanged and event.role is LEADER:
            return None
        if type(event) is ev.RoleChanged and event.role is CANDIDATE:
            election = event
    if election:
        at_ms = election.at_ms
        problem = f"stayed a candidate in term {election.term}"
        advice = "No reply will come, so also count the votes when an election starts"
    else:  # it may lack a timer, wait for pre-votes, or not report that it is a candidate
        at_ms = start_ms
        problem = "started and never became leader"
        advice = "It must win when its election timer runs out, without waiting for a reply"
    sentence = (
        f"{server.id} {problem}, although its own vote is a majority in a cluster of one. {advice}"
    )
    return Cause(at_ms, sentence, (server.id,), str(ProgressRule.LEAD), is_likely=True)
