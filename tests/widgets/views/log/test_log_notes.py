"""What the logs list and note is what matters, and is true of the run."""

import pytest
from msgspec.structs import replace

from raftcore import Cluster, by_hand
from raftcore.checks import fate_text
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from widgets import LivePlot
from widgets.view_data.shapes import Space
from widgets.views.log.log_grid import log_state
from widgets.views.log.log_lines import log_lines, with_retries
from widgets.views.log.log_picture import LogPictureLayout


def drawn_text(plot: LivePlot) -> str:
    text = " ".join(str(trace.text) for trace in plot.figure.data)
    plot.close()
    return text


def test_a_live_plot_shows_the_write_of_each_of_three_leaders():
    cluster = Cluster(size=5, seed=3)
    gates = {"C1": "B22", "C2": "C07", "C3": "D15"}
    for client in gates:
        cluster.client(client).set(f"gate/{client}/departures", "A1")
    cluster.run_for(100)
    first = cluster.leader
    cluster.partition({first, "C1"})
    second = cluster.run_until_elected()
    cluster.partition({first, "C1"}, {second, "C2"})
    leaders = [first, second, cluster.run_until_elected()]
    cluster.partition(*zip(leaders, gates, strict=True))
    for leader, (client, gate) in zip(leaders, gates.items(), strict=True):
        cluster.submit(f"SET gate/LH441 {gate}", client=client, through=leader)
    cluster.run_for(100)

    text = drawn_text(LivePlot(cluster))
    assert all(gate in text for gate in gates.values())
    listed = LogPictureLayout(cluster.view, Space(420, 11, 3)).listed_lines
    assert [line.entry.command.value for line in listed] == list(gates.values())


def test_the_entry_that_opens_a_session_has_the_name_that_the_tables_give_it():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("x", 1)
    name = cluster.recording.entries.command[1]
    plot = LivePlot(cluster, "logs")
    assert name in set(plot.data.command)
    text = drawn_text(plot)
    assert all(word in text for word in name.split())
    entry = log_state(cluster.view)["entries"][1]
    assert "".join(entry["cell"]) == "".join(entry["line"]) == name
    assert name in entry["text"]


@pytest.mark.parametrize("is_synced", [False, True])
def test_only_an_entry_that_survives_the_crash_is_said_to_be_overwritten(is_synced):
    cluster = Cluster(size=5, seed=1)
    cluster.client().set("city", "Oslo")
    old = cluster.servers[cluster.leader]
    index = old.log[-1].index + 1
    cluster.partition({old.id, "C1"})
    cluster.submit("SET city Rome")
    cluster.run_until(lambda: old.log[-1].index == index)
    if is_synced:
        cluster.run_for(50)
    cluster.crash(old)
    cluster.run_for(1_000)

    state = log_state(cluster.view)
    row = next(row for row in state["servers"] if row["id"] == old.id)
    texts = [
        fate_text(cluster.view, old.id, index),
        log_lines(cluster.view, [index])[-1].note,
        state["fate_wordings"][0],
        row["loss_note"],
    ]
    assert all(text and ("overwritten" in text) == is_synced for text in texts)


def test_the_note_on_an_open_entry_of_a_majority_names_who_could_overwrite_it():
    figure_8c = by_hand({"S1": "1 2", "S2": "1 2", "S3": "1 2", "S4": "1", "S5": "1 3"})
    _, of_majority = log_lines(figure_8c.view, [2])
    assert "S5" in of_majority.note


@pytest.mark.parametrize("fault", ["crash", "pause", "isolate"])
def test_only_a_server_that_can_win_now_is_named_as_a_winner(fault):
    cluster = by_hand({"S1": "1 2", "S2": "1", "S3": "1", "S4": "1", "S5": "1"})
    getattr(cluster, fault)("S2")
    assert "S3 wins" in log_lines(cluster.view, [2])[0].note
    assert "S3" in fate_text(cluster.view, "S1", 2)
    getattr(cluster, fault)("S3")
    assert "wins" not in log_lines(cluster.view, [2])[0].note


def test_a_rival_that_has_already_won_is_called_the_leader():
    cluster = by_hand({"S1": "1 2", "S2": "1", "S3": "1"})
    cluster.time_out("S3")
    cluster.run_until(lambda: cluster.view.leaders)
    note = log_lines(cluster.view, [2])[-1].note
    for text in (note, fate_text(cluster.view, "S1", 2)):
        assert "S3" in text
        assert "leader" in text


