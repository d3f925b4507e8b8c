"""A user's slip gives the result that was meant, or a message that says what to change."""

from functools import partial

import numpy as np
import pytest

from raftcore import Cluster, CommandError, Config, ConfigError, ControlError, Scenario
from raftcore.statemachine.command_text import format_command, parse_command, parse_shell_value
from raftcore.statemachine.display_text import value_text
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.values import decode_value

FLOATS = [digits * 10.0**power for digits in (1, -6.02) for power in range(-30, 31)]


def test_a_float_as_python_prints_it_is_a_number():
    for number in FLOATS:
        command = parse_command(f"CAS x {number} {number}")
        texts = (command.expected, command.value, parse_shell_value(str(number)))
        assert list(map(decode_value, texts)) == [number] * 3


@pytest.mark.parametrize("text", ["5e-05", "6.02e+23", "1e3", "1e+999", "nan"])
def test_a_stored_string_that_looks_like_a_float_stays_a_string(text: str):
    command = Set("x", text)  # as a file of 1.0.0 holds it
    assert parse_command(format_command(command)) == command
    assert parse_command(f"SET x {value_text(text)}") == command
    cluster = Cluster(size=1)
    cluster.client().run(command)
    cluster.client().run(f"APPEND y {text}")
    replay = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    replay.run_to(cluster.now_ms)
    assert replay.servers["S1"].kv_store == {"x": text, "y": text}


@pytest.mark.parametrize(
    "result",
    [Cluster(size=1).step, {}.keys, lambda: 0, partial(int), (_ for _ in ""), map(int, "")],
)
def test_run_until_refuses_a_result_that_is_always_true(result: object):
    with pytest.raises(ConfigError, match="always"):
        Cluster(size=1).run_until(lambda: result)


@pytest.mark.parametrize("number", [3.0, np.float64(3), np.float32(3)])
@pytest.mark.parametrize(
    "function, name",
    [
        (Cluster, "seed"),
        (Cluster, "size"),
        (Config, "snapshot_every"),
        (Cluster().start_workload, "clients"),
        (Cluster().drop_message, "message"),
        (partial(Cluster().set_disk, "S1"), "capacity_bytes"),
    ],
)
def test_a_whole_float_is_refused_with_the_way_to_convert_it(function, name: str, number: float):
    with pytest.raises(ConfigError, match=rf"{name}.*int\("):
        function(**{name: number})


def test_a_custom_command_says_how_to_convert_a_whole_float():
    def take(store, count: int) -> None:
        store["count"] = count

    with pytest.raises(CommandError, match=r"int\("):
        Cluster(commands=[take]).client().call("take", 3.0)


@pytest.mark.parametrize("fault", ["crash", "pause", "isolate"])
@pytest.mark.parametrize("stage", ["elected", "changing", "no leader"])
def test_a_change_that_waits_for_a_majority_says_so(
    fault: str, stage: str, subtests: pytest.Subtests
):
    cluster = Cluster(size=3)
    if stage != "no leader":
        cluster.time_out("S1")
        cluster.run_until(lambda: cluster.servers["S1"].role == "leader")
    if stage == "changing":
        cluster.run_for(500)
        cluster.remove_server("S2")
    for name in ("S2", "S3"):
        getattr(cluster, fault)(name)
    cluster.run_for(2_000)
    changes = {"add": cluster.add_server, "remove": partial(cluster.remove_server, "S3")}
    for case, change in changes.items():
        with subtests.test(case), pytest.raises(ControlError, match="majority"):
            change()
