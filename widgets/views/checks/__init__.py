"""The panel of checks and their verdicts."""
