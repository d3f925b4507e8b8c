"""Runs as data. `Recording` gives a run's pandas DataFrames and saves it as one Parquet file.

The events are stored as typed columns (event_columns.py), from which the *_tables.py modules make
the tables. The package is imported only when it is used, since NumPy, pandas and pyarrow are slow
to load.
"""

from raftcore.recording.recording import Recording

__all__ = ["Recording"]
