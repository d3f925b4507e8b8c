"""The benchmarks of `make bench`. CONTRIBUTING.md says how to run them."""
