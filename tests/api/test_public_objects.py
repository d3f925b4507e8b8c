"""All public modules and objects list only what users need, and answer mistakes alike."""

import asyncio
import inspect
import pydoc
import re
import subprocess
import sys
from collections.abc import Iterator
from enum import Enum
from importlib import import_module
from traceback import extract_tb
from typing import Any

import pytest
from helpers.mentions import Mentions
from helpers.needs import needs_posix
from helpers.public_modules import PUBLIC

import raftcore
import widgets
from raftcore import Cluster, Config, ConfigError, RaftLabError, Scenario
from raftcore.actions import StartWorkload, Submit
from raftcore.arguments.public import public_class
from raftcore.modelcheck import Bounds, ModelPath
from raftcore.nodes import Node, Program
from widgets.views.base import View

VIEWS = [
    name
    for name in widgets.__all__
    if inspect.isclass(kind := getattr(widgets, name)) and issubclass(kind, View)
]
OBJECTS = [
    "cluster",
    "cluster.client()",
    "cluster.submit('GET city')",
    "cluster.servers",
    "server",
    "server.log",
    "server.log[1]",
    "cluster.config",
    "cluster.scenario",
    "cluster.recording",
    "raftcore.Rulebook()",
    "ModelPath(Bounds())",
    "Program(['raft'])",
    "lab()",
    "widgets.Step(0, 'Start')",
    "widgets.Story('Raft', cluster, [widgets.Step(0, 'Start')])",
    "widgets.ModelExplorer(ModelPath(Bounds()))",
    *(f"widgets.{name}(cluster)" for name in VIEWS),
]
GUESSES = ("nodes", "Lab", "Cluster", "RaftNode", "kvStore", "", "_hidden", "__wrapped__")


@pytest.fixture
def names() -> Iterator[dict[str, Any]]:
    with Cluster(size=3) as cluster:
        cluster.client().set("city", "Oslo")
        yield {
            "raftcore": raftcore,
            "widgets": widgets,
            "cluster": cluster,
            "server": cluster.servers[cluster.leader],
            "lab": lambda: widgets.Lab(cluster, playing=False),
            **{kind.__name__: kind for kind in (Bounds, ModelPath, Program)},
        }


def is_documented(kind: type, name: str) -> bool:
    """Whether a member has a docstring, or is described by its class."""
    member = getattr(kind, name, None)
    if isinstance(member, property) or inspect.isroutine(member):
        return bool(inspect.getdoc(member)) or hasattr(dict, name)
    ours = [base for base in kind.__mro__ if base.__module__.startswith(("raftcore", "widgets"))]
    if any(re.search(rf"`{name}`|\b{name}:", base.__doc__ or "") for base in ours):
        return True
    attribute_docstring = re.compile(rf'\b{name}(:| =) .*\n +"""')
    # anywidget makes a subclass with the same name, which has no source
    written = [getattr(inspect.getmodule(base), base.__name__) for base in ours]
    return any(attribute_docstring.search(inspect.getsource(base)) for base in written)


@pytest.mark.parametrize("code", OBJECTS)
def test_an_object_has_what_it_lists_and_nothing_else(
    code: str, names: dict[str, Any], subtests: pytest.Subtests
):
    value = eval(code, names)
    listed = [name for name in dir(value) if not name.startswith("_")]
    assert [name for name in listed if not hasattr(value, name)] == []
    assert [name for name in listed if not is_documented(type(value), name)] == []
    for name in ("sped", "kvStore", ""):
        with subtests.test(name=name):
            with pytest.raises(AttributeError):
                setattr(value, name, 2)
            assert not hasattr(value, name)


@needs_posix("raftcore.live")
@pytest.mark.parametrize("package", PUBLIC)
def test_a_module_lists_its_public_names_and_its_classes_refuse_others(package: str):
    module = import_module(package)
    assert dir(module) == sorted(["__all__", *module.__all__])
    assert {name for name in GUESSES if hasattr(module, name)} <= set(vars(module)) | set(
        dir(module)
    )
    for name, kind in inspect.getmembers(module, inspect.isclass):
        # A node's attributes are the student's own, and a Config refuses every assignment.
        if kind.__dictoffset__ and not issubclass(kind, Exception | Enum | Node | Config):
            assert kind.__setattr__ is Cluster.__setattr__, f"{name} needs @public_class or slots"


def test_help_lists_only_public_members_of_a_cluster():
    text = pydoc.render_doc(Cluster, renderer=pydoc.plaintext)
    members = text.partition("Methods defined here")[2]
    listed = set(re.findall(r"(?m)^ \|  ([a-z]\w*)(?:\(|$)", members))
    assert {"crash", "leader"} <= listed <= set(dir(Cluster())) - {"simulation"}


