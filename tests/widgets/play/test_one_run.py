"""After any clicks and cells, the notebook's objects are the run on the screen."""

from collections.abc import Callable
from contextlib import ExitStack, suppress
from random import Random

import pytest
from helpers.samples import sample
from helpers.seeds import seeds
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.cluster.api.client_operation import ClientOperation
from raftcore.cluster.control.run_switching import switch_run
from raftcore.errors import CommandError, ControlError, ServerNotFound
from raftcore.recording import Recording
from raftcore.trace.handle import fixed_run
from widgets import Lab, PlaybackBar, Replay, Ring, Step, Story
from widgets.play.player_commands import handle_command


def click(lab: Lab | PlaybackBar, kind: str, **fields: object) -> None:
    """Send a command as the browser does, and wait for the fork that it may begin."""
    player = lab._player
    handle_command(player, {"type": kind, **fields})
    wait_until(lambda: player._forks.builder is None)
    player.flush()


def note(store, text: str):
    store["note"] = text
    return text


async def counter(client):
    while True:
        with suppress(TimeoutError):
            await client.append("count", "i")
        await client.sleep(200)


class Notebook:
    """A cluster in one or two labs, and all objects that were ever obtained from it."""

    def __init__(self, seed: int, stack: ExitStack) -> None:
        self.random = Random(seed)
        self.cluster = cluster = Cluster(size=3, seed=seed, commands=[note], client_limit_ms=500)
        cluster.run_until_elected()
        if seed % 3 == 0:
            cluster.start_workload(counter)
        self.labs = [stack.enter_context(Lab(cluster, playing=False))]
        self.other_cluster = Cluster(size=1)
        if seed % 2:
            self.labs.append(stack.enter_context(Lab(self.other_cluster, playing=False)))
            self.labs[1].show(cluster, cluster.now_ms, playing=False)
        self.rings = [Ring().follow(lab._player) for lab in self.labs]
        self.recording = cluster.recording
        self.clients = [cluster.client()]
        self.servers = {"S1": cluster.servers["S1"]}
        self.operations: list[ClientOperation] = []
        self.values = iter(range(1_000))

    def click(self) -> None:
        random = self.random
        lab = random.choice(self.labs)
        run = random.choice(lab._player.playhead.branches).number
        server = random.choice(self.cluster.server_ids)
        kind, fields = random.choice(
            [
                *[("Undo", {})] * 3,
                *[("SelectRun", {"run": run})] * 3,
                ("ForkRun", {}),
                ("DeleteRun", {"run": run}),
                ("OpenRecipe", {"name": "Split vote"}),
                ("GoToTime", {"at_ms": random.random() * self.cluster.now_ms}),
                ("GoToEnd", {}),
                ("StepForward", {}),
                ("Crash", {"server": server}),
                ("Restart", {"server": server}),
                ("SubmitText", {"client": "C1", "text": f"SET x {next(self.values)}"}),
            ]
        )
        click(lab, kind, **fields)
        if lab.cluster is self.other_cluster:  # the click has selected the second lab's first run
            lab.show(self.cluster, self.cluster.now_ms, playing=False)

    def click_while_playing(self) -> None:
        lab = self.random.choice(self.labs)
        lab.speed = 1
        lab.play()
        self.click()
        self.random.choice(self.labs).pause()

    def submit(self) -> None:
        verb = self.random.choice(["SET x", "NOTE"])
        with suppress(CommandError):  # a recipe has no commands of ours
            self.operations.append(self.cluster.submit(f"{verb} v{next(self.values)}"))
        self.cluster.run_for(self.random.choice([0, 10, 300]))

    def write(self) -> None:
        value = f"v{next(self.values)}"
        with suppress(TimeoutError):
            self.random.choice(self.clients).set("y", value)
        assert f"SET y {value}" in set(self.recording.operations["command"])

    def obtain(self) -> None:
        name = self.random.choice(self.cluster.server_ids)
        self.servers.setdefault(name, self.cluster.servers[name])
        self.clients.append(self.cluster.client("C2"))

    def step(self) -> None:
        steps = [self.click, self.click, self.click_while_playing, self.submit, self.submit]
        self.random.choice([*steps, self.write, self.obtain])()

    def check_screens(self) -> None:
        cluster = self.cluster
        for lab, ring in zip(self.labs, self.rings, strict=True):
            lab._player.flush()
            assert lab.cluster is cluster
            assert ring._latest_frame.trace is cluster.trace
            assert ring._latest_frame.end_ms == cluster.now_ms
            view = cluster.trace.view_at(lab.shown_ms)
            drawn = {it["id"]: (it["alive"], it["term"]) for it in ring.state["servers"]}
            assert drawn == {it.id: (it.alive, it.current_term) for it in view.servers.values()}
            branches = lab._player.playhead.branches
            assert [id(run.trace) for run in lab.runs] == [id(it.run.trace) for it in branches]
            assert lab.runs.count(cluster) == 1

    def check_servers(self) -> None:
        for name, server in self.servers.items():
            state = self.cluster.view.servers.get(name)
            if state is None:
                with pytest.raises(ServerNotFound):
                    _ = server.alive
            else:
                assert (server.alive, server.current_term) == (state.alive, state.current_term)

    def check_tables(self) -> None:
        table = self.recording.operations
        assert table.equals(Recording(self.cluster).operations)
        assert len(self.recording.events) == len(self.cluster.trace)
        rows = {row.command: row for row in table.itertuples()}
        for operation in self.operations:
            row = rows.get(operation.command)
            if row is None:
                assert (operation.outcome, operation.index) == ("undone", None)
                with pytest.raises(ControlError, match="undone"):
                    operation.result()
            else:
                for column in ("outcome", "sequence_num", "took_effect"):
                    assert getattr(operation, column) == getattr(row, column)
                assert operation.duration_ms == pytest.approx(row.duration_ms)


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(seeds(4, weekly=40), every=4, start=3))
def test_screen_objects_and_tables_agree_after_each_click_and_cell(seed: int):
    with ExitStack() as stack:
        notebook = Notebook(seed, stack)
        for _ in range(25):
            notebook.step()
            notebook.check_screens()
            notebook.check_servers()
            notebook.check_tables()


