"""What must hold for every verb of the store, including a new one."""

from pkgutil import resolve_name

import pytest
from helpers.needs import needs_posix

from raftcore import Cluster
from raftcore.checks import check, history
from raftcore.statemachine.command_text import format_command, parse_command
from raftcore.vocabulary.commands import VERBS

pytestmark = pytest.mark.parametrize("name", VERBS)


def test_the_description_agrees_with_the_class(name: str) -> None:
    kind = VERBS[name]
    assert kind.__struct_config__.tag == name.lower()
    for text in kind.verb.example, *kind.verb.suggestions:
        command = parse_command(text)
        assert type(command) is kind
        assert format_command(command) == text


@pytest.mark.parametrize(
    "class_name",
    [
        "raftcore:Client",
        "raftcore:ProgramClient",
        pytest.param("raftcore.live:LiveClient", marks=needs_posix("raftcore.live")),
    ],
)
def test_every_client_has_a_method_for_the_verb(name: str, class_name: str) -> None:
    client_class = resolve_name(class_name)
    assert hasattr(client_class, name.lower())


def test_the_store_agrees_with_the_reference_model(name: str) -> None:
    example = parse_command(VERBS[name].verb.example)
    assert isinstance(example, VERBS[name])
    cluster = Cluster(size=3)
    client = cluster.client()
    client.run(example)
    for before in "1", "text", "":
        client.set(example.key, before)
        client.run(example)
        client.get(example.key)
    assert not cluster.violations
    assert check(history(cluster))
