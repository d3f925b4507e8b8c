"""The panel for links and timing."""
