"""The functions for studies with random arguments."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import cache
from random import Random
from typing import Any

import pandas as pd

from raftcore import Cluster
from raftcore.study import campaign, draws, grid
from raftcore.study.failover import crash_leader, downtime
from raftcore.study.formulas import expected_downtime
from raftcore.study.log_repair import messages_to_repair, repair_logs
from raftcore.study.measures import availability, throughput
from raftcore.study.networks import (
    empirical,
    late_replies,
    lognormal,
    normal,
    pareto,
    spread_over_regions,
)
from raftcore.study.partial_connectivity import lose_links
from raftcore.study.published import FIGURE_16, compare
from raftcore.study.refloated import elect_leader
from raftcore.study.workload import under_load
from tools.input_fuzz.api_calls import is_accepted
from tools.input_fuzz.junk import junk
from widgets.figures import distributions, sweep

TABLE = pd.DataFrame(
    {
        "size": [3, 5, 3],
        "waited_ms": [1.5, None, 2.0],
        "won": [True, False, True],
        "name": ["a", "b", None],
    }
)
UNDER_LOAD = ("size", "rules", "clients", "read_share", "duplication", "reordering", "loss", "los")
CAMPAIGN = ("run", "measure", "seeds", "parameters", "executor", "tables", "limit_s", "measures")


@cache
def _thread() -> ThreadPoolExecutor:
    return ThreadPoolExecutor(1)


def _column(random: Random) -> Any:
    return random.choice((*TABLE, junk(random)))


def _campaign(random: Random) -> None:
    """A campaign of two short runs with one random argument."""
    valid = {
        "run": lambda _seed: Cluster(3),
        "measure": lambda _cluster: {"a": 1},
        "seeds": 2,
        "executor": _thread(),
    }
    name = random.choice(CAMPAIGN)
    value = junk(random)
    with suppress(RuntimeError):  # every run has failed
        campaign(**valid | {name: value}, on_progress=str)


STUDIES: tuple[Callable[[Random], object], ...] = (
    lambda random: normal(junk(random), junk(random)),
    lambda random: lognormal(junk(random), junk(random)),
    lambda random: pareto(junk(random), junk(random)),
    lambda random: empirical(junk(random)),
    lambda random: late_replies(
        random.choice((junk(random), {"delay_ms": junk(random), "delay_quantiles": ()}))
    ),
    lambda random: spread_over_regions(
        Cluster(2), random.choice(({("A", "B"): junk(random)}, junk(random)))
    ),
    lambda random: spread_over_regions(Cluster(2), jitter=junk(random)),
    lambda random: grid(size=junk(random)),
    lambda random: draws(2, junk(random), size=[3]),
    lambda random: under_load(1, run_ms=50, **{random.choice(UNDER_LOAD): junk(random)}),
    lambda random: crash_leader(
        1, **{random.choice(("timeout_ms", "config", "logs", "rules")): junk(random)}
    ),
    lambda random: elect_leader(1, **{random.choice(("timeout_ms", "rules")): junk(random)}),
    lambda random: messages_to_repair(
        repair_logs(**{random.choice(("seed", "rules")): junk(random)})
    ),
    lambda random: lose_links(
        1,
        **{
            "run_ms": 50,
            random.choice(("what", "pre_vote", "check_quorum", "run_ms")): junk(random),
        },
    ),
    lambda random: sweep(
        random.choice((TABLE, junk(random))),
        _column(random),
        _column(random),
        random.choice((None, _column(random))),
    ),
    lambda random: distributions(
        random.choice((TABLE, junk(random))), _column(random), _column(random)
    ),
    lambda random: compare(
        random.choice((TABLE, junk(random))), FIGURE_16, _column(random), _column(random)
    ),
    lambda random: expected_downtime(junk(random), junk(random), junk(random), junk(random)),
    lambda random: random.choice((availability, downtime, throughput))(junk(random)),
    _campaign,
)


def studies(random: Random) -> None:
    """Call a function with random arguments."""
    call = random.choice(STUDIES)
    is_accepted(lambda: call(random))
