"""Runs a user's own rules, commands, invariants and client programs.

Start at rulebook.py, which says what code each server runs. Raft's own rules do not pass through
this package. A mistake is reported, and never repaired.
"""
