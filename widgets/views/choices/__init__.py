"""The model checker's possible next steps."""
