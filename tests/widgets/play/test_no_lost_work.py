"""No click loses work: a write leaves only a run that the user deletes or takes it back from."""

import math
from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.seeds import seeds
from helpers.waiting import wait_until

from raftcore import Cluster, ConfigError, ControlError, Scenario
from raftcore.actions import Crash
from widgets import Lab
from widgets.play.branch import Branch
from widgets.play.frame import BranchInfo
from widgets.play.player_commands import handle_command
from widgets.views.forks.fork_tree import tree_order

CLICK_COUNT = 40
ELECTED_MS = 600
"""By then, even a run that Undo took back to its beginning has a leader."""

ANSWER_MS = 150
"""Enough for a cluster with a leader to open a session and answer a write."""


def led_cluster() -> Cluster:
    cluster = Cluster(size=3, seed=3)
    cluster.client().set("city", "Oslo")
    cluster.run_for(ANSWER_MS)
    return cluster


def click(lab: Lab, kind: str, *, compared: bool = False, **fields: object) -> None:
    player = lab._player
    handle_command(player, {"type": kind, **fields}, compared=compared)
    wait_until(lambda: player._forks.builder is None)
    player.flush()  # This waits for the lock, under which a complete fork is added.


def keys_of(cluster: Cluster) -> set[str]:
    return {key for server in cluster.servers.values() if server.alive for key in server.kv_store}


def keys_by_run(lab: Lab) -> dict[int, set[str]]:
    return {branch.number: keys_of(branch.cluster) for branch in lab._player.playhead.branches}


def shown_runs(lab: Lab) -> list[Branch]:
    return [moment.branch for moment in lab._player.playhead.moments]


def write(lab: Lab, key: str, *, compared: bool = False) -> None:
    """Submit a write in one of the rings, and let both runs continue until it is answered."""
    start_ms = max(ELECTED_MS, *(branch.cluster.now_ms for branch in shown_runs(lab)))
    for branch in shown_runs(lab):
        branch.cluster.run_to(start_ms)
    click(lab, "GoToEnd")
    click(lab, "SubmitText", compared=compared, client="C1", text=f"SET {key} 1")
    for branch in shown_runs(lab):
        branch.cluster.run_for(ANSWER_MS)
    assert key in keys_of(shown_runs(lab)[compared].cluster)


def written_keys(branch: Branch, until_ms: float = math.inf) -> set[str]:
    """The keys of a run's writes, including those that are still on their way."""
    requests = branch.adapter.requested_actions
    return {
        request.action.command.key
        for request in requests
        if request.requested_ms <= until_ms and not request.is_void
    }


def check_undo(lab: Lab, order: list[str]) -> None:
    """Undo must take back the newest write on display. `order` has all keys, oldest first."""
    click(lab, "GoToEnd")
    runs = shown_runs(lab)
    keys = [written_keys(branch) for branch in runs]
    # A write that the left run has, or once had, is not a click in the right one.
    left_keys = {request.action.command.key for request in runs[0].adapter.requested_actions}
    right_keys = written_keys(runs[-1], lab._player.playhead.shown_ms) - left_keys
    # Code wrote "city", and Undo takes back only clicks in the right run.
    candidates = keys[0] | (right_keys - {"city"})
    click(lab, "Undo")
    if not candidates:
        assert lab.notice == Mentions("nothing has been done")
        return

    last_key = max(candidates, key=order.index)
    side = 0 if last_key in keys[0] else 1
    new_runs = shown_runs(lab)
    # The new run repeats the later writes once it gets there.
    new_runs[side].cluster.run_to(runs[side].cluster.now_ms)
    assert keys[side] - written_keys(new_runs[side]) == {last_key}
    assert [new is not old for new, old in zip(new_runs, runs, strict=True)].count(True) == 1


