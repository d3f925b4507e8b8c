"""Counts the results of many random runs: failures, exercised properties and situations.

A run "exercises" a property if it gets into a state in which the property could be violated. A
"situation" is a named occurrence that the lab counts (checks/coverage). A "node" is another Raft
under test, which may report too little for some checks; an opaque node reports the least.
"""

from collections.abc import Iterable

from raftcore.checks.coverage import SITUATIONS
from raftcore.checks.invariants import INVARIANTS
from raftcore.checks.needs import (
    applicable_properties,
    checks_all_step_rules,
    possibly_hidden,
    unchecked_invariants,
)
from raftcore.checks.state_invariants import STATE_INVARIANTS
from raftcore.fuzz.command_coverage import CommandCoverage
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.runner import FINAL_PROPERTIES, RunResult
from raftcore.user_code.applications.invariants import KeysReadInVain, add_keys_read_in_vain
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.step_rules import SafetyRule, observed_rules_text
from raftcore.vocabulary.wording import counted, join_with_and

ALL_PROPERTIES = (
    *(invariant.name for invariant in INVARIANTS),
    *(invariant.name for invariant in STATE_INVARIANTS),
    *FINAL_PROPERTIES,
)
"""The names of all properties that a random run is checked for."""

MAX_NAMED = 3
"""How many of the properties that no run has exercised a brief summary names."""


class RunStatistics:
    """Totals over many runs.

    Attributes:
        known: The kinds of facts that all servers report, which decide what can be checked.
        observed_rules: The rules for which the steps of opaque nodes were checked.
        undecided: The number of runs whose linearizability check had no verdict.
        failed: The seeds that failed, with their failures.
        properties: For each property, the number of runs that exercised it.
        situations: For each situation, the number of runs in which it occurred.
        exception: The first exception in a custom command, with its seed, or "".
        commands: What the clients of an application have done.
        endless: The client programs that don't finish with some seed even without faults.
    """

    def __init__(self, known: Known = Known.ALL, custom_properties: Iterable[str] = ()) -> None:
        self.known = known
        self.observed_rules: tuple[str, ...] = ()
        self.runs = 0
        self.undecided = 0
        self.failed: list[tuple[int, Failure]] = []
        self.properties = dict.fromkeys((*custom_properties, *ALL_PROPERTIES), 0)
        self.situations = dict.fromkeys((situation.name for situation in SITUATIONS), 0)
        self.exception = ""
        self.commands = CommandCoverage()
        self.endless: set[str] = set()
        self.keys_read_in_vain: KeysReadInVain = {}

    def add(self, seed: int, result: RunResult) -> None:
        self.runs += 1
        self.observed_rules = result.observed_rules
        self.undecided += result.undecided
        self.endless |= result.endless
        add_keys_read_in_vain(self.keys_read_in_vain, result.keys_read_in_vain)
        if result.exception and not self.exception:
            self.exception = f"with seed {seed}, {result.exception}; that is not a violation"
        if result.commands:
            self.commands.add(result.commands)
        if result.failure:
            self.failed.append((seed, result.failure))
        for name in result.properties:
            self.properties[name] += 1
        for name in result.situations:
            self.situations[name] += 1

    @property
    def not_checked(self) -> tuple[str, ...]:
        """The properties that can't be checked, because the nodes do not report enough."""
        applicable_invariants = applicable_properties(self.known)
        state_invariant_names = (
            invariant.name
            for invariant in STATE_INVARIANTS
            if invariant not in applicable_invariants
        )
        names = (*unchecked_invariants(self.known), *state_invariant_names)
        return tuple(name for name in names if name not in self.observed_rules)

    def is_hidden(self, name: str) -> bool:
        """Whether the nodes report too little to check this property or rule in full."""
        is_step_rule = name in tuple(SafetyRule)
        return name in self.not_checked or (is_step_rule and not checks_all_step_rules(self.known))

    def summary(self, wanted: str | None, is_brief: bool = False) -> str:
        """The properties that were violated, or else what the runs have exercised and missed.

        `wanted` is the only property that was checked, or None if all were. A brief summary counts
        most of what was missed, instead of listing it.
        """
        return "\n".join([self._verdict(wanted, is_brief), *self.commands.lines()])

    def _verdict(self, wanted: str | None, is_brief: bool) -> str:
        runs = counted(self.runs, "run")
        undecided_text = f", {self.undecided:,} undecided" if self.undecided else ""
        if self.failed:
            return "\n".join(
                [f"{runs}{undecided_text}: {len(self.failed):,} failed", *self._violated()]
            )
        if wanted in self.observed_rules:
            return f"{runs}{undecided_text}: no violation of {wanted}"
        if wanted and self.is_hidden(wanted):
            return (
                f"{runs}: {wanted} was not checked, because the nodes do not report the data it "
                "needs"
            )
        if wanted:
            count = self.properties.get(wanted)  # not known for the rules of a node's steps
            count_text = "" if count is None else f"; exercised in {count:,}"
            return f"{runs}{undecided_text}: no violation of {wanted}{count_text}"
        coverage = self._brief_coverage() if is_brief else self._coverage()
        return "\n".join([f"{runs}{undecided_text}: no violation", *coverage])

    @property
    def _not_exercised(self) -> list[str]:
        # runs don't count the rules that are observed in messages, so 0 says nothing about those
        uncounted = (*self.not_checked, *self.observed_rules)
        return [name for name, runs in self.properties.items() if not (runs or name in uncounted)]

    def _brief_coverage(self) -> list[str]:
        """A few plain sentences on what the runs have missed."""
        lines = []
        if names := self._not_exercised:
            checks = "check" if len(names) == 1 else "checks"
            names = [f'"{name}"' for name in names]
            if len(names) > MAX_NAMED:
                names[MAX_NAMED:] = [f"{len(names) - MAX_NAMED} more"]
            lines.append(f"The {checks} {join_with_and(names)} had nothing to judge.")
        if self.not_checked:
            checks = counted(len(self.not_checked), "check")
            lines.append(f"The lab skipped {checks}: it can't see enough of this Raft.")
        return [*lines, "That is no proof. on_progress=print lists what was not tested."]

    def _coverage(self) -> list[str]:
        """Lines that say what the runs have exercised, and what they have missed."""
        not_checked = self.not_checked
        checked_names = [name for name in self.properties if name not in not_checked]
        exercised_names = [name for name in checked_names if self.properties[name] > 0]

        seen_situations = [name for name, runs in self.situations.items() if runs > 0]
        unseen_situations = [name for name, runs in self.situations.items() if runs == 0]
        hidden_situations = possibly_hidden(self.known)

        totals = (
            f"exercised: {len(exercised_names)} of {len(self.properties)} properties, "
            f"in {len(seen_situations)} of {len(self.situations)} situations"
        )
        names_by_heading = {
            "not exercised": self._not_exercised,
            "not checked": not_checked,
            "never occurred": [name for name in unseen_situations if name not in hidden_situations],
            "unknown, since a node may not show them": [
                name for name in unseen_situations if name in hidden_situations
            ],
        }
        lines = [
            f"{heading}: {', '.join(names)}" for heading, names in names_by_heading.items() if names
        ]
        if self.observed_rules:
            lines.append(observed_rules_text(self.observed_rules))
        return [totals, *lines]

    def _violated(self) -> list[str]:
        seeds_by_property: dict[str, list[int]] = {}
        for seed, failure in self.failed:
            seeds_by_property.setdefault(failure.violation.property, []).append(seed)
        return [
            f"{name}: {counted(len(seeds), 'run')}, first with seed {seeds[0]}"
            for name, seeds in seeds_by_property.items()
        ]
