"""Tells any run term by term: `reducer.py` finds the facts, and `wording.py` words them."""
