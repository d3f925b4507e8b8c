"""The JavaScript that views share, and the generator of its types and constants."""
