"""Answers two common exam questions: can these logs arise, and what breaks if a rule is changed?

For the first, read `problem.py`. `proofs.py` gives the reasons for a no, `search.py` finds a
history for a yes, and `performance.py` turns that history into a run. The second is in
`rule_changes.py`.
"""
