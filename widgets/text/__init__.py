"""The sentences and labels that several views show."""
