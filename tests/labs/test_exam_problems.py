"""What lab 17 says about its problems."""

import re
from html import unescape

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import code_cells, names_after

from raftcore import AppendEntries, Cluster
from raftcore.checks import Fate, can_win, entry_fate
from raftcore.course import can_arise
from raftcore.told_runs.layout import LINE_WIDTH
from raftcore.vocabulary.events import EntriesAppended, MessageSent

LAB = "17_exam_problems.ipynb"
ARISE, STORY, WINNERS, SAFE, REPAIR, *CHANGES, NEW_PROBLEM = code_cells(LAB)


def terms(cluster: Cluster, name: str) -> list[int]:
    return [entry.term for entry in cluster.servers[name].log]


def test_only_the_third_cluster_is_possible():
    names = names_after(ARISE)
    assert [can_arise(names[name]).possible for name in "abc"] == [False, False, True]


def test_the_logs_of_all_other_problems_can_arise():
    for code in (STORY, WINNERS, SAFE, REPAIR, NEW_PROBLEM):
        assert can_arise(names_after(code)["logs"]).possible


def test_each_cluster_that_is_shown_can_arise_in_the_term_that_it_shows():
    for code in (STORY, SAFE, REPAIR):
        names = names_after(code)
        term = max(server.term for server in names["cluster"].servers.values())
        if code is REPAIR:  # its cell has begun the next election
            term -= 1
        assert can_arise(names["logs"], term=term).possible


def test_a_notebook_shows_each_paragraph_of_a_solution_unbroken():
    names = names_after(ARISE)
    for name in "abc":
        answer = can_arise(names[name])
        paragraphs = re.findall(r"<div.*?>(.*?)</div>", unescape(answer._repr_html_()))
        assert " ".join(paragraphs).split() == answer.text.split()
        assert all(paragraph.endswith((".", ":", ";")) for paragraph in paragraphs)


def test_s3_gets_the_entry_of_term_2_in_term_4():
    trace = names_after(STORY)["cluster"].trace
    *_, last = (it for it in trace if isinstance(it, EntriesAppended) and it.server == "S3")
    assert (last.first_index, trace.view_at(last.at_ms).servers["S3"].current_term) == (2, 4)


def test_the_story_opens_after_s5_has_won_and_steps_to_the_late_copy():
    reader = Reader(LAB, "until `S3` appends it")
    assert reader.sentence == Mentions("S5 leads term 3")
    assert [name for name, log in reader.logs.items() if log == "1 2"] == ["S1"]
    assert reader.follow()[-1] == Mentions("S3 appends entry 2 … S1")
    assert (reader.leaders, reader.view.servers["S3"].current_term) == ({"S1": 4}, 4)


def test_no_lab_shows_the_fates_of_part_4_during_part_3():
    assert "lab" not in names_after(WINNERS)


def test_steps_show_s4_overwriting_entry_3_and_the_new_entry_ends_up_safe():
    reader = Reader(LAB, "prove it")
    assert " ".join(reader.follow()) == Mentions("S4 leads … S1 deletes entries 3–5 … S4")
    assert set(reader.logs.values()) == {"1 1 3"}
    reader.play_for(100)
    assert entry_fate(reader.view, "S1", 3) is Fate.SAFE


def test_steps_show_all_requests_of_the_repair():
    assert " ".join(Reader(LAB, "**Messages**").follow()) == Mentions(
        "S2 refuses … index 4 … prevLogIndex 3 … S2 refuses … index 3 … prevLogIndex 2 … "
        "S2 deletes entries 3–5 … S1"
    )


def test_s4_can_win_and_overwrites_an_entry_that_a_majority_has():
    assert can_win(names_after(WINNERS)["cluster"].view) == ("S1", "S2", "S4")
    cluster = names_after(SAFE)["cluster"]
    fates = [entry_fate(cluster.view, "S1", index) for index in (1, 2, 3)]
    assert fates == [Fate.SAFE, Fate.SAFE, Fate.OPEN]
    cluster.time_out("S4")
    cluster.run_for(500)
    assert all(terms(cluster, name) == [1, 1, 3] for name in cluster.servers)


def test_the_follower_is_repaired_and_nothing_is_committed():
    cluster = names_after(REPAIR)["cluster"]
    cluster.run_for(500)
    sends = (it for it in cluster.trace if isinstance(it, MessageSent) and it.target == "S2")
    requests = [it.message for it in sends if isinstance(it.message, AppendEntries)]
    preceding = [(it.prev_log_index, it.prev_log_term) for it in requests]
    assert preceding[:3] == [(4, 4), (3, 4), (2, 1)]
    assert (terms(cluster, "S2"), cluster.view.highest_commit) == ([1, 1, 4, 4], 0)


@pytest.mark.slow
def test_each_verdict_belongs_to_one_change():
    names = names_after("\n".join(CHANGES))
    assert [names[name].verdict for name in "abc"] == ["unsafe", "stuck", "no harm found"]
    lines = [line for name in "abc" for line in str(names[name]).splitlines()]
    assert max(map(len, lines)) <= LINE_WIDTH
