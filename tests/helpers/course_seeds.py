"""The seeds with which questions and the project are tested."""

import os

SEEDS = range(1, 1 + int(os.environ.get("COURSE_SEEDS", "2")))
"""`make course-check` sets 3, or its SEEDS."""
