"""Short texts for commands, events, faults and messages, from which sentences and labels are made."""
