"""The list of recent events."""
