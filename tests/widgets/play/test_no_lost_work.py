"""No click loses work: a write leaves only a run that the user deletes or takes it back from."""

from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.seeds import seeds
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.vocabulary.actions import Submit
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


def check_undo(lab: Lab, order: list[str]) -> set[str]:
    """Click Undo, and return the key that it takes back. `order` has all keys, oldest first."""
    click(lab, "GoToEnd")
    keys_before = [keys_of(branch.cluster) for branch in shown_runs(lab)]
    shown_ms = lab._player.playhead.shown_ms
    left_requests = shown_runs(lab)[0].adapter.requested_actions
    # A write that the left run once had is not a click in the right one.
    left_keys = {
        request.action.command.key for request in left_requests if type(request.action) is Submit
    }
    candidates = set(keys_before[0])
    if len(keys_before) == 2:
        right_actions = shown_runs(lab)[1].cluster.scenario.actions
        shown_keys = {action.command.key for action in right_actions if action.at_ms <= shown_ms}
        candidates |= shown_keys - left_keys
    click(lab, "Undo")
    if not candidates:
        assert lab.notice == Mentions("nothing has been done")
        return set()

    last_key = max(candidates, key=order.index)
    side = 0 if last_key in keys_before[0] else 1
    keys_before[side].remove(last_key)
    assert [keys_of(branch.cluster) for branch in shown_runs(lab)] == keys_before
    return {last_key}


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


def test_many_undos_keep_every_run_with_a_write():
    with Lab(led_cluster(), playing=False) as lab:
        keys = {f"key{number}" for number in range(8)}
        for key in sorted(keys):
            write(lab, key)
            click(lab, "Undo")
        assert keys <= set().union(*keys_by_run(lab).values())


def test_the_tree_lists_each_run_before_its_forks_however_many_undos_made_it():
    chain = [BranchInfo(number, "", number - 1 or None, 0, 0, "") for number in range(1, 3_000)]
    late_fork = BranchInfo(3_000, "", 1, 0, 0, "")
    assert list(tree_order((*chain[:2], late_fork, *chain[2:]))) == [*chain, late_fork]
