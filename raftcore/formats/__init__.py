"""The scenario, which repeats a run, and the migrations for all that earlier releases stored."""
