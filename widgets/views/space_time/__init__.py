"""The space-time diagram of messages."""
