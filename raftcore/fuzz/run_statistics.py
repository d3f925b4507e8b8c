"""Counts the results of many random runs: failures, exercised properties and situations."""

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
from raftcore.fuzz.abstract_states import AbstractState
from raftcore.fuzz.command_coverage import CommandCoverage
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.runner import FINAL_PROPERTIES, RunResult
from raftcore.vocabulary.facts import Facts
from raftcore.vocabulary.step_rules import SafetyRule, observed_rules_text
from raftcore.vocabulary.wording import counted

ALL_PROPERTIES = (
    *(one.name for one in INVARIANTS),
    *(one.name for one in STATE_INVARIANTS),
    *FINAL_PROPERTIES,
)
"""The names of all properties that a random run is checked for."""


class RunStatistics:
    """Totals over many runs.

    Attributes:
        known: What the lab knows about every server.
        observed_rules: The rules for which the steps of opaque nodes were checked.
        undecided: The number of runs whose linearizability check had no verdict.
        failed: The seeds that failed, with their failures.
        properties: For each property, the number of runs that exercised it.
        situations: For each situation, the number of runs in which it occurred.
        states: The abstract states of all runs.
        growth: The number of runs and of states, after each run that reached a new state.
        exception: The first exception in a custom command, with its seed, or "".
        commands: What the clients of an application have done.
        endless: The client programs that don't finish with some seed even without faults.
    """

    def __init__(self, known: Facts = Facts.ALL, custom_properties: Iterable[str] = ()) -> None:
        self.known = known
        self.observed_rules: tuple[str, ...] = ()
        self.runs = 0
        self.undecided = 0
        self.failed: list[tuple[int, Failure]] = []
        self.properties = dict.fromkeys((*custom_properties, *ALL_PROPERTIES), 0)
        self.situations = dict.fromkeys((situation.name for situation in SITUATIONS), 0)
        self.states: set[AbstractState] = set()
        self.growth = [(0, 0)]
        self.exception = ""
        self.commands = CommandCoverage()
        self.endless: set[str] = set()

    def add(self, seed: int, result: RunResult) -> None:
        self.runs += 1
        self.observed_rules = result.observed_rules
        self.undecided += result.undecided
        self.endless |= result.endless
        if result.exception and not self.exception:
            self.exception = f"with seed {seed}, {result.exception}; that is not a violation"
        if result.commands:
            self.commands.add(result.commands)
        if result.failure:
            self.failed.append((seed, result.failure))
        if not result.states <= self.states:
            self.states |= result.states
            self.growth.append((self.runs, len(self.states)))
        for name in result.properties:
            self.properties[name] += 1
        for name in result.situations:
            self.situations[name] += 1

    @property
    def not_checked(self) -> tuple[str, ...]:
        """The properties that are not checked in these nodes."""
        applicable = applicable_properties(self.known)
        of_state = (one.name for one in STATE_INVARIANTS if one not in applicable)
        names = (*unchecked_invariants(self.known), *of_state)
        return tuple(name for name in names if name not in self.observed_rules)

    def summary(self, wanted: str | None) -> str:
        """The properties that were violated, or else what the runs have exercised and missed.

        `wanted`: the only property that was checked, or None for all.
        """
        return "\n".join([self._verdict(wanted), *self.commands.lines()])

    def _verdict(self, wanted: str | None) -> str:
        runs = counted(self.runs, "run")
        unknown = f", {self.undecided:,} undecided" if self.undecided else ""
        skipped = self.not_checked
        if self.failed:
            return "\n".join([f"{runs}{unknown}: {len(self.failed):,} failed", *self._violated()])
        if wanted in self.observed_rules:
            return f"{runs}{unknown}: no violation of {wanted}"
        is_step_rule = wanted in tuple(SafetyRule)
        if wanted in skipped or (is_step_rule and not checks_all_step_rules(self.known)):
            return (
                f"{runs}: {wanted} was not checked, because the nodes do not report the data it "
                "needs"
            )
        if wanted:
            count = self.properties.get(wanted)  # not known for the rules of a node's steps
            how_often = "" if count is None else f"; exercised in {count:,}"
            return f"{runs}{unknown}: no violation of {wanted}{how_often}"
        return "\n".join([f"{runs}{unknown}: no violation", *self._coverage()])

    def _coverage(self) -> list[str]:
        """Lines that say what the runs have exercised, and what they have missed."""
        not_checked = self.not_checked
        checked = [name for name in self.properties if name not in not_checked]
        exercised = [name for name in checked if self.properties[name] > 0]
        # runs don't count the rules that are observed in messages, so 0 says nothing about those
        countable = [name for name in checked if name not in self.observed_rules]

        seen = [name for name, runs in self.situations.items() if runs > 0]
        unseen = [name for name, runs in self.situations.items() if runs == 0]
        hidden = possibly_hidden(self.known)

        totals = (
            f"exercised: {len(exercised)} of {len(self.properties)} properties, "
            f"in {len(seen)} of {len(self.situations)} situations "
            f"and {len(self.states):,} abstract states"
        )
        missing = {
            "not exercised": [name for name in countable if name not in exercised],
            "not checked": not_checked,
            "never occurred": [name for name in unseen if name not in hidden],
            "unknown, since a node may not show them": [name for name in unseen if name in hidden],
        }
        lines = [f"{what}: {', '.join(names)}" for what, names in missing.items() if names]
        if self.observed_rules:
            lines.append(observed_rules_text(self.observed_rules))
        return [totals, *lines]

    def _violated(self) -> list[str]:
        seeds: dict[str, list[int]] = {}
        for seed, failure in self.failed:
            seeds.setdefault(failure.violation.property, []).append(seed)
        return [
            f"{name}: {counted(len(failed), 'run')}, first with seed {failed[0]}"
            for name, failed in seeds.items()
        ]
