"""The events of a run, and the views of the cluster that follow from them."""