@pytest.mark.parametrize(
    "code, error, facts",
    [
        ("cluster.leeder", AttributeError, "'leeder' … 'leader'"),
        ("cluster.nodes", AttributeError, "'servers'"),
        ("cluster.run(100)", AttributeError, "run_for … run_until"),
        ("cluster.kill('S1')", AttributeError, "crash"),
        ("cluster.client().put('x', 1)", AttributeError, "client.set"),
        ("server.kvStore", AttributeError, "'kv_store'"),
        ("server.commitIndex", AttributeError, "'commit_index'"),
        ("server.state", AttributeError, "server.role"),
        ("raftcore.Clustre", AttributeError, "'Cluster'"),
        ("cluster.loss = 0.5", AttributeError, "'loss' … set_config"),
        ("cluster.checks = False", AttributeError, "checks … read-only"),
        ("lab().sped = 2", AttributeError, "'speed'"),
        ("lab().pause = True", AttributeError, "pause … method"),
        ("raftcore.Cluster(nodes=3)", ConfigError, "'nodes' … 'size'"),
        ("raftcore.Cluster(size=0)", ConfigError, "0 servers"),
        ("raftcore.Config(heartbeat=5)", ConfigError, "'heartbeat_ms'"),
        ("cluster.config.replace(los=1)", ConfigError, "'loss'"),
        ("cluster.heal(3)", TypeError, "heal"),
        ("raftcore.diff(1, 2)", ConfigError, "1"),
        ("cluster.run_for(seconds=2)", ConfigError, "duration_ms"),
        ("cluster.submit('SET x 1', to='S1')", ConfigError, "'to' … through"),
        ("cluster.crash('S9')", RaftLabError, "S9"),
        ("cluster.servers['S9']", LookupError, "S9"),
        ("server.log[99]", IndexError, "99"),
        ("cluster.crash('S1', 'S2'); cluster.client().get('city')", TimeoutError, "city"),
        ("widgets.LivePlot(cluster, 'kvStore')", ConfigError, "kv_store"),
    ],
)
def test_a_mistake_names_the_right_thing_at_the_users_line(
    code: str, error: type[Exception], facts: str, names: dict[str, Any]
):
    with pytest.raises(error) as caught:
        exec(code, names)
    assert str(caught.value) == Mentions(facts)
    assert [frame.filename for frame in extract_tb(caught.tb)] == [__file__, "<string>"]


def test_frames_of_a_users_callback_stay():
    cluster = Cluster()
    with pytest.raises(RaftLabError) as caught:
        cluster.run_until(lambda _: Cluster(size=0))
    assert [frame.name for frame in extract_tb(caught.tb)][1:] == ["<lambda>"]


def test_an_awaited_mistake_ends_at_the_users_line():
    @public_class
    class Remote:
        async def get(self, key: str) -> str:
            return key

    async def use() -> None:
        assert await Remote().get("city") == "city"
        await Remote().get(name="city")

    with pytest.raises(ConfigError) as caught:
        asyncio.run(use())
    assert extract_tb(caught.tb)[-1].name == "use"


@pytest.mark.parametrize("code", ["cluster.step()", "cluster.now_ms"])
def test_our_own_bug_keeps_its_message_and_frames(code: str):
    cluster = Cluster()
    cluster._simulation = None
    with pytest.raises(AttributeError, match="NoneType") as caught:
        exec(code, {"cluster": cluster})
    assert extract_tb(caught.tb)[-1].filename in map(inspect.getfile, Cluster.__mro__[:-1])


def test_development_mode_keeps_all_frames():
    command = [sys.executable, "-X", "dev", "-c", "import raftcore; raftcore.Config(loss=2)"]
    assert b"config.py" in subprocess.run(command, capture_output=True, check=False).stderr


def test_a_subclass_may_have_attributes_of_its_own():
    class Named(Cluster):
        def __init__(self) -> None:
            super().__init__()
            self.title = "mine"

    assert Named().title == "mine"


@pytest.mark.parametrize("base", [Cluster, widgets.Ring])
def test_a_subclass_gets_its_attributes_from_anywhere_but_keeps_its_methods(base: type):
    class Labelled(base):
        label = ""

    labelled = Labelled() if base is Cluster else Labelled(Cluster())
    labelled.label = "baseline"
    labelled.undeclared = 1
    assert (labelled.label, labelled.undeclared) == ("baseline", 1)
    with pytest.raises(AttributeError, match="method"):
        labelled.close = True
    labelled.close()


@pytest.mark.parametrize("file", ["mine.py", "site-packages/mine.py", raftcore.__file__])
def test_a_misspelt_attribute_is_refused_whoever_assigns_it(file: str):
    with pytest.raises(AttributeError, match="leader"):
        exec(compile("self.leeder = 1", file, "exec"), {"self": Cluster()})


def test_scheduled_actions_take_typed_text():
    scenario = Scenario(size=3, seed=1, actions=(Submit(5, "C1", "SET a x"),))
    cluster = Cluster.from_scenario(scenario)
    cluster.act(Submit(500, "C2", "SET b y"))
    cluster.act(StartWorkload(500, requests=["SET c z"]))
    cluster.run_for(1_500)
    assert cluster.servers[cluster.leader].kv_store == {"a": "x", "b": "y", "c": "z"}
    assert Scenario.from_json(cluster.scenario.to_json()) == cluster.scenario
