"""Lets time pass in a world, takes actions in it, and checks what happens."""
