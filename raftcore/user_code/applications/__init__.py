"""Runs what users build on the store: commands, invariants and client programs."""
