"""Assignments: what a `student` hands in, and what a `teacher` hands out and grades."""
