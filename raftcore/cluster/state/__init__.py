"""All that a run consists of at one moment (its world), and copies of that."""
