"""The caption of a story's current step."""
