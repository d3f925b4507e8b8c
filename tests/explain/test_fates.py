"""The fates of entries and who can win, in the situations that learners ask about."""

import pickle
from pathlib import Path

import pytest
from helpers.figure_8 import play_figure_8_to_c, play_from_c_to_d
from helpers.mentions import Mentions
from msgspec.structs import replace

from raftcore import Cluster, Recording, Rules
from raftcore.checks import (
    Fate,
    can_win,
    committed_as,
    entry_fate,
    fate_text,
    why_no_leader,
    why_not_committed,
)
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.election import start_leading
from raftcore.consensus.state import NodeState
from raftcore.errors import ConfigError, ServerNotFound
from raftcore.staging import NO_TIMEOUTS, by_hand, led_by_s1
from raftcore.vocabulary.initial_logs import FIGURE_7, FIGURE_8_C

# ---- Figure 8


def test_figure_8_c_is_open_although_a_majority_has_the_entry() -> None:
    view = play_figure_8_to_c().view
    assert [entry_fate(view, name, 2) for name in ("S1", "S2", "S3", "S5")] == [Fate.OPEN] * 4
    expected = "S3's entry 2 … not safe … S5 … overwrite"
    assert fate_text(view, "S3", 2) == Mentions(expected)
    assert why_not_committed(view, 2, "S3") == Mentions(f"{expected} … §5.4.2")


def test_figure_8_d_overwrites_the_entry() -> None:
    cluster = play_figure_8_to_c()
    play_from_c_to_d(cluster)
    assert entry_fate(cluster.view, "S1", 2) is Fate.WILL_BE_OVERWRITTEN
    assert entry_fate(cluster.view, "S5", 2) is Fate.COMMITTED


def test_figure_8_e_is_safe_before_any_server_knows_it() -> None:
    cluster = play_figure_8_to_c()
    run_until_view(cluster, lambda view: entry_fate(view, "S1", 2) is Fate.SAFE)
    view = cluster.view
    assert sum(server.synced_index >= 3 for server in view.servers.values()) == 3
    assert not any(server.commit_index for server in view.servers.values())
    assert entry_fate(view, "S5", 2) is Fate.WILL_BE_OVERWRITTEN


# ---- logs that were given


def test_every_entry_of_figure_7_has_a_fate() -> None:
    cluster = Cluster(size=7, logs=FIGURE_7)
    cluster.crash("S1")
    view = cluster.view
    letters = {Fate.SAFE: "s", Fate.OPEN: "o", Fate.WILL_BE_OVERWRITTEN: "x", None: "?"}
    fates = [
        "".join(letters[entry_fate(view, name, at + 1)] for at in range(server.log.last_index))
        for name, server in view.servers.items()
    ]
    assert fates == [
        "ssssssssso",
        "sssssssss",
        "ssss",
        "sssssssssoo",
        "sssssssssooo",
        "sssssxx",
        "sssxxxxxxxx",
    ]
    assert why_not_committed(view, 4, "S7") == Mentions("later term … will be overwritten")
    assert why_not_committed(view, 1, "S7") == Mentions("Entry 1 … is safe")


def test_a_given_entry_on_a_majority_can_be_open() -> None:
    view = Cluster(5, 1, NO_TIMEOUTS, logs=FIGURE_8_C).view
    assert entry_fate(view, "S1", 1) is Fate.SAFE
    assert entry_fate(view, "S1", 2) is Fate.OPEN


def test_a_given_entry_can_be_lost_although_all_who_can_win_now_have_it() -> None:
    cluster = by_hand({"S1": "1 1 4", "S2": "1 3", "S3": "2"}, entries_per_message=1)
    assert [entry_fate(cluster.view, name, 1) for name in ("S1", "S3")] == [None, None]
    cluster.isolate("S3")
    cluster.time_out("S1")
    run_until_view(cluster, lambda view: view.servers["S2"].log.end == (1, 2))
    cluster.crash("S1")
    cluster.heal()
    for _ in range(2):
        cluster.time_out("S3")
        cluster.run_for(300)
    assert entry_fate(cluster.view, "S3", 1) is Fate.COMMITTED


