"""Checks that a run makes progress, during its faults and after them."""
