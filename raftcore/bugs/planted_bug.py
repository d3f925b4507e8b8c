"""A planted bug: wrong rules, the property that they violate, and the actions that show it."""

from collections.abc import Callable

from msgspec import Struct
from msgspec.structs import replace

from raftcore.checks.linearizability import Verdict, check, history
from raftcore.checks.liveness.convergence import (
    check_answered,
    check_not_refused,
    why_not_converged,
)
from raftcore.cluster.cluster import Cluster
from raftcore.consensus.rule_table import Rules
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.fuzz import Counterexample, hunt
from raftcore.staging import MANUAL_ELECTIONS
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.reprs import summary


class PlantedBug(Struct, frozen=True, kw_only=True):
    """A planted bug.

    - number: its number in the catalogue; a letter separates variants
    - description: what is wrong
    - property: the name of the check that it violates, "Convergence", "Answered" (every command
      gets an answer) or "Linearizability"
    - violates_first: other properties that the same mistake may violate before that one
    - seen_in: where it happened in a real system
    - trigger: the actions that expose it in a cluster of `size` servers with `config`
    """

    number: str
    name: str
    description: str
    property: str
    violates_first: tuple[str, ...] = ()
    seen_in: str
    rules: Rules | Rulebook
    trigger: Callable[[Cluster], None]
    size: int = 3
    config: Config = MANUAL_ELECTIONS
    seed: int = 1

    def __repr__(self) -> str:
        return summary(self, "number", "name")

    def cluster(
        self, size: int | None = None, seed: int | None = None, config: Config | None = None
    ) -> Cluster:
        """A new cluster whose servers have the bug.

        Size, seed and configuration are those of the trigger unless they are given.
        """
        return Cluster(
            size or self.size,
            self.seed if seed is None else seed,
            config or self.config,
            self.rules,
        )

    def reproduce(self) -> Cluster:
        """A cluster in which the trigger has exposed the bug."""
        cluster = self.cluster()
        self.trigger(cluster)
        return cluster

    def hunt(
        self, cores: int | None = None, on_progress: Callable[[str], object] | None = None
    ) -> Counterexample | None:
        """Find the bug by random testing: `hunt(bug.rules)`, without any hint.

        The first check that fails may be one of `violates_first` instead of `property`.
        """
        return hunt(self.rules, cores=cores, on_progress=on_progress)

    def symptom(self, cluster: Cluster) -> str:
        """A sentence that says how the run violates the property; "" if it does not."""
        if self.property == "Convergence":
            return why_not_converged(cluster.view)
        if self.property == "Answered":
            refused = (
                check_not_refused(cluster.view, outcome, cluster.config)
                for outcome in cluster.view.completed
            )
            return next(
                (found.sentence for found in (check_answered(cluster.view), *refused) if found), ""
            )
        if self.property == "Linearizability":
            result = check(history(cluster))
            return result.sentence if result.verdict is Verdict.NOT_LINEARIZABLE else ""
        return next(
            (found.sentence for found in cluster.violations if found.property == self.property), ""
        )

    def fixed(self) -> "PlantedBug":
        """This bug's trigger with correct rules. It exposes nothing."""
        return replace(self, rules=Rules())
