"""No sentence explains a run by a rule that is switched off or replaced in it."""

import re
from collections.abc import Iterator
from functools import cache
from typing import Any, cast

import pytest

from raftcore import PRODUCTION, Cluster, Config, Rules
from raftcore.bugs import PLANTED_BUGS, PlantedBug
from raftcore.checks import why_no_leader, why_not_committed, why_pending, why_refused
from raftcore.consensus.state import NodeState
from raftcore.narration import narrate
from raftcore.texts.events import event_text
from raftcore.trace.view import ClusterView
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply
from widgets.play.commands import AskAboutEvent
from widgets.play.questions import resolve
from widgets.text.cluster_status import cluster_status

SWITCHES = {
    "pre_vote": r"[Pp]re-?[Vv]ote|hesis 9\.6",
    "check_quorum": r"No majority has answered .* steps down|hesis 6\.2",
    "leader_guard": r"stickiness|\b[Ll]ease|hesis (4\.2\.3|6\.4\.1)",
    "client_sessions": r"session|hesis 6\.3",
}
COMMITS = (
    r"counts replicas only|once it knows that|about to commit|an older term|of its own term\. §"
    r"|confirmed entr(?![^.]*, and S\d+ commits)"
)
RULES = {
    "advance_commit_index": COMMITS,
    "is_quorum": rf"{COMMITS}|Only a majority|needs (votes|\d)|No leader is possible|can't commit",
    "answer_append_entries": (
        r"conflicting entry|(which|follow,|\d,) has a different term|will delete"
        r"|log conflicts(?! with leader)"  # The messages show the conflict behind a deletion.
    ),
    "answer_request_vote": r"candidate in .* has a more up-to-date log|could elect two|can win:",
    "answer_read": r"confirm\w* that it|lease has not ended|can't answer reads",
    "has_lost_majority": SWITCHES["check_quorum"],
    "hears_leader": r"hesis 4\.2\.3",
    "start_election": r"candidate in .* not answered yet",
    "start_pre_vote": r"asking for pre-votes .* not answered yet",
    "answer_pre_vote": r"asking for pre-votes .* has a more up-to-date log|can win:",
}
CITATIONS = SWITCHES | RULES
"""For each switch and rule, the words that claim that servers follow it."""


def random_run(seed: int, config: Config = PRODUCTION, rules: Rules | None = None) -> Cluster:
    cluster = Cluster(3, seed, config.replace(loss=0.1), rules)
    cluster.start_workload()
    cluster.run_for(900)
    cluster.set_clock_rate("S2", 1.05)
    cluster.run_for(1)
    cluster.isolate(cluster.view.last_elected or "S1")
    cluster.run_for(900)
    cluster.heal()
    cluster.start_nemesis()
    cluster.run_for(700)
    return cluster


def answers(view: ClusterView) -> Iterator[str]:
    yield cluster_status(view).text
    yield why_no_leader(view)
    for operation in view.pending.values():
        yield why_pending(view, operation)
    for server in view.servers.values():
        if server.commit_index < server.log.last_index:
            yield why_not_committed(view, server.log.last_index, server.id)


def moments(cluster: Cluster) -> list[float]:
    """The times of a few events of each type, spread over the run."""
    by_type: dict[type, list[float]] = {}
    for event in cluster.trace:
        by_type.setdefault(type(event), []).append(event.at_ms)
    return sorted({at_ms for times in by_type.values() for at_ms in times[:: len(times) // 6 + 1]})


def sentences(cluster: Cluster) -> set[str]:
    """What the lab says of a run. Messages, forks and checks use the texts of events."""
    trace = cluster.trace
    found = {event_text(cast("ev.AnyEvent", event)) for event in trace}
    for position, event in enumerate(trace):
        if isinstance(event, ev.VoteDenied | ev.AppendRefused):
            _, answer = resolve(AskAboutEvent(position), cluster, cluster.view)
            found.add(answer(cluster.view))
    for at_ms in moments(cluster):
        found.add(narrate(trace, trace.position_at(at_ms)).text)
        found.update(answers(trace.view_at(at_ms)))
    return found


def false_citations(cluster: Cluster) -> dict[str, str]:
    absent = [name for name in SWITCHES if not getattr(cluster.config, name)]
    absent += [custom.rule for custom in cluster.scenario.rules if custom.rule in RULES]
    texts = sorted(sentences(cluster))
    return {name: text for name in absent for text in texts if re.search(CITATIONS[name], text)}


def replaced(name: str) -> Rules:
    def mine(*arguments: Any) -> Any:
        return getattr(Rules(), name)(*arguments)

    return Rules(**{name: mine})


def replaces_cited_rule(bug: PlantedBug) -> bool:
    return any(custom.rule in RULES for custom in Rulebook.of(bug.rules).names())


@cache
def sentences_of_raft(seed: int) -> set[str]:
    return sentences(random_run(seed))


def seed_that_cites(name: str) -> int:
    """A run in which the lab cites this rule while it is in force."""
    for seed in range(20):
        if any(re.search(CITATIONS[name], text) for text in sentences_of_raft(seed)):
            return seed
    raise AssertionError(f"no run cites {name}")


@pytest.mark.parametrize("name", SWITCHES)
def test_a_rule_that_is_off_is_not_cited(name: str) -> None:
    config = PRODUCTION.replace(**{name: False})
    assert not false_citations(random_run(seed_that_cites(name), config))


@pytest.mark.parametrize("name", RULES)
def test_a_replaced_rule_is_not_cited(name: str) -> None:
    seed = seed_that_cites(name)
    assert not false_citations(random_run(seed, rules=replaced(name)))


@pytest.mark.parametrize(
    "number", [key for key, bug in PLANTED_BUGS.items() if replaces_cited_rule(bug)]
)
def test_the_rule_of_a_planted_bug_is_not_cited(number: str) -> None:
    assert not false_citations(PLANTED_BUGS[number].reproduce())


def test_a_wrong_refusal_is_not_called_a_conflict() -> None:
    def refuse(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
        return AppendEntriesReply(me.current_term, me.id, False)

    cluster = Cluster(3, 1)
    cluster.swap_rules(Rules(answer_append_entries=refuse))
    cluster.run_for(500)
    refusals = {why_refused(it) for it in cluster.trace if isinstance(it, ev.AppendRefused)}
    assert refusals
    for text in sentences(cluster) | refusals:
        assert not re.search(RULES["answer_append_entries"], text)
    cluster.swap_rules(Rules())
    assert cluster.view.uses("answer_append_entries")


def test_no_sentence_runs_on() -> None:
    cluster = Cluster(3, 1)
    cluster.submit("SET x 1")
    cluster.crash("S3")
    cluster.run_for(500)
    for text in sentences(cluster):
        assert not re.search(r"sends open|(§|Figure )[\d.]+ \(?(At the same|Just before)", text)
