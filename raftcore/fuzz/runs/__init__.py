"""Generates random runs: their settings, commands and faults."""
