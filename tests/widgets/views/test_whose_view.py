"""Each label says whose view it gives, and agrees with its neighbours."""

import re
from random import Random

import pytest
from helpers.seeds import seeds
from msgspec.structs import replace

from raftcore import FIGURE_2, PRODUCTION, RECIPES, Cluster, by_hand
from raftcore.vocabulary.commands import Append, Get, ReadMode, Set
from raftcore.vocabulary.messages import ClientRequest
from widgets import Lab
from widgets.figures import history_figure
from widgets.play.frame_source import FrameObserver
from widgets.play.player_commands import handle_command
from widgets.view_data.shapes import Space
from widgets.views.checks.checks_panel import ChecksPanel
from widgets.views.drawer.drawer import checks_note
from widgets.views.log.log_picture import LogPictureLayout
from widgets.views.log.logs import lost_wordings
from widgets.views.narration.narration import NarrationLine
from widgets.views.ring.ring import ring_state, ring_step
from widgets.views.ring.words import message_word
from widgets.views.status.status_line import status_state
from widgets.views.subject import subject_of


class Frames(FrameObserver):
    def show(self, frame):
        self.latest = frame


def frame_of(lab: Lab):
    frames = Frames()
    lab._player.attach(frames)
    lab._player.flush()
    return frames.latest


def test_the_logs_do_not_call_both_sides_of_a_partition_cut_off():
    cluster = RECIPES["Partition in a joint change"].cluster()
    with Lab(cluster, playing=False, views=["logs"]) as lab:
        labels = re.findall(r">\s*(cut off|side \d)\s*<", lab.picture()._repr_svg_())
    assert labels[-5:] == ["side 1"] * 3 + ["side 2"] * 2


@pytest.mark.parametrize("seed", seeds(40, weekly=200))
def test_a_server_is_said_to_keep_lost_entries_only_if_a_restart_brings_them_back(seed: int):
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed, config=FIGURE_2)
    cluster.client().set("x", 1)
    cluster.run_for(200)
    down, *others = random.sample(cluster.server_ids, 3)
    if random.random() < 0.4:  # It has lost other writes before, and has got them back.
        cluster.set_disk(down, loses_writes=True)
        cluster.client().set("y", 1)
        cluster.run_for(200)
        cluster.crash(down)
        cluster.set_disk(down, loses_writes=False)
        cluster.restart(down)
        cluster.run_for(1_000)
    lying = [*others, *[down] * random.randrange(2)]
    for name in lying:
        cluster.set_disk(name, loses_writes=True)
    cluster.client().set("x", 2)
    cluster.run_for(200)
    if random.random() < 0.4:  # A snapshot stores everything again.
        cluster.set_disk(down, loses_writes=False)
        cluster.take_snapshot(down)
        cluster.run_for(20)
    cluster.crash(*others)
    cluster.crash(down, power_loss=random.random() < 0.7)
    cluster.restart(*others)
    cluster.run_until(lambda: bool(cluster.view.commit_record.lost))
    wordings = lost_wordings(cluster.view)

    cluster.restart(down)
    log = cluster.view.servers[down].log.uncompacted()
    has_write = any(entry.command == Set("x", "2") for entry in log)
    assert {down in wording for wording in wordings} == {has_write}


@pytest.mark.parametrize("size", [3, 5])
@pytest.mark.parametrize("span_ms", [0, 50, 2_000])
def test_the_banner_leads_with_a_write_that_wiped_disks_have_lost(size: int, span_ms: int):
    cluster = Cluster(size=size, seed=size, config=FIGURE_2)
    cluster.client().set("paid", "yes")
    cluster.crash(*cluster.server_ids)
    for name in cluster.server_ids:
        cluster.wipe(name)
    cluster.restart(*cluster.server_ids)
    cluster.run_for(span_ms)
    with Lab(cluster, playing=False) as lab:
        state = status_state(frame_of(lab))
        assert re.match(r"Gone from every log: SET paid yes[^.]*\. S\d .*wiped", state["notice"])
        assert state["is_violation"]
        handle_command(lab._player, {"type": "Dismiss"})
        state = status_state(frame_of(lab))
        assert (state["notice"] or state["text"]).startswith("Gone from every log: SET paid yes")


@pytest.mark.parametrize("seed", seeds(6, weekly=50))
def test_a_removed_server_is_excluded_by_the_leader_or_else_by_all_that_exclude_it(seed: int):
    cluster = Cluster(size=4, seed=seed, config=FIGURE_2)
    cluster.client().set("x", 1)
    removed = cluster.followers[0]
    cluster.isolate(removed)
    cluster.remove_server(removed)
    cluster.run_for(200)
    cluster.heal()
    had_leader = set()
    for _ in range(100):
        cluster.run_for(10)
        label = next(it for it in ring_state(cluster.view)["servers"] if it["id"] == removed)
        ranges = re.findall(r"S(\d)(?:–S(\d))?", label["excluded_by"])
        names = {f"S{n}" for low, high in ranges for n in range(int(low), int(high or low) + 1)}
        leader = cluster.view.latest_leader
        assert names == ({leader.id} if leader else set(cluster.server_ids) - {removed})
        had_leader.add(leader is not None)
    assert had_leader == {True, False}


@pytest.mark.parametrize("clock_rate", [0.1, 0.5, 1, 1.05])
def test_a_lease_is_counted_on_the_leaders_clock(clock_rate: float):
    cluster = Cluster(size=3, seed=1, config=PRODUCTION)
    cluster.client().set("x", 1)
    cluster.set_clock_rate(cluster.leader, clock_rate)
    cluster.run_for(20)
    cluster.submit("GET x LEASE")
    with Lab(cluster, playing=False) as lab:
        for _ in range(5):
            handle_command(lab._player, {"type": "NextNotable"})
            frame = frame_of(lab)
            if subject_of(frame).leases:
                break
        note = " ".join(ring_step(frame.view, subject_of(frame))["notes"][cluster.leader])
    assert 50 < int(re.search(r"(\d+) ms left", note)[1]) <= 136  # 150 ms, less 10 % of drift
    assert ("by its clock" in note) == (clock_rate != 1)


