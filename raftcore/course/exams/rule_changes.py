"""`what_breaks`: is a changed rule unsafe, does it get stuck, or is no harm found?

It uses a hunt's runs, checks and shrinker. But a hunt fails at the first departure from Figure 2,
whereas this search counts only harm.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from math import inf
from typing import Literal

from raftcore._support.console import unattended
from raftcore._support.progress_line import progress_callback
from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_class, public_function
from raftcore.checks.violation import Violation
from raftcore.cluster.api.cluster import Cluster
from raftcore.consensus.rule_table import Rules
from raftcore.course.exams.departures import Departures
from raftcore.course.exams.first_harm import until_first_harm
from raftcore.course.exams.harm_runs import HARMS, STAGES, VISIBLE_HARMS, HarmRun
from raftcore.course.exams.pipelining import depends_on_pipelining
from raftcore.errors import ConfigError, RuleError
from raftcore.explain.commit import why_not_committed
from raftcore.explain.election import why_no_leader
from raftcore.fuzz.failure import Failure, is_endless
from raftcore.fuzz.hunt import minimize
from raftcore.fuzz.liveness.majority_writes import PROGRESS, WAIT_MS
from raftcore.fuzz.outside_state import outside_state
from raftcore.fuzz.reports.counterexample import Counterexample
from raftcore.fuzz.runner import LINEARIZABILITY, NEED_SESSIONS, replay, with_long_timeout
from raftcore.narration.clients import answer_clause
from raftcore.told_runs.layout import as_html, describe_logs, fill
from raftcore.told_runs.offers import Purpose
from raftcore.told_runs.teller import Passage, captions, own_captions, paragraphs, tell
from raftcore.user_code.common.errors import hide_wrapper_frames
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.commands import Append, Get, ReadMode, Set
from raftcore.vocabulary.config import FIGURE_2, Config
from raftcore.vocabulary.events import Completed, RoleChanged
from raftcore.vocabulary.wording import join_with_and

TEXTBOOK = FIGURE_2.replace(
    no_op=False,
    reads="log",
    delay_ms=10,
    client_retry_ms=500,
    client_limit_ms=400,
    fast_backtracking=True,
)
"""Logs hold only commands, as in the paper's figures. A client gives up before it would retry."""

SETTINGS_BY_RULE: dict[str, dict[str, object]] = {
    "start_election": {},
    "answer_request_vote": {},
    "handle_request_vote_reply": {},
    "is_quorum": {},
    "start_leading": {},
    "answer_client_request": {},
    "start_append_entries": {},
    "start_heartbeat": {},
    "answer_append_entries": {},
    "handle_append_entries_reply": {},
    "advance_commit_index": {},
    "answer_read": {"reads": "read index"},
    "answer_repeated_command": {"client_sessions": True, "client_limit_ms": 5_000},
}
"""The rules that can be judged, each with the settings without which it is never called."""

RUNS = [stage for stage in STAGES for _ in range(stage.runs)]

EXTRA_RUNS = 20
"""After the first visible harm, this many more runs look for a shorter counterexample."""

MAX_STUCK_RUNS = 3
"""A stuck run is slow, so progress is no longer checked after this many."""

STUCK_STORY_MS = 750
"""How much of the time without a write the story tells."""


@public_class
class Consequence:
    """The answer of `what_breaks`. End a cell with it to read it.

    Attributes:
        verdict: "unsafe", "stuck" or "no harm found".
        text: The answer in words: a counterexample up to its first harm, with the step in which
            the rules depart from Raft; or what was searched.
        cluster: The run of the counterexample, or None if no harm was found.
    """

    __all__ = ("cluster", "text", "verdict")

    verdict: Literal["unsafe", "stuck", "no harm found"]
    text: str
    cluster: Cluster | None

    def __init__(
        self,
        verdict: Literal["unsafe", "stuck", "no harm found"],
        text: str,
        cluster: Cluster | None = None,
    ) -> None:
        self.verdict = verdict
        self.text = text
        self.cluster = cluster

    def __repr__(self) -> str:
        return self.text

    def _repr_html_(self) -> str:
        return as_html(self.text)


