"""Jupyter-specific code: outputs of cells, the docked pane, and boxes of ipywidgets."""
