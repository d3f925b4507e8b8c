"""Recognises Figure 2 in a Raft for MIT's course (docs/your_raft/mit.md).

`rpcs` reads messages by the names of their fields, `trial` confirms that reading and finds the
layout of the saved log, and `observer` uses both in a run. None of them changes what the Raft does.
`needs` says which rules can still be checked if a field is not recognised.
"""