@public_function
def what_breaks(rules: Rules) -> Consequence:
    """Search for the harm that changed rules do.

    A change is "unsafe" if some run has two leaders in a term, loses a committed entry or gives a
    client a wrong answer. Otherwise it is "stuck" if in some run no write succeeds for 5 s although
    a majority is up and connected. "no harm found" is not a proof.

    The search takes about 15 s, and gives the same answer each time. Its runs have three to five
    servers, crashes, network faults and early timeouts. As in the paper's figures, a new leader
    appends no no-op. To find any departure from Figure 2, harmful or not, use `hunt`.

    Args:
        rules: The changed rules of elections, replication, commits, reads or repeated commands.

    Raises:
        ConfigError: `rules` is not a `Rules`, or changes a rule of another extension.
        RuleError: A rule fails, is not deterministic, or changes a global variable.
    """
    search = _Search(rules)
    with unattended(), progress_callback(None) as show:
        try:
            search.run(show)
            counterexample = search.shrink(show, (*HARMS, PROGRESS))
            if counterexample and counterexample.violation.property != PROGRESS:
                counterexample = search.shrink_to_first_harm(show, counterexample)
        except RuleError as error:
            hide_wrapper_frames(error)
            raise
        finally:
            show("")
        if counterexample is None:
            return Consequence("no harm found", "\n".join(_no_harm_lines(search)))
        cluster = counterexample.cluster()
        text = _tell_harm(counterexample, cluster, rules)
    is_stuck = counterexample.violation.property == PROGRESS
    return Consequence("stuck" if is_stuck else "unsafe", text, cluster)


def find_harm(rules: Rules) -> Counterexample | None:
    """The run with which `what_breaks` calls the rules unsafe, or None. Raises the same errors."""
    search = _Search(rules)
    with progress_callback(None) as show:
        try:
            search.run(show)
            return search.shrink(show, HARMS)
        finally:
            show("")


class _Search:
    """The runs for one change, and what they have shown.

    Attributes:
        config: The settings of the runs.
        departures: The first violation of each property that is not a harm.
    """

    def __init__(self, rules: Rules) -> None:
        self.config = _config_for(rules)
        self.departures: dict[str, Violation] = {}
        self._rules = with_long_timeout(rules)
        self._failures: dict[str, list[tuple[int, Failure]]] = defaultdict(list)
        self._error: Exception | None = None
        self._functions = [getattr(rules, name) for name in rules.custom]
        self._outside_state = outside_state(self._functions)

    def run(self, show: Callable[[str], object]) -> None:
        last_seed = inf
        for seed, stage in enumerate(RUNS):
            show(f"searching: run {seed + 1} of up to {len(RUNS)}")
            self._try(seed, HarmRun(seed, self._rules, stage, self.config))
            self._check_outside_state()
            if any(self._failures[harm] for harm in VISIBLE_HARMS):
                last_seed = min(last_seed, seed + EXTRA_RUNS)
            if seed >= last_seed:
                return
        # A run that failed was not searched to its end, so only "unsafe" can still be trusted.
        if self._error and not any(self._failures[harm] for harm in HARMS):
            raise self._error

    def _check_outside_state(self) -> None:
        for name, _ in sorted(outside_state(self._functions) - self._outside_state):
            raise RuleError(
                f"what_breaks can't judge a rule that changes the variable {name}, since that "
                "carries the state of one run into the next. Use only the rule's arguments"
            )

    def _try(self, seed: int, run: HarmRun) -> None:
        failures = []
        with run.cluster as cluster:
            try:
                run.apply_faults()
                if len(self._failures[PROGRESS]) < MAX_STUCK_RUNS:
                    run.leave_bare_majority()
                    failures.append(run.failure(PROGRESS))
                if cluster.violations or self.config != TEXTBOOK:
                    run.read_back()
            except Exception as error:
                if not cluster.violations or (isinstance(error, RuleError) and is_endless(error)):
                    raise
                self._error = self._error or error  # After a violation, a correct rule may fail.
            failures += [run.failure(harm) for harm in HARMS]
            for violation in cluster.violations:
                if self.config.client_sessions or violation.property not in NEED_SESSIONS:
                    self.departures.setdefault(violation.property, violation)
        for failure in filter(None, failures):
            self._failures[failure.violation.property].append((seed, failure))

    def shrink(
        self, show: Callable[[str], object], harms: tuple[str, ...]
    ) -> Counterexample | None:
        """The shortest run with the most telling harm, made shorter still; None without harm."""
        harm = next((harm for harm in harms if self._failures[harm]), None)
        if harm is None:
            return None
        seed, failure = min(self._failures[harm], key=lambda pair: pair[1].steps)
        counterexample = minimize(seed, failure, self._rules, show, usual=self.config, min_size=3)
        if counterexample.violation.property != harm:  # A rule is not deterministic.
            raise RuleError(counterexample.violation.sentence)
        return counterexample

    def shrink_to_first_harm(
        self, show: Callable[[str], object], counterexample: Counterexample
    ) -> Counterexample:
        """End the run at its first harm, and drop the steps that only the later harm needs."""
        short_run = until_first_harm(counterexample) or counterexample
        harm = short_run.violation
        if harm == counterexample.violation:
            return counterexample
        failure = replay(short_run.scenario, self._rules, harm.property, harm.at_ms)
        if failure is None:  # No check reports it, so the shrinker can't look for it.
            return short_run
        shorter_run = minimize(
            short_run.seed, failure, self._rules, show, usual=self.config, min_size=3
        )
        return until_first_harm(shorter_run) or short_run


