"""Hunts in which a command takes effect, but its client times out."""

from contextlib import suppress
from functools import partial
from typing import Any

import pytest
from helpers.samples import sample

from raftcore import Config
from raftcore.fuzz import hunt, silent
from raftcore.vocabulary.events import Completed, MessageDropped
from raftcore.vocabulary.messages import ClientReply

CLIENTS = 3


async def until_answered(client: Any, method: Any, *arguments: object) -> Any:
    while True:
        try:
            return await method(*arguments)
        except TimeoutError:
            await client.sleep(100)


def reserve(store: Any, order: str) -> None:
    store.setdefault(f"seat:{order}", "held")


def charge(store: Any, order: str) -> None:
    store.setdefault(f"pay:{order}", "paid")


def unreserve(store: Any, order: str) -> None:
    store[f"seat:{order}"] = "cancelled"


def refund(store: Any, order: str) -> None:
    store[f"pay:{order}"] = "cancelled"


def finish(store: Any, order: str, state: str) -> None:
    store[f"order:{order}"] = state


def all_or_nothing(store: Any) -> None:
    for key, state in store.items():
        if key.startswith("order:"):
            order = key.removeprefix("order:")
            is_paid = store.get(f"pay:{order}") == "paid"
            is_seated = store.get(f"seat:{order}") == "held"
            assert is_paid == is_seated == (state == "done")


async def buyer(client: Any, is_correct: bool) -> None:
    """The mistake: a step that timed out is not compensated."""
    compensations = []
    state = "done"
    for step, compensation in (("reserve", "unreserve"), ("charge", "refund")):
        try:
            await client.call(step, client.id)
        except TimeoutError:
            if is_correct:
                compensations.append(compensation)
            state = "aborted"
            break
        compensations.append(compensation)
    if state == "aborted":
        for compensation in compensations:
            await until_answered(client, client.call, compensation, client.id)
    await until_answered(client, client.call, "finish", client.id, state)


async def joiner(client: Any, is_correct: bool) -> None:
    """The mistake: after a timeout, the name is added again without looking for it."""
    has_joined = False
    while not has_joined:
        with suppress(TimeoutError):
            names = await client.get("names")
            if is_correct and client.id in names:
                break
            has_joined = await client.cas("names", names, [*names, client.id])
    names = await until_answered(client, client.get, "names")
    assert names.count(client.id) == 1


def arrive(store: Any, name: str, is_correct: bool) -> None:
    """The mistake: a second arrival of the same client counts too."""
    if is_correct and name in store["arrived"]:
        return
    store["arrived"].append(name)


async def traveller(client: Any, is_correct: bool) -> None:
    await client.sleep(client.random.uniform(0, 2_000))
    await until_answered(client, client.call, "arrive", client.id, is_correct)
    arrived = []
    while len(arrived) < CLIENTS:
        await client.sleep(200)
        arrived = await until_answered(client, client.get, "arrived")
    assert len(set(arrived)) == CLIENTS


APPLICATIONS: dict[str, dict[str, Any]] = {
    "saga": {
        "commands": [reserve, charge, unreserve, refund, finish],
        "invariants": [all_or_nothing],
        "workload": buyer,
    },
    "cas": {"setup": ["SET names []"], "workload": joiner},
    "barrier": {"commands": [arrive], "setup": ["SET arrived []"], "workload": traveller},
}


def search(name: str, is_correct: bool, **changed: Any) -> Any:
    application = APPLICATIONS[name]
    workload = partial(application["workload"], is_correct=is_correct)
    arguments = application | {"workload": workload, "seeds": 20} | changed
    return hunt(**arguments, clients=CLIENTS, cores=1, on_progress=silent)


@pytest.mark.parametrize("first_seed", sample([0, 1_000], every=2))
@pytest.mark.parametrize("name", APPLICATIONS)
def test_a_program_that_mishandles_a_timeout_fails_within_20_runs(
    name: str, first_seed: int
) -> None:
    found = search(name, is_correct=False, seeds=range(first_seed, first_seed + 20))
    assert found.violation.property in ("all_or_nothing", "Client Programs")
    assert found.cluster().violations[0].at_ms == found.violation.at_ms


@pytest.mark.parametrize("name", APPLICATIONS)
def test_a_program_that_handles_timeouts_passes(name: str) -> None:
    assert search(name, is_correct=True, seeds=9) is None


@pytest.mark.parametrize("config", [None, Config()])
def test_a_counterexample_drops_the_answers_and_says_so(config: Config | None) -> None:
    found = search("saga", is_correct=False, config=config)
    trace = found.cluster().trace
    [unanswered] = [one for one in trace if type(one) is Completed and one.ok is None]
    dropped = [one.message for one in trace if type(one) is MessageDropped]
    answers = [one for one in dropped if type(one) is ClientReply and one.is_answer]
    assert (unanswered.client, unanswered.sequence_num) in {
        (one.client_id, one.sequence_num) for one in answers
    }
    [line] = [line for line in str(found).splitlines() if "gave up" in line]
    assert unanswered.client in line
    assert "answer was lost" in line


def test_answers_are_lost_only_if_links_may_fail() -> None:
    assert search("saga", is_correct=False, faults=["links"]) is not None
    assert search("saga", is_correct=False, faults=["snapshots"], seeds=6) is None


def test_no_run_waits_for_a_client_that_hardly_ever_gives_up() -> None:
    patient = Config(client_limit_ms=3_600_000)
    assert search("saga", is_correct=False, faults=["links"], config=patient, seeds=2) is None