def test_every_cell_has_its_term():
    view = by_hand({"S1": "71 " * 5 + "72 " * 12}).view
    view.servers["S1"] = replace(view.servers["S1"], commit_index=17)
    words = [text.words for text in LogPictureLayout(view, Space(700, 11, 4)).picture.texts]
    assert (words.count("71"), words.count("72")) == (5, 12)


def picture_texts(cluster: Cluster, lines: int = 4) -> list[str]:
    picture = LogPictureLayout(cluster.view, Space(460, 11, lines)).picture
    return [text.words + text.strong for text in picture.texts]


def test_the_list_prefers_a_write_to_no_ops_and_says_which_it_skips():
    cluster = Cluster(size=3, seed=1)
    for number in range(12):
        cluster.client().set("seats", number)
    for _ in range(6):
        cluster.time_out(cluster.followers[0])
        cluster.run_for(200)
    texts = picture_texts(cluster)
    assert texts[texts.index("SET seats 11") + 1] == "20"
    assert any(text.startswith("#15–19 are no-ops.") for text in texts)


def test_a_write_that_will_be_overwritten_is_listed_only_with_its_retry():
    cluster = Cluster(size=5, seed=1)
    for number in range(12):
        cluster.client().set("seats", number)
    old = cluster.leader
    cluster.partition({old})
    cluster.submit("SET city Rome", through=old).result()
    counts = set()
    for number in range(8):
        cluster.client().set("seats", number)
        for lines in range(2, 7):
            texts = picture_texts(cluster, lines)
            if f"{old}: will be overwritten" in " ".join(texts):
                counts.add(texts.count("SET city Rome"))
    assert counts == {2}


def test_the_first_loss_is_named_unless_a_snapshot_hides_it():
    cluster = Cluster(logs={"S1": "1 1 " + "2 " * 40, "S2": "1 1 3", "S3": "1 1 3"})
    cluster.isolate("S1")
    cluster.client().set("x", 1)
    cluster.run_for(200)
    assert log_state(cluster.view)["servers"][0]["first_loss"] == 3
    compacted = cluster.fork()
    for name in ("S2", "S3"):
        compacted.take_snapshot(name)
    for number in range(25):
        cluster.client().set("x", number)
        compacted.client().set("x", number)
    assert "from 3" in "".join(picture_texts(cluster))
    assert log_state(compacted.view)["servers"][0]["first_loss"] is None


@pytest.mark.parametrize("earlier_writes", [1, 12])
def test_a_retry_is_marked_but_a_second_request_with_the_same_command_is_not(earlier_writes):
    cluster = Cluster(size=5, seed=1)
    for _ in range(earlier_writes):
        cluster.client().set("city", "Rome")
    old = cluster.leader
    cluster.partition({old})
    cluster.run_for(1_000)
    assert "retry" not in " ".join(picture_texts(cluster))
    cluster.submit("SET city Rome", through=old).result()

    lines = with_retries(log_lines(cluster.view, range(1, 20)))
    assert [line for line in lines if line.is_retry] == lines[-1:]
    assert "retry" in " ".join(picture_texts(cluster))


def test_a_leader_is_said_not_to_have_heard_only_while_replies_are_missing():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("x", 1)
    cluster.submit("SET x 2")
    cluster.run_until(lambda: sum(it.last_index == 4 for it in cluster.servers.values()) > 1)
    view = cluster.view
    [line] = log_lines(view, [4])
    assert "heard" in line.note
    assert not any(note.endswith("of 3") for note in line.short_notes)

    leader = view.latest_leader
    confirmed = dict.fromkeys(leader.progress, 4)
    servers = {**view.servers, leader.id: replace(leader, confirmed=confirmed)}
    assert "heard" not in log_lines(replace(view, servers=servers), [4])[0].note


def test_each_of_two_leaders_counts_its_own_entry_among_its_own_voters():
    view = by_hand({f"S{number}": "1" for number in range(1, 6)}).view
    servers = dict(view.servers)
    for name, voters in {"S1": ("S1", "S2", "S3"), "S2": ("S2", "S3", "S4", "S5")}.items():
        log = servers[name].log.append((Entry(1, Set("x", name)),))
        servers[name] = replace(
            servers[name], role=Role.LEADER, log=log, configuration=Configuration(voters=voters)
        )
    view = replace(view, servers=servers, entry_history=None)

    first, second = log_lines(view, [2])
    assert "1 of 3" in first.note
    assert "1 of 4" in second.note
    assert log_state(view)["band"]["counted_voters"] == ["S1"]
