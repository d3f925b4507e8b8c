"""The panel of client sessions and reads."""
