"""A client's requests, retries and results, in simulated and in live clusters."""
