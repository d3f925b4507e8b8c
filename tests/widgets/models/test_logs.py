"""Which log entries are shown, and which are folded."""

import pytest
from helpers.broken_rules import vote_twice
from helpers.mentions import Mentions
from helpers.screen_runs import eight_commands, nine_servers, two_leaders

from raftcore import Rules
from raftcore.staging import by_hand, elect
from widgets.models.log_layout import fit_columns, row_cells
from widgets.models.logs import MAX_TERMS, loss_text, lost_from, ranked_indexes, term_spans
from widgets.page.replay_data import ValueIndex, changed_view_states


def test_the_newest_entry_and_the_first_conflict_come_first():
    view = two_leaders().view
    assert ranked_indexes(view)[:2] == [view.servers["S4"].log.last_index, 23]


def test_entries_that_are_said_to_be_lost_are_overwritten():
    cluster = two_leaders()
    lost = lost_from(cluster.view)
    assert lost == {"S1": 23, "S2": 23}
    assert loss_text(cluster.view, lost) == Mentions("23 … S1 S2 … SET city Berlin")
    cluster.heal()
    cluster.run_for(500)
    assert cluster.view.servers["S1"].log[23].command is None
    assert lost_from(cluster.view) == {}


def test_no_entry_is_lost_before_another_one_is_committed():
    assert lost_from(by_hand({"S1": "1 2", "S2": "1", "S3": "1 3"}).view) == {}


@pytest.mark.parametrize("rules", [None, Rules(answer_request_vote=vote_twice)])
def test_a_page_predicts_a_loss_only_with_the_built_in_rules(rules):
    cluster = by_hand({"S1": "1 2", "S2": "1", "S3": "1"}, rules=rules)
    cluster.crash("S1")
    elect(cluster, "S2")
    cluster.run_for(200)
    *_, (_, state) = changed_view_states(cluster, ValueIndex())
    assert bool(state["log"]["loss"]) == (rules is None)


def test_ordinary_replication_shows_the_newest_entries_without_a_fold_between_them():
    cluster = eight_commands()
    for number in range(80):
        cluster.submit(f"C{number % 20 + 1}", f"SET x {number}")
        cluster.run_for(4)
        ranked = ranked_indexes(cluster.view)
        assert ranked == list(range(ranked[0], ranked[-1] - 1, -1))


@pytest.mark.parametrize("room", [20, 70])
def test_each_row_reaches_the_end_of_its_log(room):
    view = nine_servers().view
    assert ranked_indexes(view)[:3] == [52, 22, 23]
    for server in view.servers.values():
        *_, last = row_cells(server, fit_columns(view, room))
        assert last.last == server.log.last_index


def test_a_single_entry_is_never_folded():
    view = two_leaders().view
    for room in range(30, 200, 5):
        assert all(it.first < it.last for it in fit_columns(view, room) if it.is_fold)


def test_folds_have_the_colours_of_the_latest_terms():
    servers = by_hand({"S1": "1 1 40 41 41", "S2": " ".join(map(str, range(2, 30)))}).view.servers
    assert term_spans(servers["S1"].log, is_opaque=False) == [(1, 2, 1), (3, 3, 40), (4, 5, 41)]
    assert term_spans(servers["S2"].log, is_opaque=False)[0] == (1, 28 - MAX_TERMS, 0)
