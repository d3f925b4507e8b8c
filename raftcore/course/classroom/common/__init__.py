"""What both sides must agree on: assignments, their tasks, and the files that count."""
