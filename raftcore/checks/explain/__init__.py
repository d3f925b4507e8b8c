"""Answers a user's "Why?" with the rule, the missing condition and the section of the paper.

All functions are pure and take a view or an event: why_no_leader, why_not_committed, why_pending (a
client without an answer) and why_refused (a vote, an append, a request or a dropped message).
"""

from raftcore.checks.explain.commit import why_not_committed
from raftcore.checks.explain.election import why_no_leader
from raftcore.checks.explain.pending import why_pending
from raftcore.checks.explain.refusal import why_refused

__all__ = ["why_no_leader", "why_not_committed", "why_pending", "why_refused"]
