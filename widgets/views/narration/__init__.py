"""The sentence about the latest event."""
