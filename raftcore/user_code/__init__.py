"""Runs a user's own rules, commands, invariants and client programs.

Raft's own rules do not pass through this package.

Start at rulebook.py, which wraps each custom rule: guard.py validates what it does, completion.py
fills in the fields that Figure 2 does not have, timeout.py stops an endless loop, and comparison.py
compares it with Raft's own. printing.py records what it prints. A mistake is reported, and never
repaired.

node_plugin.py is the interface for replacing the whole Raft instead of single rules.
"""
