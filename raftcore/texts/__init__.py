"""Short texts for commands, events, faults and messages, for sentences and labels."""
