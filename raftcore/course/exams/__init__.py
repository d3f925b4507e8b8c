"""Answers the commonest exam question about Raft: can these logs arise?

Read `problem.py` first. `proofs.py` gives the reasons for a no, `search.py` finds a history for a
yes, and `performance.py` turns that history into a run.
"""
