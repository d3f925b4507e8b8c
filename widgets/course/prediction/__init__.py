"""The widget that asks for a prediction, and then shows the answer."""
