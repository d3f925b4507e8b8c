"""Tells any run term by term: `reducer.py` finds the incidents, and `wording.py` words them."""
