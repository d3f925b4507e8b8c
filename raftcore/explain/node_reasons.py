"""Tells where a node (another Raft) has recently departed from Raft.

A "departure" is a step in which a server did not follow one of Raft's rules for making progress (a
ProgressRule).
"""

from collections.abc import Container

from raftcore.trace.view import ClusterView
from raftcore.vocabulary.step_rules import ProgressRule

ABOUT_ELECTIONS = (
    ProgressRule.GRANT_VOTE,
    ProgressRule.KEEP_ELECTION_TIMER,
    ProgressRule.RANDOM_TIMEOUT,
    ProgressRule.START_ELECTION,
    ProgressRule.LEAD,
    ProgressRule.FOLLOW,
)
ABOUT_COMMITS = (
    ProgressRule.ACCEPT_ENTRIES,
    ProgressRule.REPORT_MATCH,
    ProgressRule.LOWER_NEXT_INDEX,
    ProgressRule.RAISE_MATCH_INDEX,
    ProgressRule.LEADER_COMMIT,
    ProgressRule.SEND_SNAPSHOT,
    ProgressRule.INSTALL_SNAPSHOT,
)

RECENT_MS = 1_500.0
"""How long a departure counts as recent.

If a server keeps breaking a rule, a new departure is recorded within this time.
"""


def recent_departure(view: ClusterView, rules: Container[ProgressRule]) -> str:
    """The latest departure from one of these rules, as a sentence; "" if none is recent.

    A departure is left out if its server has entered another term since then.
    """
    departures = []
    for server in view.servers.values():
        for departure in server.departures:
            is_recent = departure.at_ms > view.at_ms - RECENT_MS
            if departure.rule in rules and departure.term == server.current_term and is_recent:
                departures.append(departure)
    latest_departure = max(departures, key=lambda departure: departure.at_ms, default=None)
    if not latest_departure:
        return ""
    return f"At {latest_departure.at_ms:,.0f} ms, {latest_departure.sentence}."
