"""What `Cluster.run_until_converged` waits for, and who keeps it waiting.

It asks for more than the property Convergence, which excuses entries of earlier terms that a leader
without a no-op can't commit (§5.4.2). A test that reads the stores needs those entries too,
unless it has asked for such a leader with `no_op=False`.
"""

from raftcore._support.reprs import short_repr
from raftcore.checks.liveness.convergence import check_convergence, why_not_converged
from raftcore.explain.answer import Statement, join_sentences, word_answer
from raftcore.explain.commit import describe_replication
from raftcore.explain.connectivity import (
    clauses_by_server,
)
from raftcore.explain.diagnosis import Outlook, diagnose
from raftcore.explain.election import describe_leadership
from raftcore.explain.obstacles import Need, Wait
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, ServerId


def converged_leader(view: ClusterView) -> ServerId | None:
    """The leader, if every running member has applied its whole log and has the same store."""
    leader = _settled_leader(view)
    if leader is None or _halted_members(view):
        return None
    stores = (server.encoded_store for server in _running_members(view, leader))
    return None if any(map(leader.encoded_store.differing_keys, stores)) else leader.id


def is_wait_over(view: ClusterView) -> bool:
    """Whether the cluster has converged, or nothing is left that could make its stores equal."""
    if _halted_members(view) and not view.nemesis:  # Only a nemesis may restart them.
        return _settled_leader(view) is not None
    if view.pending or view.workload or view.nemesis:
        return converged_leader(view) is not None
    return _settled_leader(view) is not None


def describe_divergence(view: ClusterView) -> str:
    """Sentences on the members that have applied something else than the leader, or ""."""
    if view.leader is None:
        return ""
    leader = view.servers[view.leader]
    differences = {}
    for server in _running_members(view, leader):
        if difference := _difference(view, leader, server):
            differences[server.id] = difference
    if not differences:
        return ""
    if view.commit_record.lost:
        cause = "Committed entries were lost, which takes a wipe, a faulty disk or a wrong rule"
    else:
        cause = "That takes a wipe, a faulty disk, a wrong rule or a non-deterministic command"
    return (
        f"{clauses_by_server(differences, differences.__getitem__)}. {cause}. Raft never undoes "
        "what a server has applied, so waiting does not repair this. Remove each server that "
        "differs and add a new one; see also cluster.violations"
    )


def describe_halts(view: ClusterView) -> str:
    """Sentences on the members that have stopped by themselves, and why; "" if there are none."""
    sentences = [
        f"{server.id} has halted: {server.halted.rstrip('.')}." for server in _halted_members(view)
    ]
    if not sentences:
        return ""
    if _settled_leader(view) is None:  # Something else holds the cluster up too.
        sentences.append(describe_lag(view))
    return "\n".join(sentences)


def describe_lag(view: ClusterView) -> str:
    """Sentences on who is behind and why, in a view that has no `converged_leader`."""
    if view.leader is None:
        diagnosis = diagnose(view, Wait(Need.COMMIT))
        return word_answer(view, diagnosis, describe_leadership(view, diagnosis))
    leader = view.servers[view.leader]
    lags = _lagging_members(view, leader)
    parties = set(lags)
    sentences = []
    sections = ["§5.3"]
    if lags:
        sentences.append(f"{clauses_by_server(lags, lags.__getitem__)}.")
    elif problem := why_not_converged(view):
        sentences.append(f"{problem}.")
    if leader.changes_membership:
        parties.update(leader.configuration.learners)
    if leader.transfer:
        parties.add(leader.transfer.target)
        sentences.append(f"{leader.id} is transferring its leadership to {leader.transfer.target}.")
        sections.append("thesis 3.10")
    diagnosis = diagnose(view, Wait(Need.COMMIT, tuple(sorted(parties))))
    if not leader.reports_log and leader.id in lags:
        sentences.append("A leader commits entries of earlier terms only with one of its own.")
        sections.append("§5.4.2")
    elif diagnosis.outlook is Outlook.PROGRESS and leader.commit_index < leader.log.last_index:
        replication = describe_replication(view, leader, leader.log.last_index)
        sentences.append(replication.text)
        sections += replication.sections
    return word_answer(view, diagnosis, Statement(join_sentences(*sentences), *sections))


def _halted_members(view: ClusterView) -> list[ServerView]:
    members = (view.servers[name] for name in view.configuration.members)
    return [server for server in members if server.halted]


def _settled_leader(view: ClusterView) -> ServerView | None:
    """The leader, if no member is behind it, and no transfer or membership change is under way."""
    name = view.leader
    if name is None or check_convergence(view):
        return None
    leader = view.servers[name]
    return None if leader.transfer or _lagging_members(view, leader) else leader


def _running_members(view: ClusterView, leader: ServerView) -> list[ServerView]:
    members = (view.servers[name] for name in leader.configuration.members)
    return [server for server in members if server.alive]


def _difference(view: ClusterView, leader: ServerView, server: ServerView) -> str:
    """How a member has diverged from the leader, as a phrase to follow its name, or ""."""
    index = server.last_applied
    if index > _index_to_apply(view, leader) and server.current_term <= leader.current_term:
        return f"has applied index {index}, but {leader.id}'s log ends at {leader.log.last_index}"
    if index == leader.last_applied:
        keys = server.encoded_store.differing_keys(leader.encoded_store)
        if keys:
            return f"has a store that differs from {leader.id}'s at the key {short_repr(min(keys))}"
    if index < leader.log.base_index:  # The leader's snapshot may still replace its store.
        return ""
    record = view.commit_record
    if record.is_lost(server.log, index) and not record.is_lost(leader.log, index):
        return f"has applied an entry at index {index} that {leader.id} does not have"
    return ""


def _lagging_members(view: ClusterView, leader: ServerView) -> dict[ServerId, str]:
    """The running members that are behind, each with a phrase to follow its name."""
    last_index = _index_to_apply(view, leader)
    lags = {}
    for server in _running_members(view, leader):
        name = server.id
        if not server.follows(leader):
            lags[name] = f"does not follow {leader.id}"
        elif server.last_applied < last_index:
            lags[name] = f"has applied the log up to index {server.last_applied} of {last_index}"
        elif _waits_for_write(view, leader) and not _has_whole_log(server, leader):
            lags[name] = f"does not have all entries of {leader.id} yet"
    return lags


def _waits_for_write(view: ClusterView, leader: ServerView) -> bool:
    """Whether the leader can't commit anything before the next write, since `no_op` is off."""
    last_term, _ = leader.log.end
    return not view.config.no_op and not leader.node and last_term < leader.current_term


def _has_whole_log(server: ServerView, leader: ServerView) -> bool:
    progress = leader.progress.get(server.id)
    return progress is None or progress.match_index >= leader.log.last_index


def _index_to_apply(view: ClusterView, leader: ServerView) -> Index:
    if _waits_for_write(view, leader):
        # A member may know of a commit that the leader can't confirm. Its store then differs.
        applied_indexes = [server.last_applied for server in _running_members(view, leader)]
        return min(max([leader.commit_index, *applied_indexes]), leader.log.last_index)
    if leader.reports_log:
        return leader.log.last_index
    # A hidden log has at least the entries that any server knows to be committed (§5.4).
    return max(server.known_committed for server in view.servers.values())