@pytest.mark.sample(every=2)
@pytest.mark.parametrize("seed", seeds(12, weekly=200))
def test_random_clicks_lose_only_what_the_user_deletes_or_takes_back(seed: int):
    random = Random(seed)
    order = ["city"]
    kinds = ["write", "Undo", "ForkRun", "SelectRun", "StopComparing", "DeleteRun"]
    with Lab(led_cluster(), playing=False) as lab:
        for step, kind in enumerate(random.choices(kinds, [7, 5, 2, 2, 1, 2], k=CLICK_COUNT)):
            before = keys_by_run(lab)
            number = random.choice(list(before))
            # If the browser sent a double click twice, that must not lose more either.
            for repeat in range(random.choice([1, 1, 2])):
                if kind == "write":
                    order.append(f"key{step}_{repeat}")
                    write(lab, order[-1], compared=random.randrange(len(shown_runs(lab))) == 1)
                elif kind == "Undo":
                    check_undo(lab, order)
                else:
                    click(lab, kind, run=number)

            after = keys_by_run(lab)
            if kind == "DeleteRun" and number != 1:
                del before[number]
                assert after == before
            for run, keys in before.items():
                # A series of Undos may drop the runs in between, if another run has their writes.
                heirs = [after[run]] if run in after else after.values()
                assert any(keys <= heir for heir in heirs), f"{kind} at step {step}, run {run}"


@pytest.mark.parametrize("is_paused", [False, True], ids=["time passes", "all at one instant"])
@pytest.mark.parametrize("seed", seeds(4, weekly=60))
def test_undos_after_a_deletion_keep_the_writes_that_the_deletion_left(seed: int, is_paused: bool):
    random = Random(seed)
    write_count = random.randint(3, 5)
    undo_count = random.randint(1, write_count - 1)
    with Lab(led_cluster(), playing=False) as lab:
        click(lab, "ForkRun")
        if random.random() < 0.5:
            click(lab, "StopComparing")
        for number in range(write_count):
            if is_paused:
                click(lab, "SubmitText", client="C1", text=f"SET key{number} 1")
            else:
                write(lab, f"key{number}")
        for _ in range(undo_count):
            click(lab, "Undo")
        click(lab, "DeleteRun", run=2)

        kept_keys = {"city", *(f"key{number}" for number in range(write_count - undo_count))}
        for _ in range(write_count - undo_count):
            click(lab, "Undo")
            assert set().union(*map(written_keys, lab._player.playhead.branches)) == kept_keys


def test_deleting_an_undone_run_keeps_the_current_one():
    cluster = led_cluster()
    with Lab(cluster, playing=False) as lab:
        click(lab, "ForkRun")
        click(lab, "Crash", server=cluster.leader)
        click(lab, "Undo")
        write(lab, "town")
        click(lab, "DeleteRun", run=2)
        assert keys_of(cluster) == {"city", "town"}
        tree = [
            (branch.info.number, branch.info.parent) for branch in lab._player.playhead.branches
        ]
        assert tree == [(1, None), (3, 1)]


@pytest.mark.parametrize("is_given", [False, True], ids=["the lab's fork", "the user's cluster"])
def test_undo_takes_back_a_click_in_the_right_ring_and_leaves_the_left_run_alone(is_given: bool):
    cluster = led_cluster()
    other = cluster.fork()
    with Lab(cluster, playing=False) as lab:
        if is_given:
            lab.compare(other)
        else:
            click(lab, "ForkRun")
        left_trace = cluster.trace
        click(lab, "Crash", compared=True, server="S1")
        player = lab._player
        assert player.lab_state(player.playhead.moments).undo_text == Mentions("crash S1 … right")
        lab.undo()

        _, right = shown_runs(lab)
        assert right.cluster.servers["S1"].alive
        assert other.servers["S1"].alive
        assert cluster.trace is left_trace


def test_undo_takes_back_a_click_before_the_later_actions_of_a_loaded_scenario():
    plan = (Crash(100, "S1"), Crash(500, "S2"))
    cluster = Cluster.from_scenario(Scenario(size=5, seed=1, actions=plan))
    cluster.run_to(300)
    with Lab(cluster, playing=False) as lab:
        click(lab, "Crash", server="S3")
        cluster.run_to(600)
        click(lab, "Undo")
        cluster.run_to(600)
        assert cluster.scenario.actions == plan


