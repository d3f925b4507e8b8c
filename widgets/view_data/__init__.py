"""The data and shapes that several views use."""
