"""Liveness checks: a leader, agreement and answers to clients must come in bounded time.

This is required after faults end, and while a quorum stays connected.

convergence.py has the conditions and their time limits, explain/eligible_leaders.py decides when
Raft guarantees a leader despite faults, and overdue.py applies both to a running cluster. Fuzzing
checks liveness at the end of each run.
"""
