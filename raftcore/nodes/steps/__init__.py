"""Checks each step of a node against Figures 2 and 13. Start at check.py.

It uses only what this node has received, saved, sent and reported since it started. A step that no
safe Raft takes becomes an UnsafeStep event, and so a violation. A step that differs from the
figures, but that a correct Raft may take, becomes a Departed event, which only helps to explain a
later failure.

A node may answer late, so what it claims is compared with all that it has heard in its term, and
not just with the input of the step. Mistakes that the invariants already report at the step itself,
such as a second vote or the commit of an earlier term's entry, are left to them.
"""
