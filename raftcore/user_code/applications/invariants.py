"""Runs a user's invariants of the store."""

from collections.abc import Mapping

from msgspec import Struct

from raftcore._support.arguments import takes_one_argument
from raftcore._support.code_use import code_run_by
from raftcore._support.console import Capture, unattended
from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import code_of
from raftcore.arguments.scalars import as_bool
from raftcore.errors import ConfigError, RuleError
from raftcore.statemachine.store import MissingKeyError, Store
from raftcore.user_code.applications.bytecode import is_silent_check
from raftcore.user_code.applications.functions import (
    Function,
    Functions,
    describe_error,
    functions_by_name,
    one_line_text,
)
from raftcore.user_code.common.timeout import limited
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.commands import InvariantVerdict, may_be_setting_up

type AnyInvariants = Functions | None

type KeysReadInVain = dict[str, set[str] | None]
"""For each invariant, the missing keys that it has asked for; None once it has read any other."""


MAX_KEYS_SHOWN = 6
"""How many keys the sentence about a violated invariant quotes."""

EARLY_ADVICE = "Check the key's spelling. If that is right, return True until the key exists"


def invariants_by_name(invariants: AnyInvariants) -> dict[str, Function]:
    """Normalize the `invariants` argument of a cluster. Raises ConfigError."""
    by_name = functions_by_name("invariants", invariants)
    for name, function in by_name.items():
        if not takes_one_argument(function):
            raise ConfigError(f"the invariant {name} must take only the store: def {name}(store)")
    return by_name


def add_keys_read_in_vain(total: KeysReadInVain, addition: KeysReadInVain) -> None:
    for name, keys in addition.items():
        earlier_keys = total.get(name, set())
        total[name] = None if keys is None or earlier_keys is None else earlier_keys | keys


class _Problem(Struct, frozen=True):
    """How an invariant fails. The text follows the invariant's name in a sentence."""

    text: str
    is_wrong_type: bool = False
    may_be_early: bool = False
    """Whether a correct invariant does this too, until the store is set up."""


class _InvariantCode(Struct, frozen=True):
    """The functions of the invariants. It is frozen, so savepoints share it."""

    by_name: Mapping[str, Function]
    originals: Mapping[str, Function]
    """The functions as the user wrote them, without the time limit."""


class StoreInvariants:
    """Checks the user's invariants once for each index, on the first server that applies it."""

    __slots__ = (
        "_checked_index",
        "_code",
        "_holds",
        "_holds_by_none",
        "_key_count",
        "_why_unchecked",
        "keys_read_in_vain",
    )

    def __init__(self, invariants: Mapping[str, Function], timeout_s: float) -> None:
        functions = {
            name: limited(function, timeout_s, f"the invariant {name}")
            for name, function in invariants.items()
        }
        self._code = _InvariantCode(functions, invariants)
        self._holds_by_none: set[str] = set()
        """The invariants that have run an assert or the like, so that None is a proper result."""
        self.keys_read_in_vain: KeysReadInVain = {}
        self._key_count = 0
        self._why_unchecked: dict[str, _Problem] = {}
        """What each invariant last did instead of giving its first verdict."""
        self._checked_index: Index = 0
        self._holds: dict[str, bool] = {}
        """The latest verdict of each invariant that has had one."""

    def __call__(
        self, kv_store: Mapping[str, str], index: Index, at_ms: float, changed_keys: set[str]
    ) -> list[InvariantVerdict]:
        """Check the invariants after the entry at `index`, and return the verdicts that changed."""
        if index <= self._checked_index:
            return []
        self._checked_index = index
        self._key_count = len(kv_store)
        verdicts = []
        for name in self._code.by_name:
            store = Store(kv_store, index=index, now_ms=at_ms)
            problem = self._find_problem(name, store)
            add_keys_read_in_vain(self.keys_read_in_vain, {name: store.keys_read_in_vain()})
            if problem and problem.may_be_early and name not in self._holds:
                self._why_unchecked[name] = problem
                continue
            holds = problem is None
            if holds != self._holds.get(name):
                sentence = ""
                if problem:
                    sentence = self._sentence(name, problem, store, kv_store, changed_keys)
                verdicts.append(InvariantVerdict(name, holds, sentence))
                self._holds[name] = holds
        return verdicts

    def require_checked(self, answer_count: int, *, are_clients_busy: bool) -> None:
        """Raise RuleError if an invariant has run without a verdict, and no setup explains that."""
        is_early = are_clients_busy and may_be_setting_up(answer_count, self._key_count)
        for name, problem in self._why_unchecked.items():
            if name in self._holds or (is_early and not problem.is_wrong_type):
                continue
            advice = "" if problem.is_wrong_type else f". {EARLY_ADVICE}"
            raise RuleError(f"the invariant {name} was never checked: it {problem.text}{advice}")

    def _find_problem(self, name: str, store: Store) -> _Problem | None:
        """Run an invariant, and return its problem, or None if it holds."""
        try:
            answer = self._code.by_name[name](store)
            if answer is not None:
                return _problem_of_answer(answer)
            if name in self._holds_by_none or self._runs_silent_check(name, store):
                self._holds_by_none.add(name)
                return None
        except RuleError:
            raise
        except Exception as error:  # noqa: BLE001  it is reported as a violation
            return _Problem(describe_error(error), may_be_early=isinstance(error, MissingKeyError))
        text = "returned None; `return` its condition, or end it with `return True` if it raises"
        return _Problem(text, is_wrong_type=True, may_be_early=True)

    def _runs_silent_check(self, name: str, store: Store) -> bool:
        """Whether the invariant asserts, or calls something that does for this store."""
        code = code_of(self._code.originals[name])
        if is_silent_check(code):
            return True
        # Watching every call would be slow, so this one is repeated, without its output.
        with unattended():
            codes = code_run_by(lambda: Capture().call(self._code.by_name[name], store))
        return is_silent_check(code, codes)

    def _sentence(
        self,
        name: str,
        problem: _Problem,
        store: Store,
        kv_store: Mapping[str, str],
        changed_keys: set[str],
    ) -> str:
        sentence = f"{name} {problem.text}"
        keys = [key for key in store.used_keys() if key in kv_store]
        if len(keys) > MAX_KEYS_SHOWN:  # the changed keys are the likely cause
            keys.sort(key=lambda key: key not in changed_keys)
        values = [f"{key} = {short_repr(kv_store[key], show=str)}" for key in keys[:MAX_KEYS_SHOWN]]
        if len(keys) > MAX_KEYS_SHOWN:
            values.append("…")
        if values:
            sentence += f", with {', '.join(values)}"
        if name not in self._holds and not problem.is_wrong_type:
            sentence += (
                ". This was its first check; if the store is not set up yet, make it return True "
                "until then"
            )
        return sentence


def _problem_of_answer(answer: object) -> _Problem | None:
    holds = as_bool(answer)
    if holds is None:
        answer_text = f"{one_line_text(answer)} ({type(answer).__name__})"
        text = f"must return True, False or None, but returned {answer_text}"
        return _Problem(text, is_wrong_type=True)
    return None if holds else _Problem("returned False")
