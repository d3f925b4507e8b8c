"""Answers a user's "Why?" with the rule, the missing condition and the section of the paper.

All functions are pure and take a view or an event: why_no_leader, why_not_committed, why_pending (a
client without an answer) and why_refused (a vote, an append, a request or a dropped message).

For a wait, diagnosis.py finds the obstacles as data, and answer.py puts them into words.
fates.py says whether an entry can still be lost, and winners.py who can win an election.
"""

from raftcore.explain.commit import why_not_committed
from raftcore.explain.election import why_no_leader
from raftcore.explain.pending import why_pending
from raftcore.explain.refusal import why_refused

__all__ = ["why_no_leader", "why_not_committed", "why_pending", "why_refused"]
