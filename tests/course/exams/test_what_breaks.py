"""`what_breaks` gives the right verdict, and a replay of its counterexample shows the harm."""

import re
from collections import Counter
from functools import cache
from itertools import combinations
from statistics import mean, median_high, median_low, multimode
from typing import NamedTuple

import pytest
from helpers.mentions import Mentions
from helpers.rule_changes import (
    CHANGES,
    commit_by,
    compare_terms_only,
    drop_uncommitted,
    ignore_refusals,
    skip_a_term,
)
from msgspec.structs import asdict

from raftcore import Cluster, ConfigError, RuleError, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.course import Consequence, what_breaks
from raftcore.course.exams.rule_changes import SETTINGS_BY_RULE, TEXTBOOK, _config_for
from raftcore.vocabulary.actions import FlipBit, SetDisk, Wipe
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Completed, Invoked, RoleChanged

UNSAFE_BUGS = "1", "5", "6", "7", "9", "10", "11", "25"

QUICK_CHANGE = "Each AppendEntries of the current term clears the vote"

MINORITY_INDEXES = {
    "the lowest of the most common": lambda indexes: min(multimode(indexes)),  # 3 3 2 1 0
    "the highest of the most common": lambda indexes: max(multimode(indexes)),  # 4 3 2 1 0
    "the mean": lambda indexes: int(mean(indexes)),  # 3 3 0 0 0
    "the second highest": lambda indexes: indexes[1],  # 1 1 0 0 0
    "the low median of distinct values": lambda indexes: median_low(set(indexes)),  # 2 1 0 0 0
    "the high median of distinct values": lambda indexes: median_high(set(indexes)),  # 1 1 0 0 0
}
"""Ways to pick a matchIndex to commit. With the logs in the comment, only a minority has it."""


def changes_with(verdict: str) -> list[str]:
    return [name for name, change in CHANGES.items() if change.verdict == verdict]


def rules_of(name: str) -> Rules:
    return CHANGES[name].rules if name in CHANGES else PLANTED_BUGS[name].rules


@cache
def answer_for(name: str) -> Consequence:
    return what_breaks(rules_of(name))


def replay(name: str) -> Cluster:
    """Repeat the counterexample from its actions."""
    cluster = answer_for(name).cluster
    assert len(cluster.server_ids) >= 3
    assert not any(isinstance(it, FlipBit | SetDisk | Wipe) for it in cluster.scenario.actions)
    copy = Cluster.from_scenario(cluster.scenario, rules_of(name))
    copy.run_to(cluster.now_ms)
    return copy


def words_of(answer: Consequence) -> str:
    return " ".join(answer.text.split())


def terms_with_two_leaders(cluster: Cluster) -> list[int]:
    wins = [it for it in cluster.trace if isinstance(it, RoleChanged) and it.role == "leader"]
    return [term for term, count in Counter(win.term for win in wins).items() if count > 1]


def lost_keys(cluster: Cluster) -> list[str]:
    """The keys that a read does not find, although a write was acknowledged before it began."""
    written_keys = set()
    keys_before = {}
    keys = []
    for event in cluster.trace:
        if isinstance(event, Invoked):
            keys_before[event.client] = set(written_keys)
        elif isinstance(event, Completed) and event.ok:
            if isinstance(event.command, Set):
                written_keys.add(event.command.key)
            elif event.value is None and event.command.key in keys_before[event.client]:
                keys.append(event.command.key)
    return keys


class Loss(NamedTuple):
    at_ms: float
    index: int


def lost_commands(cluster: Cluster) -> list[Loss]:
    """When the latest leader lacks a committed command, or a server commits another one there."""
    committed_commands = {}
    losses = []
    for at_ms in sorted({event.at_ms for event in cluster.trace}):
        servers = cluster.trace.view_at(at_ms).servers.values()
        latest_term = max(server.current_term for server in servers)
        for server in servers:
            commands = dict(enumerate((entry.command for entry in server.log), 1))
            indexes = range(1, min(server.commit_index, len(commands)) + 1)
            for index in indexes:
                committed_commands.setdefault(index, commands[index])
            if server.role == "leader" and server.current_term == latest_term:
                indexes = sorted(committed_commands)
            losses += [
                Loss(at_ms, index)
                for index in indexes
                if commands.get(index) != committed_commands[index]
            ]
    return losses


