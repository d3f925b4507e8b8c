"""Explains why a run with nodes failed. This implements `NodeDiagnosis` (node_plugin.py).

- last_message.py adds to a violation the message that led up to it.
- causes.py finds the step to blame when a run is stuck, or sends too much.
- exchanges.py summarises messages for both.
- sole_server.py finds why a cluster of one is stuck.
"""

from raftcore.nodes.diagnosis.causes import likely_cause
from raftcore.nodes.diagnosis.exchanges import repeated_exchange
from raftcore.nodes.diagnosis.last_message import with_last_message

__all__ = ["likely_cause", "repeated_exchange", "with_last_message"]
