"""Play, step, speed and the time slider."""
