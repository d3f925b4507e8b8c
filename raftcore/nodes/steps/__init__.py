"""Checks each step of a node against Figures 2 and 13. Start at check.py.

The checks use only what the node has received, saved, sent and reported since it started. A step
that no safe Raft takes becomes an UnsafeStep event, and so a violation. A step that differs from
the figures, but that a correct Raft may take, becomes a Departed event, which only helps to explain
a later failure.

A node may answer late, so its claims are compared with everything that it has heard in its term,
not just with the step's input. Some mistakes, such as a second vote or the commit of an earlier
term's entry, are not checked here, because the invariants already report them at the same step.
"""
