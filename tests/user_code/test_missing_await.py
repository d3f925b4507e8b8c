"""A client program that forgets to await a helper is refused, and every other one is accepted."""

from functools import partial
from typing import Any

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster, ConfigError

FORMS = {
    "global": """
async def claim(client, key="x"):
    return await client.cas(key, None, 1)
async def program(client):
    {statement}
""",
    "in a helper": """
async def claim(client, key="x"):
    return await client.cas(key, None, 1)
async def work(client):
    {statement}
async def program(client):
    await work(client)
""",
    "enclosing": """
def make():
    async def claim(client, key="x"):
        return await client.cas(key, None, 1)
    async def program(client):
        {statement}
    return program
program = make()
""",
}

STATEMENTS = [
    "{call}",
    "assert {call}",
    "if {call}: await client.get('x')",
    "if not {call}: return",
    "for _ in range(2): {call}",
]
CALLS = ["claim(client)", "claim(client, key=str('x'))", "claim(*[client])"]


def program_of(form: str, statement: str) -> Any:
    names: dict[str, Any] = {}
    exec(FORMS[form].format(statement=statement), names)
    return names["program"]


def value_after(program: Any) -> object:
    cluster = Cluster(size=1)
    cluster.start_workload(program, clients=1)
    cluster.run_until_finished()
    return cluster.client().get("x")


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("statement", STATEMENTS)
@pytest.mark.parametrize("call", CALLS)
def test_a_helper_must_be_awaited(form: str, statement: str, call: str) -> None:
    forgetful = program_of(form, statement.format(call=call))
    for program in (forgetful, partial(forgetful)):
        with pytest.raises(ConfigError) as caught:
            value_after(program)
        assert str(caught.value) == Mentions("program … claim … line … await claim")
    assert value_after(program_of(form, statement.format(call=f"await {call}"))) == 1


@pytest.mark.parametrize("form", FORMS)
def test_a_helper_may_be_awaited_later(form: str) -> None:
    assert value_after(program_of(form, "attempt = claim(client); await attempt")) == 1
