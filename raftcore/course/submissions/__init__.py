"""Finds a student's code in the submitted files, and runs it in a sandbox."""
