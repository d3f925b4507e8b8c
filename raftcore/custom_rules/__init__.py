"""Validation of custom rules. Raft's own rules do not pass through this package."""
