"""The timeline of roles, faults and commands."""
