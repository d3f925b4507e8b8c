"""The title above each compared run."""
