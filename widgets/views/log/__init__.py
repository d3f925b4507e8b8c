"""The grid of the servers' logs."""
