"""`what_breaks` gives the right verdict, and a replay of its counterexample shows the harm."""

import re
from collections import Counter
from functools import cache

import pytest
from helpers.mentions import Mentions
from helpers.rule_changes import CHANGES, drop_uncommitted

from raftcore import Cluster, ConfigError, RuleError, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.course import Consequence, what_breaks
from raftcore.vocabulary.actions import FlipBit, SetDisk, Wipe
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Completed, Invoked, RoleChanged

UNSAFE_BUGS = "1", "5", "6", "7", "9", "10", "11", "25"

QUICK_CHANGE = "Each AppendEntries of the current term clears the vote"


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


@pytest.mark.slow
@pytest.mark.parametrize("name", [*changes_with("unsafe"), *UNSAFE_BUGS])
def test_an_unsafe_change_has_two_leaders_or_loses_an_acknowledged_write(name: str):
    answer = answer_for(name)
    assert answer.verdict == "unsafe"
    cluster = replay(name)
    headline = " ".join(answer.text.split("\n\n")[0].split())
    if "Election Safety" in headline:
        assert headline == Mentions(f"leader in term {terms_with_two_leaders(cluster)[0]}")
    else:
        key = lost_keys(cluster)[0]
        assert headline == Mentions(f"{key} is absent … SET {key} 1 has succeeded")
    assert "no-op" not in answer.text or name == "25"  # its read makes the leader append one


@pytest.mark.slow
@pytest.mark.parametrize("name", [*changes_with("stuck"), "35"])
def test_a_stuck_change_lets_no_write_succeed_in_a_connected_majority(name: str):
    answer = answer_for(name)
    assert answer.verdict == "stuck"
    assert words_of(answer) == Mentions("no write … 5 s … not a proof … Not searched")
    cluster = replay(name)
    running = [server.id for server in cluster.view.servers.values() if server.alive]
    assert 2 * len(running) > len(cluster.server_ids)
    assert not cluster.view.cut_ms
    assert re.findall(r"S\d", answer.text.split("are up")[0]) == running
    start = len(cluster.trace)
    cluster.start_workload(clients=2, rate=10, keys=1, read_share=0)
    cluster.run_for(10_000)
    assert not [it for it in cluster.trace[start:] if isinstance(it, Completed) and it.ok]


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
def test_departures_from_figure_2_come_first():
    """Only former candidates forget their votes, and the winner's majority has none of them."""
    answer = answer_for("3")
    assert words_of(answer) == Mentions("departs from Figure 2 … Vote Once … No harm found")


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


def test_the_answer_is_the_same_each_time_and_shows_the_votes():
    answer = what_breaks(rules_of(QUICK_CHANGE))
    assert repr(answer) == answer_for(QUICK_CHANGE).text
    assert words_of(answer) == Mentions("Unsafe … 3 servers … Term 1 … Term 1 … has also voted for")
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
