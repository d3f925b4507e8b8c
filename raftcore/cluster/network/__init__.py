"""Simulated time, and the delivery of messages."""