@pytest.mark.sample(every=4)
@pytest.mark.slow
@pytest.mark.parametrize("name", [*changes_with("unsafe"), *UNSAFE_BUGS])
def test_an_unsafe_change_ends_at_two_leaders_a_lost_command_or_a_wrong_answer(name: str):
    answer = answer_for(name)
    assert answer.verdict == "unsafe"
    cluster = replay(name)
    headline = " ".join(answer.text.split("\n\n")[0].split())
    losses = lost_commands(cluster)
    if "Election Safety" in headline:
        assert headline == Mentions(f"leader in term {terms_with_two_leaders(cluster)[0]}")
    elif "Linearizability" in headline:
        key = lost_keys(cluster)[0]
        assert headline == Mentions(f"{key} has no value … before … SET {key} 1 … carried out")
    else:
        assert headline == Mentions(f"index {losses[0].index}")
    assert all(loss.at_ms == cluster.now_ms for loss in losses), "it runs on after a harm"
    assert words_of(answer) == Mentions("First departure from Raft … In Raft, it would")
    assert "no-op" not in answer.text or name == "25"  # its read makes the leader append one
    assert "pipelining" not in answer.text


@pytest.mark.sample(every=6)
@pytest.mark.slow
@pytest.mark.parametrize("name", MINORITY_INDEXES)
def test_committing_an_index_that_a_minority_may_have_is_unsafe(name: str):
    answer = what_breaks(commit_by(MINORITY_INDEXES[name]))
    assert answer.verdict == "unsafe"
    assert lost_commands(answer.cluster)


@pytest.mark.slow
def test_a_run_that_depends_on_pipelining_says_so():
    """Figure 2's leader would send a lost entry again, without any need to lower nextIndex."""
    answer = what_breaks(Rules(handle_append_entries_reply=ignore_refusals))
    assert answer.verdict == "stuck"
    assert words_of(answer) == Mentions("pipelining … nextIndex … Figure 2")


def test_two_changed_rules_get_the_settings_that_each_needs():
    def settings_for(*names: str) -> set[tuple[str, object]]:
        rules = Rules(**{name: lambda *_: None for name in names})
        config = asdict(_config_for(rules))
        return {pair for pair in config.items() if pair[1] != getattr(TEXTBOOK, pair[0])}

    for first, second in combinations(SETTINGS_BY_RULE, 2):
        assert settings_for(first, second) == settings_for(first) | settings_for(second)


@pytest.mark.slow
def test_a_stale_read_is_found_although_another_rule_is_changed_too():
    def answer_as_usual(session, entry):
        return Rules().answer_repeated_command(session, entry)

    rules = rules_of("A leader answers a read from its own store at once")
    assert what_breaks(rules.replace(answer_repeated_command=answer_as_usual)).verdict == "unsafe"


@pytest.mark.sample(every=5)
@pytest.mark.slow
@pytest.mark.parametrize("name", [*changes_with("stuck"), "35"])
def test_a_stuck_change_lets_no_write_succeed_in_a_connected_majority(name: str):
    answer = answer_for(name)
    assert answer.verdict == "stuck"
    assert words_of(answer) == Mentions("no write … 5 s … First departure from Raft … not a proof")
    assert "pipelining" not in answer.text
    cluster = replay(name)
    running = [server.id for server in cluster.view.servers.values() if server.alive]
    assert 2 * len(running) > len(cluster.server_ids)
    assert not cluster.view.cut_ms
    assert re.findall(r"S\d", answer.text.split("are up")[0]) == running
    start = len(cluster.trace)
    cluster.start_workload(clients=2, rate=10, keys=1, read_share=0)
    cluster.run_for(10_000)
    assert not [it for it in cluster.trace[start:] if isinstance(it, Completed) and it.ok]


@pytest.mark.sample(every=4)
@pytest.mark.slow
@pytest.mark.parametrize("name", changes_with("no harm found"))
def test_a_harmless_change_has_no_counterexample(name: str):
    answer = answer_for(name)
    assert (answer.verdict, answer.cluster) == ("no harm found", None)


