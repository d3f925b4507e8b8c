"""A failure that a hunt has found, as text, as a cluster, as code and as a test.

A hunt is a search for bugs with random runs. After the faults of a run, its liveness checks submit
commands of their own ("probes") to see whether the cluster still answers.
"""

import textwrap
from contextlib import suppress
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.console import unattended
from raftcore.arguments.public import public_class
from raftcore.checks.causes import Cause, Diagnosis
from raftcore.checks.known_failures import replayed_failures
from raftcore.checks.liveness.convergence import ANSWERED, CONVERGENCE
from raftcore.checks.state_invariants import STATE_INVARIANTS
from raftcore.checks.violation import Violation
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.codegen import INDENT, NONE_REFUSED, Refused, as_code, settings_code
from raftcore.cluster.api.handle import simulation_of
from raftcore.errors import RaftLabError, RuleError
from raftcore.formats.scenario import Scenario
from raftcore.fuzz.application import TERMINATION, custom_properties
from raftcore.fuzz.failure import is_endless
from raftcore.fuzz.reports.run_statistics import ALL_PROPERTIES
from raftcore.fuzz.reports.story import Step, describe_store, numbered, planned_steps, steps_of
from raftcore.fuzz.runner import FINAL_PROPERTIES, LINEARIZABILITY, REFUSALS
from raftcore.fuzz.termination import expected_to_finish
from raftcore.user_code.determinism import NONDETERMINISTIC
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import SetDisk, StartWorkload
from raftcore.vocabulary.wording import counted

# A notebook shows only this many lines from the start and from the end of a long counterexample.
FIRST_LINES = 8
LAST_LINES = 22


