"""The lab of a challenge, with its goal and points."""
