"""Unknown keyword arguments raise an error that suggests the intended one."""

import copy
import inspect
import pickle
from collections.abc import Callable
from typing import Any

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster, Config, Rules, Scenario
from raftcore._support.reprs import short_repr
from raftcore.consensus import replication
from raftcore.errors import ConfigError
from raftcore.fuzz import FaultMix, hunt
from raftcore.modelcheck import Bounds, explore
from widgets import Lab

MISSPELT: dict[str, tuple[Callable[..., object], str, str]] = {
    "a knob": (
        Config,
        "heartbeet_ms",
        "Config … 'heartbeet_ms' … 'heartbeat_ms'?",
    ),
    "a rule": (
        Rules,
        "answer_apend_entries",
        "Rules … 'answer_apend_entries' … 'answer_append_entries'?",
    ),
    "a bound": (Bounds, "crash", "Bounds … 'crash' … 'crashes'?"),
    "a kind of trouble": (
        FaultMix,
        "partition",
        "FaultMix … 'partition' … 'partitions'?",
    ),
    "a part of a scenario": (
        Scenario,
        "action",
        "Scenario … 'action' … 'actions'?",
    ),
    "an option of a cluster": (
        Cluster,
        "confg",
        "Cluster … 'confg' … 'config'?",
    ),
    "an option of a lab": (Lab, "cluster", "Lab … 'cluster' … run"),
    "an option of a hunt": (hunt, "seed", "hunt … 'seed' … 'seeds'?"),
    "an option of an exploration": (
        explore,
        "limits",
        "explore … 'limits' … 'limit'?",
    ),
    "a fault of a link": (
        Cluster(3).set_link,
        "los",
        "set_link … 'los' … 'loss'?",
    ),
    "a fault of a disk": (
        Cluster(3).set_disk,
        "sync",
        "set_disk … 'sync' … 'sync_ms'",
    ),
    "nothing like any": (
        Bounds,
        "qqq",
        "Bounds … 'qqq' … size, terms, commands",
    ),
}


@pytest.mark.parametrize("case", MISSPELT)
def test_unknown_keyword_gets_a_suggestion(case: str) -> None:
    make, word, sentence = MISSPELT[case]
    with pytest.raises(ConfigError) as caught:
        make(**{word: 1})
    assert str(caught.value) == Mentions(sentence)


@pytest.mark.parametrize("table", [Config, Rules, Bounds, FaultMix, Scenario])
def test_positional_value_is_refused(table: Any) -> None:
    with pytest.raises(
        ConfigError,
        match=(rf"keyword.*{table.__name__}\({table.__struct_fields__[0]}=…\)"),
    ):
        table(len)


def test_unknown_keyword_is_found_among_known_ones() -> None:
    with pytest.raises(ConfigError, match=r"'sede'.*'seed'"):
        Cluster(size=3, sede=2)
    with pytest.raises(ConfigError, match=r"'duplicaton'.*'duplication'"):
        Cluster(3).set_link("S1", "S2", loss=0.1, duplicaton=0.1)  # type: ignore[call-arg]


def test_keyword_only_structs_work_as_structs() -> None:
    config = Config(heartbeat_ms=20, delay_ms=(1, 2))
    assert config == copy.copy(config) == pickle.loads(pickle.dumps(config))
    assert config.delay_ms == (1.0, 2.0)
    rules = Rules(start_append_entries=replication.start_heartbeat)
    assert rules.start_append_entries is replication.start_heartbeat


def test_decorated_function_keeps_its_signature() -> None:
    assert list(inspect.signature(Cluster).parameters) == [
        "size",
        "seed",
        "config",
        "rules",
        "trace",
        "checks",
        "logs",
        "term",
        "node",
        "commands",
        "invariants",
        "settings",
    ]
    assert len(str(inspect.signature(Cluster))) < 350
    assert hunt.__doc__
    assert hunt.__name__ == "hunt"


def test_a_shortened_value_ends_with_an_ellipsis() -> None:
    assert short_repr("x" * 11, limit=10, show=str) == "x" * 9 + "…"
    assert short_repr("x" * 10, limit=10, show=str) == "x" * 10


def test_an_action_with_too_few_or_too_many_arguments_is_refused() -> None:
    with pytest.raises(TypeError, match=r"isolate\(\) missing .*'server'"):
        Cluster(3).isolate()  # type: ignore[call-arg]
    with pytest.raises(TypeError, match=r"heal\(\) takes 1 positional argument"):
        Cluster(3).heal(3)  # type: ignore[call-arg]