# ---- an entry and its command


@pytest.mark.parametrize("is_s3_up", [True, False])
def test_an_entry_of_an_earlier_term_is_safe_once_all_have_confirmed_it(is_s3_up: bool) -> None:
    cluster = by_hand({"S1": "1 2", "S2": "1", "S3": "1 3"}, no_op=False)
    if not is_s3_up:
        cluster.crash("S3")
    cluster.time_out("S1")
    cluster.run_for(500)
    assert (cluster.leader, cluster.view.highest_commit) == ("S1", 0)
    assert entry_fate(cluster.view, "S1", 2) is (Fate.SAFE if is_s3_up else Fate.OPEN)


def test_many_holders_of_an_overwritten_entry_are_counted() -> None:
    logs = {f"S{number}": "1 2" if number <= 4 else "1 3" for number in range(1, 10)}
    cluster = Cluster(size=9, seed=2, logs=logs)
    cluster.partition({"S1", "S2", "S3", "S4"})
    cluster.run_until_elected()
    cluster.run_for(100)
    assert fate_text(cluster.view, "S1", 2) == Mentions("Entry 2 … overwritten … 4 servers")


def test_an_overwritten_entry_says_where_its_command_is_committed() -> None:
    cluster = Cluster(seed=2)
    cluster.client("C1").set("color", "red")
    cluster.run_for(100)
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    cluster.run_for(500)
    request = cluster.submit("SET city Berlin", through="S2")
    cluster.run_for(1_500)
    cluster.client("C1").set("color", "blue")
    assert request.outcome == "ok"
    index = request.index
    assert entry_fate(cluster.view, "S2", 4) is Fate.WILL_BE_OVERWRITTEN
    assert committed_as(cluster.view, "S2", 4) == index
    assert fate_text(cluster.view, "S2", 4) == Mentions(
        f"Entry 4 … overwritten … S1 and S2 … C1 … retry … committed … {index}"
    )


def test_a_repeated_command_is_skipped() -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.client("C1").set("x", "a")
    leader = cluster.leader
    assert leader
    first = cluster.view.servers[leader].log.last_index + 1
    cluster.set_link(leader, "C1", up=False)
    cluster.submit("APPEND x b", client="C1")
    cluster.run_for(100)
    cluster.heal()
    cluster.run_for(1_000)
    cluster.client("C1").set("y", "c")
    view = cluster.view
    assert entry_fate(view, leader, first) is Fate.COMMITTED
    assert committed_as(view, leader, first) is None
    assert entry_fate(view, leader, first + 1) is Fate.SKIPPED
    assert committed_as(view, leader, first + 1) == first
    assert why_not_committed(view, first + 1) == Mentions(f"skipped … C1 … entry {first}")


# ---- who can win


def leader_crashed_after_commit() -> Cluster:
    """S1 has committed entry 2 with S2 and S3, which don't know that."""
    cluster = led_by_s1()
    cluster.partition({"S1", "S2", "S3"}, {"S4", "S5"})
    cluster.submit("SET city Rome", through="S1")
    run_until_view(cluster, lambda view: view.servers["S1"].commit_index == 2)
    cluster.crash("S1")
    cluster.run_for(30)
    cluster.heal()
    return cluster


def test_why_says_that_a_committed_entry_survives_its_leader() -> None:
    view = leader_crashed_after_commit().view
    assert entry_fate(view, "S2", 2) is Fate.COMMITTED
    assert why_not_committed(view, 2, "S2") == Mentions(
        "Entry 2 is committed … no running server knows … §5.4.1"
    )


def test_why_gives_the_reason_for_each_server() -> None:
    cluster = leader_crashed_after_commit()
    assert can_win(cluster.view) == ("S2", "S3")
    assert why_no_leader(cluster.view) == Mentions(
        "S2 and S3 can win … S4 and S5 can't … S2 and S3 … more up-to-date … §5.4.1"
    )
    cluster.isolate("S2")
    assert can_win(cluster.view) == ("S3",)
    assert why_no_leader(cluster.view) == Mentions("S3 can win … S2 can't reach a majority")
    cluster.crash("S3")
    assert can_win(cluster.view) == ()


