"""What is known about a run that was made to show a failure. A file does not keep it."""

from weakref import WeakKeyDictionary

from raftcore.checks.causes import Diagnosis
from raftcore.trace.trace import Trace

replayed_failures: WeakKeyDictionary[Trace, Diagnosis] = WeakKeyDictionary()
"""The failure of a test or a hunt that a run replays. The run's own checks may not detect it."""

trigger_ends: WeakKeyDictionary[Trace, int] = WeakKeyDictionary()
"""For the run of a planted bug, the length of its trace after the trigger."""
