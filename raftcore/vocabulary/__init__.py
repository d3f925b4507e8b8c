"""The data types that all packages share: messages, commands, configurations, actions, events and
errors.
"""
