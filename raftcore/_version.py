"""The version of the lab, in a module that every layer may import."""

__version__ = "2.2.0"
