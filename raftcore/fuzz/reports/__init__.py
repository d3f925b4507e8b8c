"""Reports what a hunt tried, and what it found."""