class Guests:
    """A lab that is also given other clusters and recordings, with the owner of each run."""

    def __init__(self, seed: int, lab: Lab, loaded: Recording) -> None:
        self.random = Random(seed)
        self.lab = lab
        self.loaded = loaded
        self.clusters = [lab.cluster]
        self.owners: dict[int, Cluster | None] = {1: lab.cluster}
        """By the run's number; None for a recording."""

    def give(self) -> None:
        cluster = self.random.choice(self.clusters)
        run = self.random.choice([cluster, cluster.fork(), cluster.recording, self.loaded])
        traces = [one.trace for one in self.clusters]
        if self.random.random() < 0.5:
            self.lab.show(run, run.now_ms, playing=False)
            assert self.lab.run is run
        else:
            self.lab.compare(run)
        assert all(one.trace is trace for one, trace in zip(self.clusters, traces, strict=True))
        self.note_new_runs(run if isinstance(run, Cluster) else None)

    def click(self) -> None:
        head = self.lab._player.playhead
        owner = self.owners[head.main.branch.number]
        run = self.random.choice(head.branches).number
        kind, fields = self.random.choice(
            [
                *[("SelectRun", {"run": run})] * 3,
                ("Undo", {}),
                ("ForkRun", {}),
                ("DeleteRun", {"run": run}),
                ("OpenRecipe", {"name": "Split vote"}),
            ]
        )
        traces = [(one, one.trace) for one in self.clusters]
        click(self.lab, kind, **fields)
        self.lab.pause()
        if head.main.branch.number not in self.owners:
            self.note_new_runs(owner or self.lab.cluster)
        assert all(one.trace is trace for one, trace in traces if one is not self.lab.run)

    def note_new_runs(self, owner: Cluster | None) -> None:
        for branch in self.lab._player.playhead.branches:
            self.owners.setdefault(branch.number, owner)
        if owner and owner not in self.clusters:
            self.clusters.append(owner)

    def check(self) -> None:
        head = self.lab._player.playhead
        assert self.lab.run.trace is head.main.branch.run.trace
        owner = self.owners[head.main.branch.number]
        assert owner is None or self.lab.cluster is owner
        for run, branch in zip(self.lab.runs, head.branches, strict=True):
            assert run.trace is branch.run.trace
            source = run.source if isinstance(run, Recording) else run
            assert not isinstance(source, Cluster) or fixed_run(source) is not source


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_a_click_moves_only_the_cluster_that_the_run_belongs_to(
    seed: int, cluster: Cluster, tmp_path
):
    cluster.recording.save(tmp_path / "run.parquet")
    with Lab(cluster, playing=False) as lab:
        guests = Guests(seed, lab, Recording.load(tmp_path / "run.parquet"))
        for _ in range(40):
            guests.random.choice([guests.give, guests.click, guests.click])()
            guests.check()


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=7)
    cluster.client().set("stock", 10)
    return cluster


