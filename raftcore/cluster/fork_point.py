"""Where a run was forked from another one, and the check that both have the same past."""

from typing import NamedTuple

from raftcore.custom_rules.determinism import Suspects, nondeterminism_message
from raftcore.trace.run import Run
from raftcore.trace.trace import Trace
from raftcore.vocabulary.errors import RuleError


class ForkPoint(NamedTuple):
    """The run that another was forked from, the time up to which both are the same, and how many
    actions both were given by then.
    """

    cluster: Run
    at_ms: float
    given: int

    def check_past(self, fork: Trace, custom_rules: Suspects) -> None:
        """Raise RuleError if a fork differs from its origin before `at_ms`.

        Only custom rules can cause that.
        """
        origin = self.cluster.trace
        past = origin[: origin.position_before(self.at_ms)] if custom_rules else ()
        if past and fork[: len(past)] != past:
            raise RuleError(nondeterminism_message(custom_rules))
