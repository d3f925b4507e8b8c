"""A hunt that could not tell raises an error, whatever it does with its progress."""

from contextlib import suppress
from typing import Any

import pytest
from helpers.mentions import Mentions

from raftcore import PRODUCTION, ConfigError, RaftLabError, Refused
from raftcore.fuzz import hunt, silent


def spend(store: Any, name: str) -> None:
    if store[name] < 1:
        raise Refused("no money")
    store[name] -= 1


def look(store: Any) -> int:
    return len(store)


def no_debt(store: Any) -> bool:
    return store["ada"] >= 0


def misspelt(store: Any) -> bool:
    return store["adda"] >= 0


async def waiter(client: Any) -> None:
    with suppress(TimeoutError):
        while await client.get("go") is None:
            await client.sleep(10_000)


async def ticker(client: Any) -> None:
    while True:
        with suppress(TimeoutError):
            await client.set("tick", 1)
        await client.sleep(10_000)


BANK = {
    "commands": [spend],
    "invariants": [no_debt],
    "setup": ["SET ada 100"],
    "requests": ["SPEND ada"],
}
QUICK = {"seeds": 3, "size": 3, "cores": 1, "faults": ["commands"]}

INCONCLUSIVE = {
    "misspelt key": (BANK | {"invariants": [misspelt]}, "misspelt … never checked … spelling"),
    "one of two": (BANK | {"invariants": [no_debt, misspelt]}, "misspelt … never checked"),
    "wanted invariant": (
        BANK | {"invariants": [no_debt, misspelt], "wanted": "misspelt"},
        "misspelt … never checked",
    ),
    "unchanged store": (
        {"commands": [look], "invariants": [no_debt], "requests": ["LOOK"]},
        "no_debt … never checked",
    ),
    "always refused": (BANK | {"setup": ["SET ada 0"]}, "SPEND never succeeded"),
    "always raises": (BANK | {"requests": ["SPEND bo"]}, "SPEND never succeeded … KeyError"),
    "wanted property": ({"wanted": "Joint Quorum"}, "no run exercised Joint Quorum"),
    "stuck program": ({"workload": waiter}, "waiter … deadlock … ignore"),
    "endless program": ({"workload": ticker, "wanted": "Termination"}, "exercised Termination"),
}


@pytest.mark.parametrize("on_progress", [None, silent, print])
@pytest.mark.parametrize("case", INCONCLUSIVE)
def test_a_hunt_that_could_not_tell_does_not_pass(case: str, on_progress: Any) -> None:
    options, advice = INCONCLUSIVE[case]
    with pytest.raises(RaftLabError) as caught:
        hunt(**QUICK | options, on_progress=on_progress)
    assert str(caught.value) == Mentions(advice)


@pytest.mark.parametrize(
    "options",
    [
        BANK,
        BANK | {"invariants": [no_debt, misspelt], "ignore": "misspelt"},
        BANK | {"invariants": [no_debt, misspelt], "wanted": "no_debt"},
        {"workload": waiter, "ignore": "Termination"},
        {"workload": ticker},
    ],
)
def test_a_hunt_passes_if_it_checked_all_that_was_asked(options: dict[str, Any]) -> None:
    assert hunt(**QUICK | options) is None


@pytest.mark.parametrize(
    "options, remark",
    [
        ({"commands": [spend, look]}, "no client sent LOOK"),
        ({"requests": ["SPEND ada", "SPEND bo"]}, "KeyError"),
    ],
)
def test_a_remark_on_a_true_result_is_a_warning_at_the_call(options: Any, remark: str) -> None:
    with pytest.warns(UserWarning, match=remark) as caught:
        assert hunt(**QUICK | BANK | options) is None
    assert [warning.filename for warning in caught] == [__file__]


def test_a_hunt_for_linearizability_refuses_stale_reads() -> None:
    with pytest.raises(ConfigError, match=r"check\(history\(cluster\)\)"):
        hunt(wanted="Linearizability", config=PRODUCTION.replace(reads="stale"), **QUICK)
