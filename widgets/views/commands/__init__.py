"""The bar for commands and faults."""
