"""Reduces a failing run to the few actions that cause its failure."""
