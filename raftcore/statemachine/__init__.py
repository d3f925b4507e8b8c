"""The key-value store with its client sessions, and the text of its commands and values."""