@pytest.mark.slow
def test_unchanged_raft_does_no_harm_and_the_answer_states_its_limits():
    answer = what_breaks(Rules())
    assert answer.verdict == "no harm found"
    assert "depart" not in answer.text
    assert words_of(answer) == Mentions(
        'not a proof … Searched … crashes … Not searched … snapshots … reads … retry … "Stuck"'
    )


@pytest.mark.slow
def test_departures_from_figure_2_follow_the_verdict():
    """Only former candidates forget their votes, and the winner's majority has none of them."""
    answer = answer_for("3")
    assert words_of(answer) == Mentions("No harm found … departs from Figure 2 … Vote Once")


@pytest.mark.sample(every=4)
@pytest.mark.slow
@pytest.mark.parametrize(
    "number, omission",
    [("8", "snapshots"), ("21", "membership changes"), ("27b", "leases"), ("43", "retry")],
)
def test_a_bug_outside_the_search_is_named_as_not_searched(number: str, omission: str):
    assert words_of(answer_for(number)) == Mentions(f"Not searched … {omission}")


@pytest.mark.slow
def test_a_repeated_command_that_is_applied_again_is_unsafe():
    def apply_again(session, entry):
        return None

    assert what_breaks(Rules(answer_repeated_command=apply_again)).verdict == "unsafe"


@pytest.mark.slow
def test_a_harmless_first_departure_is_followed_by_the_one_that_does_the_harm():
    rules = Rules(start_election=skip_a_term, answer_request_vote=compare_terms_only)
    assert words_of(what_breaks(rules)) == Mentions(
        "Unsafe … First departure … set currentTerm to 2 … would set currentTerm to 1 … "
        "leads to the harm … lastLogIndex … grant the vote … would refuse the vote"
    )


def test_the_answer_is_the_same_each_time_and_shows_the_votes():
    answer = what_breaks(rules_of(QUICK_CHANGE))
    assert repr(answer) == answer_for(QUICK_CHANGE).text
    assert words_of(answer) == Mentions(
        "Unsafe … 3 servers … leads term 1 … although it has voted for … leads term 1"
    )
    assert words_of(answer) == Mentions("violates Election Safety")
    assert terms_with_two_leaders(replay(QUICK_CHANGE)) == [1]
    assert len(answer.cluster.server_ids) == 3
    assert not answer.cluster.config.client_sessions


@pytest.mark.parametrize("number", ["16", "18", "20", "23", "24", "28", "33", "34", "42", "46"])
def test_a_rule_of_an_extension_is_refused(number: str):
    rules = PLANTED_BUGS[number].rules
    with pytest.raises(ConfigError) as error:
        what_breaks(rules)
    assert str(error.value) == Mentions(f"{next(iter(rules.custom))} … extension … hunt")


@pytest.mark.parametrize("argument", [drop_uncommitted, None, PLANTED_BUGS["2"].rules])
def test_anything_but_rules_is_refused(argument):
    with pytest.raises(ConfigError, match="must be a Rules"):
        what_breaks(argument)


def test_an_error_in_a_rule_names_the_users_line():
    def misspell(me):
        return me.comit_index

    with pytest.raises(RuleError) as error:
        what_breaks(Rules(advance_commit_index=misspell))
    line = misspell.__code__.co_firstlineno + 1
    assert str(error.value) == Mentions(f"comit_index … line {line} … test_what_breaks.py")


@pytest.mark.slow
def test_a_rule_that_fails_only_after_a_departure_is_not_called_harmless():
    def claim_an_entry(me):
        Rules().start_leading(me)
        for peer in me.progress.values():
            peer.match_index = me.log.last_index + 1

    def fail(me, reply):
        raise LookupError

    rules = Rules(
        start_leading=claim_an_entry,
        handle_append_entries_reply=fail,
        advance_commit_index=lambda _: None,  # so that the claim can't lose a write
    )
    with pytest.raises(RuleError, match="LookupError"):
        what_breaks(rules)


def test_a_rule_that_remembers_earlier_runs_is_refused():
    votes = {}

    def remember_votes(me, request):
        votes[me.id, request.term] = request.candidate_id
        return Rules().answer_request_vote(me, request)

    with pytest.raises(RuleError, match="variable votes"):
        what_breaks(Rules(answer_request_vote=remember_votes))