def test_a_client_a_server_and_the_recording_follow_an_undo(cluster: Cluster):
    client, run, leader = cluster.client(), cluster.recording, cluster.servers[cluster.leader]
    with Lab(cluster, playing=False) as lab:
        cluster.crash(leader)
        assert (leader.role, len(run.faults)) == ("down", 1)
        lab.undo()
        assert (lab.cluster, leader.role, len(run.faults)) == (cluster, "leader", 0)
        assert client.get("stock") == 10


def test_the_run_that_was_left_is_a_cluster_of_its_own(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        cluster.client().set("stock", 99)
        lab.undo()
        cluster.client().set("stock", 11)
        left, selected = lab.runs
        assert (selected, cluster.origin.cluster, left.forks) == (cluster, left, (cluster,))
        assert list(cluster.recording.operations["command"]) == ["SET stock 10", "SET stock 11"]
        assert (left.client().get("stock"), cluster.client().get("stock")) == (99, 11)


def test_an_undone_operation_is_not_mistaken_for_an_equal_one_and_returns_with_its_run(
    cluster: Cluster,
):
    with Lab(cluster, playing=False) as lab:
        write = cluster.submit("SET stock 99")
        assert write.result()
        lab.undo()
        assert cluster.submit("SET stock 99").result()
        assert (write.outcome, write.latency_ms, write.took_effect) == ("undone", None, False)
        assert "undone" in repr(write)
        click(lab, "SelectRun", run=1)
        assert (write.outcome, write.took_effect) == ("ok", True)


def test_giving_a_lab_another_cluster_changes_neither(cluster: Cluster):
    fork = cluster.fork()
    traces = [cluster.trace, fork.trace]
    with Lab(cluster, playing=False) as lab:
        lab.compare(fork)
        assert lab.cluster is cluster
        lab.show(fork, 0, playing=False)
        assert (lab.cluster, lab.runs) == (fork, (cluster, fork))
        assert cluster.trace is traces[0]
        assert fork.trace is traces[1]


def test_undo_changes_the_first_cluster_again_once_its_run_is_selected(cluster: Cluster):
    fork = cluster.fork()
    trace = fork.trace
    with Lab(cluster, playing=False) as lab:
        lab.show(fork, 0, playing=False)
        click(lab, "SelectRun", run=1)
        click(lab, "GoToEnd")
        cluster.client().set("stock", 99)
        lab.undo()
        assert (lab.cluster, cluster.client().get("stock")) == (cluster, 10)
        assert fork.trace is trace


def test_a_lab_keeps_the_recording_that_it_was_given_after_a_fork(cluster: Cluster):
    with Lab(cluster.recording) as lab:
        click(lab, "GoToEnd")
        click(lab, "ForkRun")
        assert lab.runs[0] is cluster.recording
        assert lab.cluster is not cluster


def test_a_fork_of_a_loaded_recording_leaves_it_unchanged(cluster: Cluster, tmp_path):
    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    events = loaded.events
    with Replay(loaded) as lab:
        click(lab, "GoToEnd")
        click(lab, "ForkRun")
        fork = lab.cluster
        fork.crash("S1")
        lab.undo()
        assert (lab.cluster, lab.runs[0]) == (fork, loaded)
    assert loaded.events.equals(events)


def test_a_playback_bar_changes_the_cluster_too(cluster: Cluster):
    bar = PlaybackBar(cluster)
    cluster.crash("S1")
    click(bar, "Undo")
    assert (bar.cluster, cluster.servers["S1"].alive) == (cluster, True)
    bar.close()


def test_a_story_keeps_its_run(cluster: Cluster):
    story, trace = Story("Stock", cluster, [Step(0, "It begins.")]), cluster.trace
    with Lab(cluster, playing=False) as lab:
        lab.undo()
    with story.lab() as lab:
        shown = lab.cluster
        click(lab, "LeaveStory")
        assert lab.cluster is shown
        assert shown.trace is not trace
    assert story.run.trace is trace


@pytest.mark.parametrize(
    "call",
    [
        lambda cluster: cluster.run_for(100),
        lambda cluster: cluster.run_to(cluster.now_ms + 100),
        lambda cluster: cluster.run_until(lambda: False),
        lambda cluster: cluster.client().get("stock"),
        lambda cluster: cluster.client().sleep(100),
        lambda cluster: cluster.submit("GET stock").result(),
    ],
)
def test_a_call_during_which_the_run_is_switched_says_so(
    cluster: Cluster, call: Callable[[Cluster], object], monkeypatch
):
    fork = cluster.fork()
    run_clock = cluster._simulation._run_clock

    def switch_and_run(*arguments):
        switch_run(cluster, fork)
        return run_clock(*arguments)

    monkeypatch.setattr(cluster._simulation, "_run_clock", switch_and_run)
    with pytest.raises(ControlError, match="another run"):
        call(cluster)
