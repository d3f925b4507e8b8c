"""The scenes that test_screen.py visits, and how it inspects them."""
