"""The tree of a lab's runs."""
