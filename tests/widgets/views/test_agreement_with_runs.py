"""What the views say about rare moments agrees with what the servers and clients did."""

import re

import pytest

from raftcore import RECIPES, Cluster, Config, Rules
from raftcore.consensus import InstallSnapshot, has_majority
from raftcore.facts.reads import lease_span
from raftcore.narration import narrate
from raftcore.texts.commands import outcome_text
from raftcore.texts.quorums import current_quorums
from raftcore.vocabulary.events import ReadStarted
from widgets.views.commands.command_bar import request_state
from widgets.views.sessions.sessions import leases
from widgets.views.stores.store_rows import remark
from widgets.views.stores.stores import StoreKeys


@pytest.fixture
def cluster() -> Cluster:
    """S1 leads three servers."""
    cluster = Cluster(size=3, seed=1, config=Config(reads="lease", leader_guard=True))
    cluster.set_timers({"S1": 160, "S2": 300, "S3": 300})
    cluster.run_for(300)
    return cluster


def story_since(cluster: Cluster, start: int) -> str:
    return " ".join(narrate(cluster.trace, at).text for at in range(start, len(cluster.trace)))


@pytest.mark.parametrize("is_new_term", [False, True])
def test_a_late_snapshot_is_not_said_to_be_installed(cluster: Cluster, is_new_term: bool):
    def snapshots() -> list[int]:
        messages = cluster.view.messages.values()
        return [sent.id for sent in messages if isinstance(sent.message, InstallSnapshot)]

    cluster.crash("S3")
    for number in range(8):
        cluster.client().set("seat", number)
    cluster.take_snapshot("S1")
    cluster.restart("S3")
    cluster.run_until(snapshots)
    late = snapshots()[0]
    cluster.hold_message(late)
    cluster.run_for(500)
    if is_new_term:
        cluster.transfer_leadership("S2")
        cluster.run_for(200)
    start = len(cluster.trace)
    cluster.release_message(late)
    cluster.run_for(30)

    story = story_since(cluster, start)
    assert ("refuses" if is_new_term else "ignores") in story
    assert "installed" not in story
    assert "0 bytes" not in story


def either_majority(members, servers):
    return any(has_majority(group, servers) for group in members.voter_groups)


@pytest.mark.parametrize("is_rule_wrong", [False, True])
def test_the_majorities_of_a_new_leader_count_its_voters(is_rule_wrong: bool):
    cluster = RECIPES["Partition in a joint change"].cluster()
    cluster.heal()
    cluster.run_for(30)
    cluster.crash("S1")
    cluster.restart("S1")
    if is_rule_wrong:
        cluster.swap_rules(Rules(is_quorum=either_majority))
        cluster.partition({"S1", "S2"})
    cluster.run_until(lambda: cluster.view.leaders)

    old, new = (caption.group for caption in current_quorums(cluster.view))
    assert new.is_met
    assert old.is_met != is_rule_wrong


def test_a_lease_is_shown_only_while_it_serves_reads(cluster: Cluster):
    def check(has_lease: bool) -> None:
        cluster.run_for(500)
        start = len(cluster.trace)
        cluster.client().get("seat")
        assert cluster.leader == "S1"
        has_waited = any(isinstance(event, ReadStarted) for event in cluster.trace[start:])
        assert has_waited != has_lease
        assert ("lease" in story_since(cluster, start)) == has_lease
        assert bool(lease_span(cluster.view.servers["S1"])) == has_lease
        assert bool(leases(cluster.view)) == has_lease

    check(has_lease=True)
    cluster.isolate("S2")
    cluster.transfer_leadership("S2")  # its TimeoutNow is lost
    cluster.crash("S2")
    check(has_lease=False)
    cluster.transfer_leadership("S3")
    cluster.run_for(200)
    cluster.transfer_leadership("S1")
    check(has_lease=True)


@pytest.mark.parametrize("has_session", [False, True])
def test_only_a_command_that_was_sent_has_an_unknown_outcome(cluster: Cluster, has_session: bool):
    if has_session:
        cluster.client("C1").set("seat", 1)
    for name in cluster.server_ids:
        cluster.crash(name)
    cluster.submit("SET seat 2", client="C1")
    cluster.run_for(2 * cluster.config.client_limit_ms)

    completion = cluster.view.completed[-1]
    for text in (request_state(cluster.view, completion)["outcome"], outcome_text(completion)):
        assert ("unknown" in text) == has_session


def test_a_read_shows_its_value_first_and_keeps_its_numbers_apart(cluster: Cluster):
    cluster.client().set("city", "Rome")
    cluster.client().get("city")
    read = cluster.view.completed[-1]
    state = request_state(cluster.view, read)
    assert state["outcome"].startswith("Rome")
    for text in (state["details"], outcome_text(read)):
        assert not re.search(r"\d, \d", text)


def test_the_stores_say_why_a_removed_server_differs(cluster: Cluster):
    cluster.remove_server("S3")
    cluster.run_for(200)
    cluster.client().set("seat", 1)
    cluster.run_for(1_000)

    keys = StoreKeys()
    keys.follow(cluster.view)
    assert keys.differing == ["seat"]
    assert "S3" in remark(keys)
