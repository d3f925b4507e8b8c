"""A command that lacks its parameter for the store gets an error that says so."""

import pytest

from raftcore import Cluster, CommandError


def park(car: str):
    return car


def move(car: str, space: str):
    return car, space


@pytest.mark.parametrize("is_typed", [False, True])
@pytest.mark.parametrize("command, arguments", [(park, ["a"]), (move, ["a", "b"])])
def test_the_error_names_the_parameter_that_gets_the_store(command, arguments, is_typed):
    client = Cluster(commands=[command]).client()
    name = command.__name__
    send, words = client.call, [name, *arguments]
    if is_typed:
        send, words = client.run, [" ".join([name.upper(), *arguments])]
    with pytest.raises(CommandError, match=r"first parameter, car, gets the store"):
        send(*words)
