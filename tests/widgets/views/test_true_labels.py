"""The labels of the ring, the logs and the stores say only what is so."""

import re
from random import Random

import pytest
from msgspec.structs import replace

from raftcore import FIGURE_2, RECIPES, Cluster, Rules, by_hand
from raftcore.checks import fate_text
from raftcore.consensus import replication
from raftcore.texts.commands import cell_key, cell_text
from raftcore.vocabulary.commands import Append, Set
from raftcore.vocabulary.membership import Configuration
from widgets.play.frame_source import without_fates
from widgets.text.cluster_status import cluster_status
from widgets.views.log.commit_band import commit_band
from widgets.views.log.log_grid import log_state
from widgets.views.log.log_lines import log_lines
from widgets.views.log.logs import lost_wordings
from widgets.views.ring.ring import ring_state
from widgets.views.ring.ring_svg import ring_svg
from widgets.views.stores.store_rows import remark
from widgets.views.stores.stores import StoreKeys


def moments(cluster: Cluster, duration_ms: int):
    for _ in range(duration_ms // 4):
        cluster.run_for(4)
        yield cluster.view


def names_in(text: str) -> set[str]:
    ranges = re.findall(r"S(\d)(?:–S(\d))?", text)
    return {f"S{n}" for first, last in ranges for n in range(int(first), int(last or first) + 1)}


def test_the_line_about_lost_entries_names_the_servers_that_still_have_them():
    def accept_any_term(server, request):
        return replication.answer_append_entries(server, request.replace(term=server.current_term))

    cluster = RECIPES["Late entries"].cluster()
    cluster.swap_rules(Rules(answer_append_entries=accept_any_term))
    named = set()
    for view in moments(cluster, 400):
        holders = {
            name
            for name, server in view.servers.items()
            for index, entry in view.commit_record.lost
            if index <= server.log.last_index and server.log[index] == entry
        }
        for wording in lost_wordings(view):
            assert names_in(wording) == holders
            named |= holders
    assert "S1" in named


@pytest.mark.parametrize("size", [4, 5, 6])
def test_a_candidate_with_a_changed_quorum_is_not_said_to_need_votes(size: int):
    rules = Rules(is_quorum=lambda _configuration, votes: len(votes) >= 2)
    cluster = Cluster(size=size, seed=size, config=FIGURE_2, rules=rules)
    cluster.time_out("S1")
    cluster.run_for(5)
    assert ring_state(cluster.view)["servers"][0]["counted_votes"] == [1]
    for view in moments(cluster, 60):
        assert "needs" not in ring_svg(view) + cluster_status(view).text


def test_a_leader_with_a_changed_commit_rule_is_not_said_to_be_unable_to_commit():
    cluster = Cluster(size=3, seed=1, config=FIGURE_2)
    cluster.client().set("x", 1)
    cluster.isolate(cluster.leader)
    assert any(server["lacks_majority"] for server in ring_state(cluster.view)["servers"])
    cluster.swap_rules(Rules(advance_commit_index=lambda me: me.commit_to(me.log.last_index)))
    cluster.run_for(5)
    assert not any(server["lacks_majority"] for server in ring_state(cluster.view)["servers"])


@pytest.mark.parametrize("seed", range(4))
def test_a_removed_candidate_does_not_change_the_majority_in_the_heading(seed: int):
    cluster = Cluster(size=4, seed=seed, config=FIGURE_2)
    cluster.client().set("x", 1)
    removed = cluster.followers[0]
    cluster.isolate(removed)
    cluster.remove_server(removed)
    cluster.run_for(200)
    cluster.heal()
    assert {ring_state(view)["membership"]["majority"] for view in moments(cluster, 600)} == {
        "2 of 3"
    }


@pytest.mark.parametrize("seed", range(3))
def test_an_entry_in_the_leaders_snapshot_is_not_listed_as_uncommitted(seed: int):
    cluster = Cluster(size=3, seed=seed)
    cluster.client().set("x", 1)
    cluster.take_snapshot(cluster.leader)
    view = without_fates(cluster.view)
    index = view.servers[cluster.leader].log.base_index
    assert [line.note for line in log_lines(view, [index])] == [""]


@pytest.mark.parametrize("seed", range(4))
def test_a_server_with_another_entry_at_the_index_is_not_said_to_lack_it(seed: int):
    own, other = sorted(Random(seed).sample(range(2, 9), 2))
    logs = {"S1": f"1 {own}", "S2": f"1 {other}", "S3": "1"}
    text = fate_text(by_hand(logs).view, "S1", 2)
    assert re.findall(r"term (\d)", text) == [str(own), str(other)]


def test_hidden_fates_leave_the_entries_of_older_terms_unmarked():
    cluster = by_hand({"S1": "1 1 2", "S2": "1 1", "S3": "1"}, no_op=False)
    cluster.time_out("S1")
    cluster.run_for(300)
    assert commit_band(cluster.view)["spans"]
    band = commit_band(without_fates(cluster.view))
    assert (band["spans"], band["counted_voters"]) == ([], [])


@pytest.mark.parametrize("seed", range(3))
def test_the_stores_name_every_server_that_lags_as_much_as_a_named_one(seed: int):
    cluster = Cluster(size=5, seed=seed)
    cluster.client().set("x", 1)
    cluster.run_for(200)
    cluster.isolate(cluster.followers[0])
    cluster.submit("SET x 2")
    keys = StoreKeys()
    for view in moments(cluster, 200):
        keys.follow(view)
        applied = {name: server.last_applied for name, server in view.servers.items()}
        lagging = {name for name in applied if applied[name] < max(applied.values())}
        assert names_in(remark(keys)) == lagging


def test_a_narrow_cell_says_what_kind_of_configuration_it_holds():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("x", 1)
    cluster.add_server()
    cluster.run_until_converged()
    entries = log_state(cluster.view)["entries"]
    keys = [entry["key"] for entry in entries if entry["kind"] == "configuration"]
    assert keys == ["learner", "S1–S4"]
    assert cell_key(Configuration(voters=("S1",), next_voters=("S2",))) == "joint"


def test_a_value_that_looks_like_an_operator_is_quoted():
    assert "".join(cell_text(Append("x", "+"))) == 'x+="+"'
    assert "".join(cell_text(Set("x", "+1"))) == 'x="+1"'


def test_three_different_stores_are_not_described_as_two_sides():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("x", 1)
    cluster.run_for(200)
    servers = {
        name: replace(server, encoded_store=server.encoded_store.set("x", name))
        for name, server in cluster.view.servers.items()
    }
    keys = StoreKeys()
    keys.follow(replace(cluster.view, servers=servers))
    assert "3 different stores" in remark(keys)
