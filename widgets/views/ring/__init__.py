"""The ring of servers and their messages."""
