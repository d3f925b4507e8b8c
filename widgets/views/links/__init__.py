"""The links panel."""
