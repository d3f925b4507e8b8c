"""The table of kvStore contents."""
