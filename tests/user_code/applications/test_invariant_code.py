"""An invariant that lacks its check does not pass, and every other one is judged."""

import math
from functools import partial, wraps
from itertools import product
from typing import Any
from unittest import TestCase

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster
from raftcore.errors import ConfigError, RuleError
from raftcore.fuzz import hunt

HELPERS = """
LIMITS = {"ada": 0}
def is_solvent(store):
    return store["ada"] >= 0
def require_solvent(store):
    assert is_solvent(store)
def forgets_return(store):
    all(value >= 0 for value in store.values())
def false_or_none(store):
    if store["ada"] < 0:
        return False
class Auditor:
    def require(self, store):
        require_solvent(store)
auditor = Auditor()
CHECKS = [require_solvent]
"""

CANNOT_FAIL = [
    "pass",
    "store['ada'] >= 0",
    "0 <= store['ada'] <= 9",
    "sum(store.values()) == LIMITS['ada']",
    "all(value >= 0 for value in store.values())",
    "math.isclose(store['ada'], 0)",
    "is_solvent(store)",
    "import numpy\nnumpy.isclose(store['ada'], 0)",
    "if 'bo' in store: return\nis_solvent(store)",
    "if store['ada'] < 0: print('debt')",
    "if store['ada'] >= 0: return True",
    "if 'ada' not in store: return True\nis_solvent(store)",
    "return forgets_return(store)",
    "return (value >= 0 for value in store.values())",
]

FLAWS_IN_OWN_CODE = [
    "if 'bo' in store: return store['bo'] >= 0\nstore['ada'] >= 0",
    "if 'ada' not in store: return False\nstore['ada'] >= 0",
    "assert 'ada' in store\nstore['ada'] >= 0",
    "false_or_none(store)",
]

CAN_FAIL = [
    "return store['ada'] >= 0",
    "return 0 <= store['ada'] <= 9",
    "return False if store['ada'] < 0 else True",
    "return store['ada'] >= 0 if 'ada' in store else None",
    "assert 0 <= store['ada'] <= 9, 'debt'",
    "if store['ada'] < 0: raise ValueError('debt')",
    "for value in store.values():\n    if value < 0: return False",
    "if 'ada' not in store: return\nreturn is_solvent(store)",
    "require_solvent(store)",
    "return require_solvent(store)",
    "return false_or_none(store)",
    "auditor.require(store)",
    "Auditor().require(store)",
    "for check in CHECKS: check(store)",
    "def inner():\n    assert store['ada'] >= 0\ninner()",
    "TestCase().assertGreaterEqual(store['ada'], 0)",
    "from numpy.testing import assert_array_less\nassert_array_less(-1, store['ada'])",
]

FORMS = {
    "function": "def invariant(store):\n{body}",
    "method": "class Bank:\n  def check(self, store):\n{body}\ninvariant = Bank().check",
    "callable": "class Bank:\n  def __call__(self, store):\n{body}\ninvariant = Bank()",
    "partial": "def check(unused, store):\n{body}\ninvariant = partial(check, 1)",
    "lambda": "def check(store):\n{body}\ninvariant = lambda store: check(store)",
}


def invariant_of(form: str, body: str) -> Any:
    lines = "\n".join(f"    {line}" for line in body.splitlines())
    names = {"math": math, "partial": partial, "TestCase": TestCase}
    exec(HELPERS + FORMS[form].format(body=lines), names)
    return names["invariant"]


def passes(invariant: Any, balance: int) -> bool:
    cluster = Cluster(size=1, invariants={"no_debt": invariant})
    cluster.client().set("ada", balance)
    return not cluster.violations


@pytest.mark.parametrize("form, body", list(product(FORMS, CANNOT_FAIL)))
def test_an_invariant_that_cannot_fail_never_passes(form: str, body: str) -> None:
    try:
        assert not passes(invariant_of(form, body), balance=-5)
    except RuleError as error:
        message = str(error)
    else:
        return
    assert message == Mentions("no_debt … return")


@pytest.mark.parametrize("early_result", ["", "True"])
def test_a_helper_may_assert_only_once_the_store_is_set_up(early_result: str) -> None:
    body = f"if 'ada' not in store: return {early_result}\nprint('checked')\nrequire_solvent(store)"
    cluster = Cluster(size=1, invariants=[invariant_of("function", body)])
    cluster.client().set("bo", 1)
    cluster.client().set("ada", 1)
    assert not cluster.violations
    assert list(cluster.recording.events["kind"]).count("Printed") == 1
    cluster.client().set("ada", -1)
    assert cluster.violations


@pytest.mark.parametrize("form", ["function", "method", "callable", "partial"])
@pytest.mark.parametrize("body", FLAWS_IN_OWN_CODE)
def test_a_condition_without_effect_does_not_pass(form: str, body: str) -> None:
    with pytest.raises(RuleError, match=r"no_debt .*return"):
        passes(invariant_of(form, body), balance=-5)


def test_a_hunt_refuses_such_an_invariant_too() -> None:
    invariant = invariant_of("function", "store['ada'] >= 0")
    with pytest.raises(RuleError, match="return"):
        hunt(invariants=[invariant], requests=["SET ada -5"], seeds=1, cores=1)


@pytest.mark.parametrize("form, body", list(product(FORMS, CAN_FAIL)))
def test_an_invariant_that_can_fail_is_accepted_and_judged(form: str, body: str) -> None:
    invariant = invariant_of(form, body)
    assert passes(invariant, balance=5)
    assert not passes(invariant, balance=-5)


def test_a_decorator_does_not_hide_a_missing_return() -> None:
    forgetful = invariant_of("function", "is_solvent(store)")

    @wraps(forgetful)
    def decorated(store: Any) -> Any:
        return forgetful(store)

    with pytest.raises(RuleError, match="return"):
        passes(decorated, balance=-5)


def test_a_helper_may_be_defined_after_the_cluster() -> None:
    invariant = invariant_of("function", "defined_later(store)")
    cluster = Cluster(size=1, invariants=[invariant])
    invariant.__globals__["defined_later"] = invariant.__globals__["require_solvent"]
    cluster.client().set("ada", -5)
    assert cluster.violations


def test_an_async_generator_is_refused() -> None:
    async def no_debt(store: Any) -> Any:
        yield store["ada"] >= 0

    with pytest.raises(ConfigError, match="async or yield"):
        Cluster(invariants=[no_debt])
