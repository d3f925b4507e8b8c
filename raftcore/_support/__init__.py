"""What several packages need, and what has nothing to do with Raft."""
