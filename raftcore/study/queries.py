"""Questions about all runs of a campaign: which situations come before which, and which failures
are the same.
"""

import re
from typing import TYPE_CHECKING

from raftcore.checks.coverage import SITUATIONS
from raftcore.cluster.cluster import AnyRules, Cluster
from raftcore.custom_rules.rulebook import AnyNode, Rulebook
from raftcore.fuzz.hunt import Counterexample, minimize
from raftcore.fuzz.runner import REPLAY_SLICE_MS, checks_needed_for, replay
from raftcore.study.measures import require_cluster
from raftcore.study.parameters import Value
from raftcore.study.published import check_columns
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.scalars import check_count
from raftcore.vocabulary.scenario import Scenario

if TYPE_CHECKING:
    import pandas as pd


VIOLATION = re.compile(r"(?P<property>.*?)(?: \(.*?\))?, at (?P<at_ms>[\d,]+\.\d) ms(?:: |$)")
"""How the text of a Violation begins, and that of an exception does not."""


def situation_order(cluster: Cluster) -> dict[str, Value]:
    """Where each situation of raftcore.checks.coverage first arose in a run, as the position of the
    event; None where it did not.

    A measure for `campaign`. `table[names].notna().mean()` is the share of runs that reached each
    situation.
    """
    require_cluster(cluster)
    first = cluster.situations
    return {situation.name: first.get(situation.name) for situation in SITUATIONS}


def precedence(table: "pd.DataFrame") -> "pd.DataFrame":
    """Which situations come before which, from a campaign with the measure `situation_order`.

    The cell in row A and column B is the share of the runs with A in which B arose earlier: 1 if it
    always did, and 0 if never.
    Situations that no run reached are left out. Raises ConfigError if the table does not have that
    measure.
    """
    import pandas as pd  # noqa: PLC0415  # takes long, and worker processes import this module too

    check_columns(table)
    names = [situation.name for situation in SITUATIONS]
    if not set(names) <= set(table):
        raise ConfigError(
            "the table has no order of situations; make it with campaign(run, "
            "measure=situation_order)"
        )
    order = table[names].astype("Float64").astype(float)
    reached = order.loc[:, order.notna().any()]
    rows = {
        name: reached.lt(reached[name], axis=0)[reached[name].notna()].mean() for name in reached
    }
    return pd.DataFrame(rows).T


def group_failures(
    table: "pd.DataFrame", rules: AnyRules = None, most: int = 20, node: AnyNode = None
) -> "pd.DataFrame":
    """Shrink the failed runs of a campaign, and group those that come down to the same actions.

    rules, node: those of the runs. most: how many failures are shrunk, which takes seconds for
    each.

    One row for each group, the largest first. property: what is violated. actions: the kinds of the
    actions that are left, in order.
    runs: the number of failures. seeds: theirs. code: Python code that shows the shortest one.
    Exceptions are not shrunk, and left out, as are runs that do not fail again with these rules.
    Raises ConfigError.
    """
    import pandas as pd  # noqa: PLC0415  # as above

    check_columns(table, "failure", "scenario")
    groups: dict[tuple[str, str], list[Counterexample]] = {}
    texts = zip(map(str, table["failure"]), map(str, table["scenario"]), strict=True)
    violated = [
        (scenario, parts) for failure, scenario in texts if (parts := VIOLATION.match(failure))
    ]
    for scenario, parts in violated[: check_count("most", most)]:
        found = _shrunk(
            Scenario.from_json(scenario),
            rules if node is None else Rulebook.of(rules, node),
            parts["property"],
            float(parts["at_ms"].replace(",", "")),
        )
        if found:
            kinds = ", ".join(type(action).__name__ for action in found.scenario.actions)
            groups.setdefault((found.violation.property, kinds), []).append(found)
    rows = [
        (
            name,
            kinds,
            len(same),
            [found.seed for found in same],
            min((found.as_code() for found in same), key=len),
        )
        for (name, kinds), same in sorted(groups.items(), key=lambda group: -len(group[1]))
    ]
    return pd.DataFrame(rows, columns=["property", "actions", "runs", "seeds", "code"])


def _shrunk(
    scenario: Scenario, rules: AnyRules, violated: str, at_ms: float
) -> Counterexample | None:
    """The shortest form of the first violation of a run, which was of this property at about this
    time; None if there is none.
    """
    cluster = Cluster.from_scenario(scenario, rules, checks=checks_needed_for(violated))
    while not cluster.violations:
        if cluster.now_ms > at_ms + REPLAY_SLICE_MS:
            return None
        cluster.run_for(REPLAY_SLICE_MS)
    violation = cluster.violations[0]
    failure = replay(scenario, rules, violation.property, violation.at_ms)
    return minimize(scenario.seed, failure, Rulebook.of(rules)) if failure else None
