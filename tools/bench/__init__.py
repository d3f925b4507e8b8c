"""Benchmarks. Most figures are ratios within one run, since machines differ and are shared."""
