"""Validates and completes what a custom rule does, and compares it with Raft's own."""