def test_undo_skips_a_scheduled_action_once_it_has_been_refused():
    cluster = Cluster(size=3)
    cluster.crash("S1")
    cluster.act(Crash(200, "S1"))
    with Lab(cluster, playing=False) as lab:
        lab._player.flush()
        with pytest.raises(ControlError):
            cluster.run_to(300)
        lab.undo()
        assert cluster.servers["S1"].alive


def test_many_undos_keep_every_run_with_a_write():
    with Lab(led_cluster(), playing=False) as lab:
        keys = {f"key{number}" for number in range(8)}
        for key in sorted(keys):
            write(lab, key)
            click(lab, "Undo")
        assert keys <= set().union(*keys_by_run(lab).values())


@pytest.mark.sample(every=3)
@pytest.mark.parametrize("seed", seeds(6, weekly=60))
def test_a_new_lab_on_the_same_cluster_keeps_every_run(seed: int):
    random = Random(seed)
    cluster = led_cluster()
    lab = Lab(cluster, playing=False)
    for step in range(12):
        write(lab, f"key{step}")
        kind = random.choice(["Undo", "Undo", "ForkRun", "SelectRun"])
        click(lab, kind, run=random.choice(list(keys_by_run(lab))))
        before = keys_by_run(lab)
        assert len(before) == len(lab.runs)
        selected_keys = keys_of(cluster)

        lab = Lab(cluster, playing=False)
        assert keys_by_run(lab) == before
        assert lab.cluster is cluster
        assert keys_of(cluster) == selected_keys
    lab.close()


def test_a_new_lab_on_a_run_that_was_left_keeps_the_others():
    lab = Lab(led_cluster(), playing=False)
    write(lab, "town")
    click(lab, "Undo")
    before = keys_by_run(lab)
    left_run = lab.runs[0]
    with Lab(left_run, playing=False) as new_lab:
        assert new_lab.cluster is left_run
        assert keys_by_run(new_lab) == before


@pytest.mark.parametrize("undo_count", [1, 2])
@pytest.mark.parametrize("compared", [False, True], ids=["alone", "in the right ring"])
def test_selecting_the_run_that_undo_names_restores_the_writes(compared: bool, undo_count: int):
    cluster = led_cluster()
    with Lab(cluster, playing=False) as lab:
        if compared:
            click(lab, "ForkRun")
        write(lab, "town", compared=compared)
        write(lab, "zip", compared=compared)
        if compared:  # The right run gets ahead of the moment shown.
            shown_runs(lab)[1].cluster.run_for(ANSWER_MS)
        end_ms = shown_runs(lab)[compared].cluster.now_ms
        for _ in range(undo_count):
            click(lab, "Undo")
        assert lab._player.confirmation == Mentions("To restore it … run 1")

        click(lab, "SelectRun", run=1)
        view = lab._player.playhead.view
        assert (view.at_ms, len(view.pending)) == (end_ms, 0)
        assert keys_of(cluster) == {"city", "town", "zip"}


@pytest.mark.parametrize("kind", ["Dismiss", "Undo", "StepBack"])
def test_the_question_about_a_deletion_deletes_nothing_and_any_click_ends_it(kind: str):
    with Lab(led_cluster(), playing=False) as lab:
        click(lab, "ForkRun")
        write(lab, "town")
        click(lab, "AskToDelete", run=2)
        assert lab._player.run_to_delete == 2
        click(lab, kind)
        assert lab._player.run_to_delete is None
        assert "town" in keys_by_run(lab)[2]


def test_a_lab_on_a_path_says_how_to_load_the_file():
    with pytest.raises(ConfigError, match=r"Recording\.load"):
        Lab("run.parquet")


def test_the_tree_lists_each_run_before_its_forks_however_many_undos_made_it():
    chain = [BranchInfo(number, "", number - 1 or None, 0, 0, "") for number in range(1, 3_000)]
    late_fork = BranchInfo(3_000, "", 1, 0, 0, "")
    assert list(tree_order((*chain[:2], late_fork, *chain[2:]))) == [*chain, late_fork]
