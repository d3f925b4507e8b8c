"""Runs on the teacher's computer: the course file, the handout, grading and its results."""
