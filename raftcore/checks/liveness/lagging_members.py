"""What `Cluster.run_until_converged` waits for, and who keeps it waiting.

It asks for more than the property Convergence, which excuses entries of earlier terms that a leader
without a no-op can't commit (§5.4.2). A test that reads the stores needs those entries too.
"""

from raftcore.checks.liveness.convergence import check_convergence, why_not_converged
from raftcore.explain import why_no_leader, why_not_committed
from raftcore.explain.connectivity import clauses_by_server, paused_prefix, why_unreachable
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Index, ServerId


def converged_leader(view: ClusterView) -> ServerId | None:
    """The leader, if every running member follows it and has applied its whole log."""
    name = view.leader
    if name is None or check_convergence(view) or _lagging_members(view, view.servers[name]):
        return None
    return name


def describe_lag(view: ClusterView) -> str:
    """Sentences on who is behind and why, in a view that has no `converged_leader`."""
    if view.leader is None:
        return f"There is no leader with a majority. {why_no_leader(view)}"
    leader = view.servers[view.leader]
    lags = _lagging_members(view, leader)
    if not lags:
        return f"{why_not_converged(view)}."
    text = f"{clauses_by_server(lags, lambda name: lags[name])}."
    unreachable = [name for name in lags if why_unreachable(view, leader, name)]
    if unreachable:
        obstacles = clauses_by_server(unreachable, lambda name: why_unreachable(view, leader, name))
        text += f" {obstacles}."
    if leader.commit_index < leader.log.last_index:
        return f"{text} {why_not_committed(view, leader.log.last_index, leader.id)}"
    if not leader.reports_log and leader.id in lags:
        text += " A leader commits entries of earlier terms only with one of its own. §5.4.2"
    return paused_prefix(leader) + text


def _lagging_members(view: ClusterView, leader: ServerView) -> dict[ServerId, str]:
    """The running members that are behind, each with a phrase to follow its name."""
    last_index = _index_to_apply(view, leader)
    lags = {}
    for name in leader.configuration.members:
        server = view.servers[name]
        if not server.alive:
            continue
        if not server.follows(leader):
            lags[name] = f"does not follow {leader.id}"
        elif server.last_applied < last_index:
            lags[name] = f"has applied the log up to index {server.last_applied} of {last_index}"
    return lags


def _index_to_apply(view: ClusterView, leader: ServerView) -> Index:
    if leader.reports_log:
        return leader.log.last_index
    # A hidden log has at least the entries that any server knows to be committed (§5.4).
    return max(server.known_committed for server in view.servers.values())
