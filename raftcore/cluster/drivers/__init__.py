"""What acts on a run while time passes: workloads, client programs and the nemesis."""