def _config_for(rules: Rules) -> Config:
    if not isinstance(rules, Rules):
        raise ConfigError(
            f"rules={short_repr(rules)} must be a Rules, such as Rules(answer_request_vote=mine). "
            "Test other changes with hunt"
        )
    config = TEXTBOOK
    for name in rules.custom:
        if name not in SETTINGS_BY_RULE:
            raise ConfigError(
                f"what_breaks can't judge {name}, since its runs don't use that extension of Raft. "
                f"Test it with hunt(rules). It judges {join_with_and(SETTINGS_BY_RULE)}"
            )
        config = config.replace(**SETTINGS_BY_RULE[name])
    return config


# ---- the answer in words


def _tell_harm(counterexample: Counterexample, cluster: Cluster, rules: Rules) -> str:
    """The answer's text. The cluster gets the same sentences, as the captions of its `Story`."""
    violation = counterexample.violation
    is_stuck = violation.property == PROGRESS
    if is_stuck:
        harm = f"Stuck: {violation.sentence}."
        end_ms = violation.at_ms - WAIT_MS + STUCK_STORY_MS
        end = cluster.trace.position_at(end_ms)
    else:
        harm = f"Unsafe: {_describe_harm(violation, cluster)}."
        end_ms = violation.at_ms
        end = violation.evidence[-1] + 1
    notes = _departure_notes(Departures(cluster.scenario, rules, end_ms), violation)
    violations = [] if is_stuck else [violation]
    passages = tell(
        cluster.trace, Purpose.COUNTEREXAMPLE, end=end, violations=violations, notes=notes
    )
    setting = _describe_setting(counterexample, cluster, rules)
    remarks = [
        f"This run does the same harm without the change to {name}."
        for name in _needless_changes(counterexample, rules)
    ]
    story = paragraphs(cluster.trace, passages, end)
    lines = [fill(harm), "", fill(setting), *story, *map(fill, remarks)]
    if is_stuck:
        ending = _describe_standstill(cluster, end_ms)
        harm += f" {ending}"
        remarks.append(
            f"Nothing unsafe was found in {len(RUNS)} random runs, but that is not a proof."
        )
        lines += [
            fill(f"From here on, no fault occurs, and no write succeeds. {ending}"),
            "",
            fill(remarks[-1]),
        ]
    last_caption = " ".join([harm, *remarks])
    own_captions[cluster.trace] = [
        Passage(0.0, 0, setting),
        *captions(passages),
        Passage(violation.at_ms, len(cluster.trace), last_caption, servers=violation.servers),
    ]
    return "\n".join(lines)


def _describe_setting(counterexample: Counterexample, cluster: Cluster, rules: Rules) -> str:
    setting = f"This run has {len(cluster.server_ids)} servers, which may time out at any time."
    if cluster.config.max_entries_per_message == 1:
        setting += " A message holds at most one entry."
    if depends_on_pipelining(counterexample, rules):
        setting += (
            " The run depends on pipelining: our leader advances nextIndex as soon as it sends "
            "entries. In Figure 2, it does so only after a reply, and sends lost entries again."
        )
    return setting


