"""Hunts with a user's own commands and invariants."""

from itertools import count
from typing import Any

import pytest

from raftcore import Rules
from raftcore.actions import Submit
from raftcore.errors import CommandError, ConfigError, RuleError
from raftcore.fuzz import hunt, silent
from raftcore.statemachine.command_text import format_command
from raftcore.user_code.determinism import NONDETERMINISTIC
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.sessions import answer_repeated_command
from tests.helpers.transfers import REQUESTS, SETUP, money_is_kept, transfer


def reads_both_first(store: Any, source: str, target: str, amount: int) -> None:
    left = store.get(source, 0) - amount
    received = store.get(target, 0) + amount
    store[source] = left
    store[target] = received


def hunt_bank(**changed: Any) -> Any:
    usual = {
        "commands": [transfer],
        "invariants": [money_is_kept],
        "setup": SETUP,
        "requests": REQUESTS,
        "seeds": 6,
        "cores": 1,
        "on_progress": silent,
    }
    return hunt(**usual | changed)


@pytest.mark.parametrize("cores", [1, 2])
def test_a_transfer_to_oneself_is_found_and_shrinking_keeps_the_setup(cores: int) -> None:
    """Without the setup, any transfer would violate the invariant."""
    found = hunt_bank(commands={"transfer": reads_both_first}, wanted="money_is_kept", cores=cores)
    actions = found.scenario.actions
    sent = [format_command(action.command) for action in actions if isinstance(action, Submit)]
    assert sent == [*SETUP, "TRANSFER ada ada 30"]
    assert [one.property for one in found.cluster().violations] == ["money_is_kept"]

    defined = {"reads_both_first": reads_both_first}
    exec(found.as_test(), defined)
    with pytest.raises(AssertionError):
        defined[f"test_the_run_with_seed_{found.seed}"]()


def test_a_correct_bank_passes_and_each_history_is_decided() -> None:
    messages: list[str] = []
    assert hunt_bank(seeds=range(15, 30), on_progress=messages.append) is None
    assert "undecided" not in messages[-1]
    assert "TRANSFER" in messages[-1]
    assert "money_is_kept" not in messages[-1]


def test_without_a_setup_the_summary_names_the_exception_and_the_idle_invariant() -> None:
    messages: list[str] = []
    with pytest.raises(RuleError, match="money_is_kept was never checked"):
        hunt_bank(setup=[], on_progress=messages.append)
    assert "KeyError" in messages[-1]
    assert "not exercised: money_is_kept" in messages[-1]


def test_a_nondeterministic_command_is_not_blamed_on_raft() -> None:
    numbers = count()
    found = hunt_bank(
        commands={"ticket": lambda store: next(numbers) + len(store)}, requests=["TICKET"]
    )
    assert found.violation.property == "Deterministic Commands"


def test_a_rare_divergence_is_not_blamed_on_a_correct_rule() -> None:
    def correct(session: Any, entry: Any) -> Any:
        return answer_repeated_command(session, entry)

    numbers = count()
    found = hunt_bank(
        rules=Rules(answer_repeated_command=correct),
        commands={"draw": lambda _store: next(numbers) == 0},
        requests=["DRAW"],
        size=3,
        seeds=1,
    )
    assert found.violation.property == "Deterministic Commands"


def test_a_violation_that_no_replay_has_is_reported_as_nondeterminism() -> None:
    numbers = count()
    found = hunt_bank(invariants={"fails_once": lambda _store: next(numbers) != 1}, seeds=1)
    assert found.violation.property == NONDETERMINISTIC
    assert "fails_once" in found.violation.sentence


def test_a_server_with_its_own_version_is_in_every_run() -> None:
    commands = {"*": [transfer], "S4": {"transfer": reads_both_first}}
    found = hunt_bank(commands=commands, ignore="money_is_kept")
    assert "S4" in found.violation.servers


def test_an_endless_command_is_a_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    def spin(store: Any) -> None:
        while "done" not in store:
            pass

    monkeypatch.setattr("raftcore.fuzz.runner.RULE_CPU_LIMIT_S", 0.2)
    found = hunt_bank(
        rules=Rulebook(timeout_s=0.2), commands=[spin], invariants=[], requests=["SPIN"], seeds=1
    )
    assert "SPIN" in found.violation.sentence
    assert "SPIN" in found.as_test()


@pytest.mark.parametrize(
    "changed, error",
    [
        ({"requests": []}, ConfigError),
        ({"requests": "GET ada"}, ConfigError),
        ({"requests": ["TRANSFER ada bo much"]}, CommandError),
        ({"setup": ["DEPOSIT ada 100"]}, CommandError),
        ({"setup": [*SETUP, "TRANSFER ada bo 500"]}, RuleError),
    ],
)
def test_bad_requests_and_setups_are_errors(
    changed: dict[str, Any], error: type[Exception]
) -> None:
    with pytest.raises(error):
        hunt_bank(**changed)
