"""Calls any code of a user's: its names, time limit, output and errors."""
