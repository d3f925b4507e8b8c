"""All that the lab knows about the files of earlier releases, so that they open whole.

A loader checks the format, decodes today's structs, and passes them here with the file's version.
A migration sets the settings that repeat the saved run. Only tasks.py changes how code runs.

| release | recording | scenario file | answers | link |
| ------- | --------- | ------------- | ------- | ---- |
| 0.3.0   | 7         | 2             | 1       | 1    |
| 0.4.0   | 8         | 2             | 1       | 1    |
| 0.5.0   | 9         | 2             | 1       | 1    |
| 1.x     | 10        | 3             | 1       | 1    |
| 2.0 dev | 11        | 4             | 2       | 2    |
| 2.0.0   | 12        | 5             | 3       | 3    |
| 2.1.0   | 12        | 6             | 3       | 3    |
| 2.2.0   | 13        | 7             | 4       | 4    |

Earlier files don't list `fast_backtracking`. Its default is what all their runs did.

Raise a format's version only if its earlier files need a migration. An older release names a field
that it does not know. The files of 1.x are told apart by the settings that they list.
"""
