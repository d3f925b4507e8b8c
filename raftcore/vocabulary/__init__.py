"""The value types that all packages share, such as messages, commands, actions and events."""
