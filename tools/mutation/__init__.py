"""Mutation testing: make mutants."""
