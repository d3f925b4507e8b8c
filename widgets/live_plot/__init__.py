"""The plotly figure that follows a run."""
