"""One folder for each part of the lab's screen, and their base classes."""
