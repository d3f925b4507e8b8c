"""What lab 11 says about its runs."""

import ast
import re
from collections import Counter
from statistics import median
from typing import Any

import pytest
from helpers.notebooks import code_cells, names_after_analysis
from helpers.paths import ROOT

from raftcore import Role
from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Crash, Partition
from raftcore.vocabulary.values import decode_value

LAB = "11_recorded_runs.ipynb"


@pytest.fixture(scope="module")
def names(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(tmp_path_factory.mktemp("lab"))
        return names_after_analysis(LAB)


def events(run, *kinds):
    return [event for event in run.trace if isinstance(event, kinds)]


def created_and_committed(run):
    """Each entry with its time of creation, and the first commit of each index with its entry."""
    created, committed, logs = {}, {}, {}
    for event in events(run, ev.EntriesAppended, ev.Committed):
        if isinstance(event, ev.EntriesAppended):
            for index, entry in enumerate(event.entries, event.first_index):
                created.setdefault((index, entry), event.at_ms)
                logs[event.server, index] = entry
        else:
            for index in range(len(committed) + 1, event.index + 1):
                committed[index] = logs[event.server, index], event.at_ms
    return created, committed


def latencies_ms(run):
    created, committed = created_and_committed(run)
    return [at_ms - created[index, entry] for index, (entry, at_ms) in committed.items()]


def failovers_ms(run):
    won = [it.at_ms for it in events(run, ev.RoleChanged) if it.role is Role.LEADER]
    hit = [it.at_ms for it in events(run, ev.Acted) if isinstance(it.action, Crash | Partition)]
    return [next((at for at in won if at > began), run.now_ms) - began for began in hit]


def test_the_document_opens_with_the_same_ten_answers():
    page = (ROOT / "docs" / "use" / "data.md").read_text(encoding="utf-8")
    setup, *answers = re.findall(r"```python\n(.*?)\n```", page, re.DOTALL)[:11]
    cells = {ast.dump(ast.parse(cell)) for cell in code_cells(LAB)}
    assert {ast.dump(ast.parse(code)) for code in (setup, *answers)} <= cells
    assert all(len(answer.splitlines()) <= 3 for answer in answers)


def test_commit_latencies_of_three_and_five_servers(names):
    assert list(names["commit_ms"]) == latencies_ms(names["run"])
    sizes = names["pd"].concat(names["tables"])
    medians = sizes.groupby("size")["commit_latency_ms"].median()
    assert medians[3] == median(latencies_ms(names["record"](3)))
    assert medians[5] == median(names["commit_ms"]) == pytest.approx(medians[3], rel=0.1)


def test_the_box_plot_has_a_tick_near_the_median(names):
    """Without its own ticks, a logarithmic axis labels 30 as "3"."""
    assert round(median(names["commit_ms"]), -1) in names["boxes"].layout.yaxis.tickvals


def test_a_commit_waits_for_two_messages(names):
    assert sum(names["PRODUCTION"].delay_ms) / 2 == 15
    assert 2 * 15 < median(names["commit_ms"]) < 2.5 * 15


def test_a_server_catches_up_much_faster_than_it_fell_behind(names):
    lag = names["grid"].set_index(["server", "at_ms"])["lag"]
    for fault in names["faults"].query("not open").itertuples():
        assert lag[fault.servers, fault.to_ms - 50] > 20
        assert lag[fault.servers, fault.to_ms + 300] < 5


def test_each_fault_hits_the_leader_and_lasts_as_long_as_the_lab_says(names):
    faults = names["faults"]
    assert faults["hit_leader"].all()
    assert set(faults["from_ms"].diff().dropna()) == {3_000}
    assert set(faults.query("not open")["duration_ms"]) == {1_500}


def test_most_failovers_take_200_to_300_ms(names):
    assert names["PRODUCTION"].election_timeout_ms == (150, 300)
    assert names["crashes"]["outage_ms"].between(200, 300).mean() > 0.8


def test_lag(names):
    for at_ms, rows in names["grid"].groupby("at_ms"):
        view = names["run"].trace.view_at(at_ms)
        if view.leaders:
            end = max(view.leaders, key=lambda it: it.current_term).log.last_index
            assert list(rows["lag"]) == [
                max(end - it.log.last_index, 0) for it in view.servers.values()
            ]
        else:
            assert rows["lag"].isna().all()


def test_outages_and_failovers(names):
    assert list(names["faults"]["outage_ms"]) == failovers_ms(names["run"])
    assert names["faults"]["outage_ms"].max() < 750
    assert [[ms] for ms in names["crashes"]["outage_ms"]] == list(map(failovers_ms, names["runs"]))


def test_the_stores_differ_during_a_partition(names):
    stores = names["stores"]
    view = names["run"].trace.view_at(stores["at_ms"][0])
    assert view.cut_ms
    for name, server in view.servers.items():
        expected = {key: decode_value(text) for key, text in server.encoded_store.items()}
        assert dict(stores[stores["server"] == name][["key", "value"]].values) == expected
    assert stores.groupby("key")["value"].nunique().min() > 1


def test_s4_keeps_its_old_values_and_the_leader_is_ahead_of_its_followers(names):
    before, view = (names["run"].trace.view_at(at_ms) for at_ms in (7_600, 8_800))
    assert view.servers["S4"].encoded_store == before.servers["S4"].encoded_store
    assert view.leader == "S2"
    stores = {name: server.encoded_store for name, server in view.servers.items()}
    assert [name for name in stores if stores[name] == stores["S5"]] == ["S1", "S3", "S5"]


def test_overwritten_entries(names):
    created, committed = created_and_committed(names["run"])
    expected = [
        [index, entry.term, format_command(rival.command) if rival.command else "no-op"]
        for index, entry in created
        if index in committed and (rival := committed[index][0]) != entry
    ]
    assert (
        names["overwritten"][["index", "term", "overwritten_by"]].values.tolist() == expected != []
    )


def test_the_commands_of_overwritten_entries_are_committed_again_or_still_pending(names):
    entries = names["run"].entries
    committed = entries[entries["committed_at_ms"].notna()]
    assert names["overwritten"]["committed_at_ms"].isna().all()
    uncommitted = set(names["overwritten"]["command"]) - set(committed["command"])
    operations = names["run"].operations
    assert (
        list(operations.loc[operations["command"].isin(uncommitted), "outcome"]) == ["pending"] * 2
    )
    shown = names["rows"].merge(operations[["command", "took_effect"]])
    assert list(shown["took_effect"]) == [True] * (len(names["rows"]) - 2) + [False] * 2


def test_leaders_overlap_but_their_shares_add_up_to_less_than_1(names):
    assert names["run"].leaderships["stale_ms"].max() > 0
    assert round(names["shares"].query("role == 'leader'")["share"].sum(), 2) == 0.96


def test_shares_of_time(names):
    views = [names["run"].trace.view_at(at_ms) for at_ms in range(25, 20_000, 50)]
    for name, role, share in names["shares"].values:
        servers = [view.servers[name] for view in views]
        roles = [it.role.value if it.alive else "down" for it in servers]
        assert share == pytest.approx(roles.count(role) / len(roles), abs=0.01)


def test_messages(names):
    run, sent = names["run"], names["sent"]
    assert dict(sent.groupby(["second", "kind"]).size()) == Counter(
        (it.at_ms // 1_000, type(it.message).__name__) for it in events(run, ev.MessageSent)
    )
    reasons = Counter(it.reason.value for it in events(run, ev.MessageDropped))
    assert dict(sent.groupby("reason").size()) == reasons
    assert list(sent["kind"].value_counts().index[:2]) == ["AppendEntries", "AppendEntriesReply"]


def test_commands_that_timed_out_but_took_effect(names):
    written = {it.new_value for it in events(names["run"], ev.Applied)}
    unknown = [it.command for it in events(names["run"], ev.Completed) if it.ok is None]
    texts = {it.value for it in unknown if hasattr(it, "value")} & written
    expected = set(map(decode_value, texts))
    assert set(names["late"]["value"]) == expected != set()
    assert list(names["late"]["duration_ms"].round(3).unique()) == [400]


def test_the_slowest_server_decides_if_the_leader_waits_for_all(names):
    assert names["slow"].leader == "S2"
    assert names["slow"].violations == ()
    usual = names["Cluster"](seed=2, config=names["PRODUCTION"])
    usual.set_link("S5", "S2", delay_ms=(100, 200))
    for _ in range(30):
        usual.client("C1").set("x", 1)
    assert round(names["median_ms"] / usual.recording.operations.latency_ms.median()) == 3


def test_the_repeated_run_is_the_same(names):
    assert names["diff"](names["again"], names["loaded"]) is None


def test_followers_commit_later(names):
    log = names["run"].log.merge(names["run"].elections[["term", "winner"]], on="term")
    delay_ms = (
        (log["committed_at_ms"] - log["proposed_at_ms"])
        .groupby(log["server"] == log["winner"])
        .median()
    )
    assert (round(delay_ms[True]), round(delay_ms[False])) == (32, 60)


def test_the_first_election_and_each_fault_cause_an_outage(names):
    run = names["run"]
    assert len(run.outages) == 1 + len(run.faults) == 8
    assert round(1 - run.outages["duration_ms"].sum() / run.now_ms, 3) == 0.906


def test_the_four_slow_entries_are_committed_after_their_leader_is_lost(names):
    run = names["run"]
    slow = run.entries.query("commit_latency_ms > 100")
    assert len(slow) == 4
    for entry in slow.itertuples():
        assert run.outages["to_ms"].between(entry.proposed_at_ms, entry.committed_at_ms).any()