@public_class
class Counterexample(Struct, frozen=True):
    """A failure that `hunt` has found and shrunk.

    Printing it replays the run, and lists the settings that differ from the defaults, the commands,
    answers and faults, and the final store.

    Attributes:
        seed: The seed of the run that failed.
        scenario: The settings and actions that reproduce the failure.
        violation: The property that failed, and how.
        actions: The number of actions before shrinking.
        rules: The rules or the node that was tested.
        before_probes: For a violation of Answered, the scenario without the actions of the liveness
            checks, and the time when those began.
        cause: The likely reason why a node made no progress or sent too many messages, or None.
    """

    seed: int
    scenario: Scenario
    violation: Violation
    actions: int
    rules: Rulebook
    before_probes: tuple[Scenario, float] | None = None
    cause: Cause | None = None

    @property
    def diagnosis(self) -> Diagnosis:
        """The likely cause, if there is one, and the violation; `str` gives both in words."""
        return Diagnosis(self.violation, self.cause)

    def __repr__(self) -> str:
        return f"<Counterexample of seed {self.seed}: {self.diagnosis}>"

    def cluster(self) -> Cluster:
        """Replay the failure, and return the cluster at the moment of the violation.

        `Lab(found.cluster())` opens paused at the likely cause, or else at the violation.
        """
        cluster = Cluster.from_scenario(
            replace(self.scenario, actions=()),
            self.rules,
            checks="full" if self._needs_full_checks else True,
        )
        # the failure itself may be an exception, even of the first action
        with suppress(Exception):
            for action in self.scenario.actions:
                cluster.run_to(action.at_ms)
                cluster.act(action)
            cluster.run_to(self.violation.at_ms)
        replayed_failures[cluster.trace] = self.diagnosis
        return cluster

    @property
    def _needs_full_checks(self) -> bool:
        return any(self.violation.property == invariant.name for invariant in STATE_INVARIANTS)

    def _code(self, scenario: Scenario, until_ms: float, refused: Refused = NONE_REFUSED) -> str:
        reference = self.rules.reference_names()
        programs = self.rules.program_sources()
        return as_code(
            scenario, until_ms, True, self._needs_full_checks, reference, refused, programs
        )

    def as_code(self) -> str:
        """Python code that reproduces the violation."""
        comment = textwrap.fill(
            str(self.violation),
            initial_indent="# ",
            subsequent_indent="# ",
            break_long_words=False,
            break_on_hyphens=False,
        )
        code = f"{self._code(self.scenario, self.violation.at_ms)}{comment}\n"
        if self.violation.property == TERMINATION:
            code += f"# To see where they wait: {self._wait_for_programs()}\n"
        return code

    @unattended()
    def _wait_for_programs(self) -> str:
        """Code that raises ConditionNotReached unless the programs finish."""
        with self.cluster() as cluster:
            clients, limit_ms = expected_to_finish(cluster)
        arguments = [*map(repr, clients), f"limit_ms={limit_ms:_.0f}"]
        return f"cluster.run_until_finished({', '.join(arguments)})"

    def as_test(self) -> str:
        """A pytest test that fails until the rules are corrected."""
        # The assertion makes its own requests. Corrected rules may refuse the recorded ones, such
        # as a second transfer to the same server.
        scenario, until_ms = self.before_probes or (self.scenario, self.violation.at_ms)
        code = self._code(scenario, until_ms, _refused_by_raft(scenario, self.rules))
        imports, _, run_code = code.partition("\n\n")
        if self.violation.property in _ASSERTIONS:
            extra_import, assertion = _ASSERTIONS[self.violation.property]
        else:
            extra_import, assertion = _no_violation(scenario)
        if self.violation.property == TERMINATION:
            run_code += f"{self._wait_for_programs()}\n"
        body = "\n".join(
            INDENT + line
            for line in (*run_code.splitlines(), f"{assertion}  # was: {self.violation.property}")
        )
        header = f"def test_the_run_with_seed_{self.seed}() -> None:"
        return f"{imports}\n{extra_import}\n\n{header}\n{body}\n"

    def __str__(self) -> str:
        return "\n".join([f"seed {self.seed}: {self.diagnosis}", *self._story()])

    def _repr_pretty_(self, printer: Any, _cycle: bool) -> None:
        lines = str(self).splitlines()
        if len(lines) > FIRST_LINES + LAST_LINES + 1:
            lines[FIRST_LINES:-LAST_LINES] = ["... print() shows all steps"]
        printer.text("\n".join(lines))

    def _step_lines(self, steps: list[Step]) -> list[str]:
        """The numbered steps, below the settings and the number of steps."""
        servers = counted(self.scenario.size, "server")
        settings = settings_code(self.scenario) or "the default settings"
        heading = counted(len(steps), "step")
        actions = self.scenario.actions
        # a workload's commands are steps but not actions, so the numbers can't be compared
        has_workload = any(isinstance(action, StartWorkload) for action in actions)
        if len(actions) < self.actions and not has_workload:
            heading += f", shrunk from a run with {counted(self.actions, 'action')}"
        return [f"{servers} with {settings}", heading, *numbered(steps)]

    @unattended()
    def _story(self) -> list[str]:
        """Lines that list the steps of a replay and its final store, or say why there are none."""
        name = self.violation.property
        if name == NONDETERMINISTIC:  # its sentence says that the run can't be repeated
            return []
        if is_endless(self.violation):  # a replay would run into the limit again
            return self._step_lines(planned_steps(self.scenario))
        try:
            cluster = self.cluster()
        except RaftLabError as error:
            return [f"The replay could not start: {error}"]
        with cluster:
            story = [*self._step_lines(steps_of(cluster.trace)), describe_store(cluster.view)]
            replayed_violations = [
                violation
                for violation in simulation_of(cluster).violations
                if violation.property == name
            ]
            is_repeated = any(
                self._is_same(violation, cluster) for violation in replayed_violations
            )
        # A replay makes only the checks that happen during a run, so it can't confirm a violation
        # that was found at the end.
        replay_properties = {*ALL_PROPERTIES, *custom_properties(self.rules)}
        replay_properties -= {*FINAL_PROPERTIES, TERMINATION}
        if name not in replay_properties or is_repeated:
            return story
        if replayed_violations:
            sentence = replayed_violations[0].sentence
            return [f"This failure does not repeat exactly. In a replay, {sentence}", *story]
        return [
            "This failure does not repeat: a replay had no such violation.",
            "Look for a global variable, a clock or random numbers in your code.",
        ]

    def _is_same(self, replayed_violation: Violation, cluster: Cluster) -> bool:
        """Whether a replay's violation has the same sentence as this one.

        For another Raft, the hunt may have added a description of the last message to the sentence.
        So the same is added to the replay's sentence before a second comparison.
        """
        if replayed_violation.sentence == self.violation.sentence:
            return True
        if diagnosis := self.rules.node_diagnosis():
            replayed_violation = diagnosis.with_last_message(cluster.trace, replayed_violation)
        return replayed_violation.sentence == self.violation.sentence


def _refused_by_raft(scenario: Scenario, rules: Rulebook) -> Refused:
    """The errors of the actions that are not possible with Raft's own rules, by position."""
    cluster = Cluster.from_scenario(replace(scenario, actions=()), rules.with_correct_raft())
    errors: dict[int, type[Exception]] = {}
    for position, action in enumerate(scenario.actions):
        try:
            cluster.run_to(action.at_ms)
            cluster.act(action)
        except RuleError:  # a custom command does not return
            break
        except REFUSALS as error:
            errors[position] = type(error)
    return errors


def _no_violation(scenario: Scenario) -> tuple[str, str]:
    """The import and the assertion for a test that no invariant is violated."""
    if any(
        isinstance(action, SetDisk) and action.loses_writes is True for action in scenario.actions
    ):
        return (
            "from raftcore.fuzz.lost_writes import LostWrites\n",
            "assert all(map(LostWrites(cluster.trace).excuses, cluster.violations))",
        )
    return "", "assert not cluster.violations"


_ASSERTIONS = {
    CONVERGENCE: (
        "from raftcore.fuzz import why_not_live_after_heal\n",
        "assert why_not_live_after_heal(cluster) is None",
    ),
    ANSWERED: ("from raftcore.fuzz import why_not_live\n", "assert why_not_live(cluster) is None"),
    LINEARIZABILITY: (
        "from raftcore.checks import check, history\n",
        "assert check(operation for operation in history(cluster) if not operation.stale)",
    ),
}
"""A test's import and assertion, for each property that is checked at the end of a run."""
