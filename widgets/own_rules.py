"""`try_it`: lets the servers of the running lab follow a rule that you have written."""

from collections.abc import Callable
from math import nextafter
from typing import Any

from IPython.display import display

from raftcore import FIGURE_2, Cluster, Rules
from raftcore.vocabulary.actions import SwapRules
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.errors import ConfigError, RuleError
from widgets import cell_outputs
from widgets.lab import Lab


def try_it(server: ServerId | None = None, **rules: Callable[..., Any]) -> None:
    """Use your own rules in the lab, on all servers or only on one. The lab pauses where they first do something else than Raft's own.

    Each call forks the run; after such a difference, just before it. If the rules of earlier calls can't repeat their past, the fork
    begins where the first call did. Without an open lab, this opens one beside the notebook.
    Raises ConfigError for an unknown rule or a function that does not accept its arguments, and ServerNotFound.

    try_it(answer_request_vote=mine)
    try_it(answer_request_vote=mine, server="S2")
    """
    if not rules:
        raise ConfigError("try_it was given no rule; write try_it(answer_request_vote=mine)")
    table = Rules(**rules)
    lab = _open_lab()
    playing = lab.playing
    lab.pause()
    run = _fork_for_try(lab.cluster)
    if server is not None:
        run.swap_rules(Rules())  # the others may still follow rules of an earlier try
    run.swap_rules(table, server)
    lab.show(run, run.now_ms, playing=playing)
    who = f"Only {server} follows" if server else "All servers follow"
    text = f"{who} your {', '.join(rules)} from {run.now_ms:,.0f} ms on, in the run with seed {run.scenario.seed}."
    text = f"{text} The lab pauses at the first difference from Raft."
    display({"text/markdown": text, "text/plain": text}, raw=True)  # as Markdown, it breaks between words


def _fork_for_try(cluster: Cluster) -> Cluster:
    """A fork that compares custom rules with Raft's own."""
    difference = cluster.rule_difference
    try:
        return cluster.fork(max(0.0, nextafter(difference.at_ms, 0.0)) if difference else None, reference=Rules())
    except RuleError:  # an earlier rule depends on a variable or a function that has changed since
        first_try_ms = next((action.at_ms for action in cluster.scenario.actions if isinstance(action, SwapRules)), 0.0)
        return cluster.fork(first_try_ms, reference=Rules())


def _open_lab() -> Lab:
    """The latest open lab that shows a cluster. Without one, dock the latest whose pane was closed, or else a new one."""
    labs = [it for it in reversed(cell_outputs.all_outputs()) if isinstance(it, Lab) and not it.is_closed and isinstance(it.run, Cluster)]
    if not labs:
        return Lab(Cluster(config=FIGURE_2), playing=False).dock()
    return next((lab for lab in labs if lab.is_open), None) or labs[0].dock()
