"""Custom commands in workloads, scenario files, generated code and links."""

from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from raftcore import Cluster, Scenario
from raftcore.actions import StartWorkload
from raftcore.cluster.api.codegen import as_code
from raftcore.cluster.api.shared_run import SharedRun
from raftcore.errors import (
    CommandError,
    ConfigError,
    ControlError,
    FileError,
    UnknownRulesError,
)
from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary.custom_rule import Application, CustomRule
from raftcore.vocabulary.events import Invoked
from tests.helpers.transfers import REQUESTS, SETUP, money_is_kept, open_bank, transfer


@pytest.fixture(scope="module")
def busy() -> Cluster:
    cluster = open_bank()
    cluster.start_workload(requests=REQUESTS, rate=50)
    cluster.run_for(1_000)
    return cluster


def test_a_workload_sends_only_its_requests(busy: Cluster) -> None:
    sent = {format_command(event.command) for event in busy.trace if type(event) is Invoked}
    assert sent == {*SETUP, *REQUESTS}


def test_a_workload_without_requests_is_encoded_as_in_older_files() -> None:
    assert "requests" not in msgspec.to_builtins(StartWorkload(0.0))


@pytest.mark.parametrize("requests", [[], "GET ada", [5], ["PAY ada"], ["TRANSFER ada"]])
def test_bad_requests_start_no_workload(requests: Any) -> None:
    cluster = Cluster(commands=[transfer])
    with pytest.raises((CommandError, ConfigError)):
        cluster.start_workload(requests=requests)
    assert not cluster.scenario.actions


def test_a_scenario_file_repeats_the_run_only_with_the_functions(busy: Cluster) -> None:
    scenario = Scenario.from_json(busy.scenario.to_json())
    with pytest.raises(UnknownRulesError):
        Cluster.from_scenario(scenario)
    again = Cluster.from_scenario(scenario, commands=[transfer], invariants=[money_is_kept])
    again.run_to(busy.now_ms)
    assert again.trace.to_bytes() == busy.trace.to_bytes()


def test_generated_code_repeats_the_run(busy: Cluster) -> None:
    defined: dict[str, Any] = {}
    exec(busy.as_code(), defined)
    assert defined["cluster"].trace.to_bytes() == busy.trace.to_bytes()


def test_generated_code_runs_in_the_notebook_that_defined_the_versions() -> None:
    notebook: dict[str, Any] = {"__name__": "__main__"}
    exec("def ping(store): return 1\ndef new_ping(store): return 2", notebook)
    new = {"ping": notebook["new_ping"]}
    cluster = Cluster(commands={"*": [notebook["ping"]], "S2": new, "S3": new})
    cluster.client().run("PING")
    cluster.run_for(200)
    exec(cluster.as_code(), notebook)
    assert notebook["cluster"].trace.to_bytes() == cluster.trace.to_bytes()


@pytest.mark.parametrize("function", ["builtins:exec", "__main__:exec", "a:b\nraise SystemExit"])
def test_code_from_a_file_uses_no_function_that_the_file_names(function: str) -> None:
    named = Application(invariants=(CustomRule(None, "exec", function, importable=True),))
    scenario = replace(Cluster().scenario, application=named)
    with pytest.raises(NameError, match="my_exec"):
        exec(as_code(scenario, 0.0), {})


def test_a_link_carries_no_functions(busy: Cluster) -> None:
    with pytest.raises(ControlError, match="commands"):
        SharedRun.of(busy, busy.now_ms, (), full_checks=False)
    with pytest.raises(FileError, match="commands"):
        SharedRun.read(SharedRun(busy.scenario, 0.0, "").fragment())
