"""What tests share. As a regular package, it is not hidden by a helpers.py of a user."""