def test_no_winner_is_named_while_entries_in_flight_may_change_the_answer() -> None:
    cluster = led_by_s1(3)
    assert can_win(cluster.view) is None
    cluster.set_link("S1", "S3", up=False)
    cluster.submit("SET x 1", through="S1")
    run_until_view(cluster, lambda view: view.servers["S1"].synced_index == 2)
    cluster.crash("S1")
    assert can_win(cluster.view) is None
    cluster.run_for(30)
    assert can_win(cluster.view) == ("S2",)


def test_a_view_without_its_history_gives_nothing_away() -> None:
    view = replace(leader_crashed_after_commit().view, entry_history=None)
    assert "can win" not in why_not_committed(view, 2, "S2") + why_no_leader(view)


# ---- no claim


def custom_start_leading(me: NodeState) -> None:
    start_leading(me)


CUSTOM = Rules(start_leading=custom_start_leading)


def assert_no_claim(cluster: Cluster) -> None:
    assert entry_fate(cluster.view, "S2", 1) is None
    assert fate_text(cluster.view, "S2", 1) == ""
    assert can_win(cluster.view) is None


def test_a_disk_that_has_lied_ends_all_claims() -> None:
    cluster = leader_crashed_after_commit()
    cluster.set_disk("S2", loses_writes=True)
    cluster.set_disk("S2", loses_writes=False)
    assert_no_claim(cluster)


def test_a_damaged_disk_ends_all_claims() -> None:
    cluster = leader_crashed_after_commit()
    cluster.flip_bit("S2")
    assert_no_claim(cluster)


def test_swapped_rules_end_all_claims() -> None:
    cluster = leader_crashed_after_commit()
    cluster.swap_rules(CUSTOM)
    assert_no_claim(cluster)


@pytest.mark.parametrize("rules,fate", [(None, Fate.COMMITTED), (CUSTOM, None)])
def test_recordings_and_forks_claim_what_their_cluster_does(
    rules: Rules | None, fate: Fate | None, tmp_path: Path
) -> None:
    cluster = Cluster(3, 1, rules=rules)
    cluster.run_for(600)
    cluster.recording.save(tmp_path / "run.parquet")
    traces = [
        cluster.trace,
        cluster.fork().trace,
        Recording.load(tmp_path / "run.parquet").trace,
        pickle.loads(pickle.dumps(cluster.trace)),
    ]
    assert [entry_fate(trace.view(), "S1", 1) for trace in traces] == [fate] * 4


def test_an_unknown_entry_or_server_is_refused() -> None:
    view = led_by_s1(3).view
    with pytest.raises(ConfigError, match=r"no entry 2.*S1 ends at 1"):
        entry_fate(view, "S1", 2)
    with pytest.raises(ServerNotFound, match="S9"):
        entry_fate(view, "S9", 1)


def test_a_crashed_server_is_not_said_to_keep_an_entry_that_it_had_not_synced() -> None:
    cluster = led_by_s1(3)
    cluster.client().set("x", 1)
    cluster.set_disk("S1", sync_ms=200)
    cluster.cut("S1", "S2")
    cluster.cut("S1", "S3")
    index = cluster.servers["S1"].last_index + 1
    cluster.submit("SET x 2")
    run_until_view(cluster, lambda view: view.servers["S1"].log.last_index == index)
    cluster.crash("S1")
    assert fate_text(cluster.view, "S1", index) == Mentions("not safe … not synced")
    for _ in range(4):  # A restart would not bring the entry back.
        assert "restart" not in why_not_committed(cluster.view, index, "S1")
        cluster.time_out("S2")
        cluster.run_for(30)


def test_why_says_who_can_win_while_a_cut_off_leader_is_still_followed() -> None:
    cluster = Cluster(seed=2)
    cluster.client().set("x", 1)
    cluster.run_for(100)
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    cluster.run_for(60)
    assert cluster.leader == "S2"
    assert why_no_leader(cluster.view) == Mentions("S3 … S4 … S5 … can win … S1 … §5.4.1")
