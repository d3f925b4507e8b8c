"""Tells any run term by term. Start with `tell_terms` in `teller.py`."""