@pytest.mark.parametrize("name", RECIPES)
@pytest.mark.parametrize("hide_fates", [False, True])
def test_the_tab_checks_counts_the_ticks_of_its_panel(name: str, hide_fates: bool):
    cluster = RECIPES[name].cluster()
    cluster.start_workload(rate=30)
    cluster.run_for(600)
    with Lab(cluster, playing=False, hide_fates=hide_fates) as lab:
        frame = frame_of(lab)
    panel = ChecksPanel().view_state(frame)
    states = [row["state"] for row in (*panel["invariants"], panel["history"])]
    note = checks_note(frame)
    assert note.text == f"✓ {states.count('holds')}" or not note.text.startswith("✓")
    assert note.alarming == ("broken" in states)


@pytest.mark.parametrize("is_swapped", [False, True])
def test_a_violation_of_either_compared_run_alarms_the_tab_and_is_in_its_panel(is_swapped: bool):
    runs = [RECIPES[name].cluster() for name in ("Leader crash", "Disk that loses writes")]
    for run in runs:
        run.run_to(3_000)
    left, right = runs[::-1] if is_swapped else runs
    with Lab(left, playing=False) as lab:
        lab.compare(right)
        frame = frame_of(lab)
    note = checks_note(frame)
    assert note.alarming
    assert ("right" in note.text) == (not is_swapped)
    panel = ChecksPanel().view_state(frame)
    assert "Durable" in str(panel["broken"] if is_swapped else panel["compared"])


def test_the_panel_learns_of_a_violation_that_only_the_compared_run_has():
    runs = [RECIPES[name].cluster() for name in ("Leader crash", "Disk that loses writes")]
    for run in runs:
        run.run_to(3_000)
    with Lab(runs[0], playing=False) as lab:
        lab.compare(runs[1])
        frame = frame_of(lab)
    panel = ChecksPanel()
    assert panel.inputs(frame) != panel.inputs(replace(frame, compared=None))


def test_a_deletion_stays_in_the_sentence_while_a_staged_lab_plays_on():
    cluster = by_hand({"S1": "1 3", "S2": "1 2", "S3": "1"}, senders=["S1"], entries_per_message=1)
    cluster.time_out("S1")
    cluster.run_for(5)
    while cluster.view.servers["S2"].log.term_at(2) == 2:
        sent = [message.id for message in cluster.view.messages.values() if message.target == "S2"]
        cluster.release_message(max(sent))
        cluster.run_for(100)
    with Lab(cluster, playing=False) as lab:
        assert "S2 deletes entry 2" in NarrationLine().view_state(frame_of(lab))["text"]


@pytest.mark.parametrize(
    "command, word",
    [
        (Get("x", ReadMode.LEASE), "GET x"),
        (Set("x", "1234567"), "SET x …"),
        (Set("customer", "1"), "SET …"),
        (Append("x", "abc"), "APPEND x …"),
    ],
)
def test_a_request_keeps_a_short_key(command, word: str):
    assert message_word(ClientRequest(client_id="C1", sequence_num=1, command=command)) == word


@pytest.mark.parametrize("client_count", [1, 2])
@pytest.mark.parametrize("is_healed", [False, True])
def test_equal_retries_take_one_line_of_a_picture(client_count: int, is_healed: bool):
    cluster = Cluster(seed=8)
    clients = ["C1", "C2"][:client_count]
    for client in clients:
        cluster.client(client).set("x", 0)
    for follower in cluster.followers:
        cluster.set_link(follower, cluster.leader, up=False)
    for client in clients:
        cluster.submit(f"SET order {client}-with-a-long-value", client=client)
    cluster.run_for(5_000 / client_count)
    if is_healed:
        cluster.heal()
        cluster.run_for(500)
    layout = LogPictureLayout(cluster.view, Space(900, 11, 4))
    lines = [line for line in layout.listed_lines if line.is_retry]
    kinds = [(line.entry.client_id, line.holders) for line in lines]
    assert len(set(kinds)) == len(kinds)
    counts = [int(count) for line in lines for count in re.findall(r"^(\d+)×", line.note)]
    assert sum(counts) >= 8


@pytest.mark.parametrize("seed", seeds(5, weekly=50))
def test_the_history_names_each_crash_and_the_row_of_its_faults(seed: int):
    random = Random(seed)
    cluster = Cluster(seed=seed)
    cluster.client().set("x", 1)
    periods = []
    for name in random.sample(cluster.server_ids, 3):
        begin_ms = cluster.now_ms
        cluster.crash(name)
        cluster.partition(random.sample(cluster.server_ids, 2))
        cluster.run_for(random.uniform(20, 600))
        cluster.heal()
        cluster.restart(name)
        periods.append((name, begin_ms, cluster.now_ms - begin_ms))
        cluster.client().set("x", 2)
    figure = history_figure(cluster)
    [bars] = figure.select_traces({"name": "stops"})
    drawn = zip((text.split()[0] for text in bars.text), bars.base, bars.x, strict=True)
    assert list(drawn) == periods
    axis = figure.layout.yaxis
    name_at = dict(zip(axis.tickvals, axis.ticktext, strict=True))
    assert {name_at[y] for y in bars.y} == {"down"}
    assert "partition" in name_at.values()
    assert not [trace for trace in figure.data if "lines" in getattr(trace, "mode", "")]