def _describe_standstill(cluster: Cluster, told_ms: float) -> str:
    """How a stuck run ends after `told_ms`, with the answer of Why? unless leaders come and go."""
    view = cluster.view
    sentences = [f"In the end, {describe_logs(view)}."]
    wins = [event for event in cluster.trace if type(event) is RoleChanged and event.role is LEADER]
    later_wins = [win for win in wins if win.at_ms > told_ms]
    if not wins:
        sentences.insert(0, "No leader is ever elected.")
    if len(later_wins) > 1:
        sentences.insert(0, f"{len(later_wins)} more elections are won.")
    elif view.leader is None:
        running = [server for server in view.servers.values() if server.alive]
        terms = {server.current_term for server in running}
        if len(terms) == 1 and all(server.voted_for == server.id for server in running):
            names = join_with_and(server.id for server in running)
            sentences.append(f"Each of {names} has voted for itself in term {min(terms)}.")
        sentences.append(why_no_leader(view))
    elif (leader := view.servers[view.leader]).commit_index < leader.log.last_index:
        sentences.append(why_not_committed(view, leader.commit_index + 1, leader.id))
    return " ".join(sentences)


def _needless_changes(counterexample: Counterexample, rules: Rules) -> Iterator[str]:
    """Each of several changed rules in whose place Raft's own leads to the same harm."""
    harm = counterexample.violation
    for name in rules.custom:
        functions = {other: getattr(rules, other) for other in rules.custom if other != name}
        if functions:
            rulebook = with_long_timeout(Rules(**functions))
            if replay(counterexample.scenario, rulebook, harm.property, harm.at_ms):
                yield name


def _departure_notes(departures: Departures, harm: Violation) -> list[Passage]:
    """Each rule's first departure. That may be harmless, so the one behind the harm is added."""
    if not departures.all:
        return []
    first = departures.all[0]
    labels = dict.fromkeys(departures.first_of_each_rule(), "A later departure")
    remark = ""
    if first.is_about_timer and not all(note.is_about_timer for note in departures.all):
        remark = " (it affects only a timer)"
    if harm.property != PROGRESS:
        if decisive_departure := departures.decisive(harm):
            if first.is_about_timer and first.rule == decisive_departure.rule:
                labels = {note: labels[note] for note in labels if note.rule != first.rule}
            labels[decisive_departure] = "The departure that leads to the harm"
            if decisive_departure != first:
                remark = " (the decisive one comes later)"
    elif first.at_ms < harm.at_ms - WAIT_MS:
        labels[departures.all[-1]] = "A later departure"
    labels[first] = f"First departure from Raft{remark}"
    return [
        Passage(departure.at_ms, departure.position, f"{labels[departure]}: {departure.text}")
        for departure in sorted(labels, key=departures.all.index)
    ]


def _describe_harm(violation: Violation, cluster: Cluster) -> str:
    if violation.property != LINEARIZABILITY:
        return f"{violation.sentence}. That violates {violation.property}"
    *earlier_answers, answer = (
        event
        for event in cluster.trace[: violation.evidence[-1] + 1]
        if isinstance(event, Completed) and event.ok
    )
    harm = f"{answer.client} is told that {answer_clause(answer)}"
    for earlier in reversed(earlier_answers):
        if _key_of(earlier) == _key_of(answer):
            harm += f", although {earlier.client} was told before that {answer_clause(earlier)}"
            break
    return f"{harm}. No order of the commands explains that, which violates {LINEARIZABILITY}"


def _key_of(answer: Completed) -> str:
    assert isinstance(answer.command, Set | Append | Get), "the runs have no other commands"
    return answer.command.key


def _no_harm_lines(search: _Search) -> Iterator[str]:
    yield f"No harm found in {len(RUNS)} random runs, but that is not a proof."
    if search.departures:
        yield ""
        yield fill("The change departs from Figure 2, which need not do harm. For example:")
        for name, violation in sorted(search.departures.items()):
            yield fill(f'- {violation.sentence}, which fails the check "{name}".')
        yield ""
    yield _describe_scope(search.config)
    yield fill(
        '"Stuck" only means that no write succeeds. It does not cover a follower that stays '
        "behind, a read or a retry without an answer, or a cluster that is merely slower."
    )


def _describe_scope(config: Config) -> str:
    omissions = ["snapshots", "membership changes", "transfers", "slow or faulty disks"]
    omissions += ["other timeouts", "no-ops", "leases"]
    if config.reads is ReadMode.LOG:
        omissions.append("reads outside the log")
    if not config.client_sessions:
        omissions.append("clients that retry")
    return fill(
        "Searched: 3 to 5 servers, crashes, network faults and early timeouts. Servers sync "
        f"before they send. Not searched: {join_with_and(omissions)}."
    )
