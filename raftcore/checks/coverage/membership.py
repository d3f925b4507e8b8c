"""Situations of membership changes.

A situation is something that tests should cover. Each function returns whether its situation occurs
at an event; `run` is the state just before that event. Users see the functions' docstrings.
"""

from raftcore.checks.coverage.situation import CoverageState, situation
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER


@situation(ev.ConfigurationChanged)
def membership_change(run: CoverageState, event: ev.ConfigurationChanged) -> bool:
    """A server uses a configuration from its log (§6)."""
    return event.index > 0


@situation(ev.ConfigurationChanged)
def joint_configuration(run: CoverageState, event: ev.ConfigurationChanged) -> bool:
    """A server uses a joint configuration (§6)."""
    return event.configuration.is_joint


@situation(ev.RoleChanged, ev.Committed, requires=joint_configuration)
def joint_decision(run: CoverageState, event: ev.RoleChanged | ev.Committed) -> bool:
    """A leader is elected or commits an entry with the two majorities of a joint configuration
    (§6).
    """
    server = run.servers[event.server]
    leads = event.role is LEADER if isinstance(event, ev.RoleChanged) else server.role is LEADER
    return server.configuration.is_joint and leads


@situation(ev.Crashed, ev.Halted, requires=joint_configuration)
def crash_in_a_joint_configuration(run: CoverageState, event: ev.Crashed | ev.Halted) -> bool:
    """A voter of a joint configuration crashes (§6)."""
    joint_configurations = (
        server.configuration for server in run.servers.values() if server.configuration.is_joint
    )
    return any(event.server in configuration.all_voters for configuration in joint_configurations)


@situation(ev.LogTruncated)
def membership_change_truncated(run: CoverageState, event: ev.LogTruncated) -> bool:
    """A server deletes a configuration from its log and uses the previous one (§6)."""
    latest_configuration = run.servers[event.server].last.latest_configuration
    if latest_configuration is None:
        return False
    index, _ = latest_configuration
    return index > event.last_index


@situation(ev.MembershipChangeEnded)
def membership_change_given_up(run: CoverageState, event: ev.MembershipChangeEnded) -> bool:
    """A leader gives up a membership change (thesis 4.2.1)."""
    return event.why != ""


@situation(ev.ConfigurationChanged)
def leader_removed(run: CoverageState, event: ev.ConfigurationChanged) -> bool:
    """A leader uses a configuration in which it is no longer a voter (thesis 4.2.2)."""
    server = run.servers[event.server]
    return server.role is LEADER and event.server not in event.configuration.all_voters


MEMBERSHIP = (
    membership_change,
    joint_configuration,
    joint_decision,
    crash_in_a_joint_configuration,
    membership_change_truncated,
    membership_change_given_up,
    leader_removed,
)
