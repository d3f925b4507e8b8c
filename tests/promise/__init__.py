"""Compares what the lab does with the record of what the previous release did.

A fact is a name and a value. A topic is a function that yields facts, and has one file in the
record. Facts that are not in the record are ignored, since a release may add things.
"""
