"""What a lab or a script may do to a run, beyond the methods of `Cluster`."""
