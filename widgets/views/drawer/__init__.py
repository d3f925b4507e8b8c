"""The tabs that open the panels."""
