"""The plot of commit indexes over time."""
