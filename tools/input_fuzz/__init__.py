"""Input fuzzing: `make fuzz` passes random values and broken files to every public function,
command and file reader.

Only documented errors may be raised, and a refused input must change nothing.
"""
