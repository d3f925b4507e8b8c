"""The list of messages on their way."""
