"""What concerns only Jupyter: outputs of cells, the docked pane, and boxes of ipywidgets."""
