"""A name that a newcomer guesses raises an error that names the right one."""

import re
from importlib import import_module
from typing import Any

import pytest
from helpers.mentions import Mentions

import raftcore
import widgets.course
from raftcore import Cluster, ConfigError, RaftLabError
from raftcore.vocabulary.directions import DIRECTIONS

GUESSES: list[tuple[str, type[Exception], str]] = [
    ("cluster.nodes", AttributeError, "cluster.servers"),
    ("cluster.view.nodes", AttributeError, "view.servers"),
    ("cluster['S1']", TypeError, "cluster.servers"),
    ("cluster.set('x', '1')", AttributeError, "cluster.client().set"),
    ("cluster.put('x', '1')", AttributeError, "cluster.client().set"),
    ("cluster.client().put('x', '1')", AttributeError, "client.set"),
    ("cluster.get('x')", AttributeError, "cluster.client().get"),
    ("cluster.kill('S1')", AttributeError, "cluster.crash"),
    ("cluster.recover('S1')", AttributeError, "cluster.restart"),
    ("cluster.run(100)", AttributeError, "cluster.run_for"),
    ("cluster.logs", AttributeError, "cluster.servers … log"),
    ("cluster.kvstore", AttributeError, "cluster.servers … kv_store"),
    ("cluster.submit('name', 'alice')", RaftLabError, "'name' … cluster.submit … SET"),
    ("cluster.submit('SET x 1', to='S1')", ConfigError, "'to' … through"),
    ("cluster.submit('SET x 1', 'S1')", RaftLabError, "through"),
    ("cluster.submit('S1', 'SET x 1')", RaftLabError, "through"),
    ("cluster.client().get('x', server='S1')", ConfigError, "through"),
    ("cluster.submit('SET x 1').ok", AttributeError, "answer.ok"),
    ("cluster.run_for(seconds=2)", ConfigError, "duration_ms"),
    ("cluster.run_until(lambda: cluster.leader)", ConfigError, "lambda view"),
    ("client.get('x') == 'one'", TypeError, "answer.value"),
    ("client.get('x') != 'one'", TypeError, "answer.value"),
    ("server.log[-1]", IndexError, "log.last_index"),
    ("server.log[1:]", TypeError, "log.window … list(log)"),
    ("import pandas; pandas.DataFrame({'S1': server.kv_store})", TypeError, "dict("),
    ("from raftcore import Challenge", ImportError, "widgets.course … ChallengeSpec"),
    ("cluster.servers['S1'].kvStore", AttributeError, "kv_store"),
    ("cluster.servers['S1'].commitIndex", AttributeError, "commit_index"),
    ("cluster.servers['S1'].state", AttributeError, "role"),
    ("cluster.recording.plot()", AttributeError, "LivePlot … widgets.figures"),
    ("raftcore.Cluster(nodes=3)", ConfigError, "'nodes' … size"),
    ("widgets.Lab(cluster, speed=2)", ConfigError, "lab.speed"),
    ("widgets.LivePlot(cluster, 'kvStore')", ConfigError, "kv_store"),
    ("from raftcore import RaftNode", ImportError, "raftcore.consensus.RaftNode"),
    ("from raftcore import LogEntry", ImportError, "Entry"),
    ("from raftcore import LoopbackTransport", ImportError, "network … loopback_transport.py"),
]


@pytest.fixture
def names() -> dict[str, Any]:
    cluster = Cluster(size=3)
    return {
        "raftcore": raftcore,
        "widgets": widgets,
        "cluster": cluster,
        "view": cluster.view,
        "server": cluster.servers["S1"],
        "client": cluster.client(),
    }


@pytest.mark.parametrize("guess, error, facts", GUESSES)
def test_a_guess_gets_directions(
    guess: str, error: type[Exception], facts: str, names: dict[str, Any]
) -> None:
    with pytest.raises(error) as caught:
        exec(guess, names)
    assert str(caught.value) == Mentions(facts)


def test_directions_name_attributes_that_exist(names: dict[str, Any]) -> None:
    for module in "widgets.figures", "widgets.course", "raftcore.course":
        import_module(module)
    text = " ".join(advice for table in DIRECTIONS.values() for advice in table.values())
    named = re.findall(rf"\b({'|'.join(names)})\.(\w+)", text)
    assert named
    assert [(owner, name) for owner, name in named if not hasattr(names[owner], name)] == []


def test_guesses_are_not_attributes_and_are_not_completed(names: dict[str, Any]) -> None:
    for owner in (names["cluster"], names["view"], names["server"], names["client"]):
        guesses = DIRECTIONS[type(owner).__name__]
        assert [guess for guess in guesses if hasattr(owner, guess) or guess in dir(owner)] == []
        # it would slow down every attribute, and hide misspelt ones from mypy
        assert not hasattr(type(owner), "__getattr__")
    assert "kv_store" in dir(names["server"])


def test_natural_expressions_about_a_view_are_right() -> None:
    cluster = Cluster(size=3)
    cluster.client().set("city", "Oslo")
    log = cluster.servers[cluster.leader].log
    assert list(reversed(log)) == list(log)[::-1]
    assert [name for name in cluster.servers if name in cluster.view.leaders] == [cluster.leader]
