"""Checks the arguments that users pass, and gives public names their helpful errors."""
