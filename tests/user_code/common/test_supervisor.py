"""An invalid state is blamed on the user's code, and not on the line that found it."""

import sys
import traceback
from asyncio import CancelledError
from itertools import count

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster, Config, Rules
from raftcore._support.progress_line import silent
from raftcore.consensus.node_io import Stimulus
from raftcore.consensus.state import NodeState
from raftcore.errors import ControlError, IncompleteStepError, RuleError
from raftcore.fuzz import hunt, runner
from raftcore.modelcheck import Bounds, explore
from raftcore.server import Server
from raftcore.statemachine.state_machine import StateMachine
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.messages import AppendEntriesReply


def too_far(me: NodeState, reply: AppendEntriesReply) -> None:
    Rules().handle_append_entries_reply(me, reply)
    for progress in me.progress.values():
        progress.match_index = me.log.last_index + 5


RULES = Rules(handle_append_entries_reply=too_far)
PLACE = f"(defined in line {too_far.__code__.co_firstlineno} of {__file__})"


def test_a_rule_that_was_swapped_in_is_named_with_its_line() -> None:
    cluster = Cluster(size=3)
    cluster.swap_rules(RULES)
    with pytest.raises(RuleError, match="left an invalid state behind") as caught:
        cluster.client("C1").set("x", 1)
    assert str(caught.value).endswith(PLACE)


def test_a_hunt_names_the_seed_and_the_line() -> None:
    found = str(hunt(RULES, seeds=[0], cores=1, on_progress=silent))
    assert found.startswith("seed 0: ")
    assert PLACE in found


def test_a_server_class_is_named_with_the_line_that_the_exception_came_through() -> None:
    class Careless(Server):
        def receive(self, stimulus: Stimulus) -> None:
            self.node.state.log.term_at(99)

    with pytest.raises(RuleError, match=r"Careless.*invalid state") as caught:
        Cluster(size=3, rules=Rulebook(server=Careless)).run_for(1_000)
    assert str(caught.value).endswith(
        f"(line {Careless.receive.__code__.co_firstlineno + 1} of {__file__})"
    )


class Exits(Server):
    def receive(self, stimulus: Stimulus) -> None:
        sys.exit()


class Endless(Server):
    def receive(self, stimulus: Stimulus) -> None:
        for _ in range(10**9):  # it ends, so that the test fails and does not hang
            pass
        sys.exit()


RUNS = [
    lambda book: Cluster(3, rules=book).run_for(1_000),
    lambda book: explore(Bounds(rules=book)),
]


@pytest.mark.slow
@pytest.mark.parametrize("run", RUNS)
@pytest.mark.parametrize(
    "server, timeout_s, what",
    [(Exits, 60, "raised SystemExit"), (Endless, 0.2, "has not returned")],
)
def test_a_server_class_that_exits_or_does_not_return_is_named(
    run, server: type[Server], timeout_s: float, what: str
) -> None:
    with pytest.raises(RuleError, match=rf"^the server class {server.__name__} {what}"):
        run(Rulebook(server=server, timeout_s=timeout_s))


def raising(method: str, kind: type[BaseException]) -> Rulebook:
    def fail(*_: object) -> None:
        raise kind("two\nlines")

    return Rulebook(server=type("Mine", (Server,), {method: fail}))


@pytest.mark.parametrize("run", RUNS)
@pytest.mark.parametrize("method", ["__init__", "receive"])
@pytest.mark.parametrize(
    "kind", [ControlError, ValueError, StopIteration, CancelledError, SystemExit]
)
def test_a_server_class_is_named_with_what_it_raises(
    run, method: str, kind: type[BaseException]
) -> None:
    with pytest.raises(RuleError) as caught:
        run(raising(method, kind))
    line = raising.__code__.co_firstlineno + 2
    assert str(caught.value) == Mentions(
        f"class Mine … {kind.__name__}: two lines … line {line} of {__file__}"
    )


@pytest.mark.parametrize(
    "run",
    [
        lambda book: explore(Bounds(rules=book)),
        lambda book: hunt(book, cores=1, on_progress=silent),
    ],
)
def test_the_traceback_of_a_constructor_is_short(run) -> None:
    with pytest.raises(RuleError) as caught:
        run(raising("__init__", ValueError))
    assert len(traceback.extract_tb(caught.value.__traceback__)) <= 4


def test_a_server_class_cannot_refuse_an_action_but_the_cluster_still_can() -> None:
    cluster = Cluster(3, rules=raising("stop", ControlError))
    with pytest.raises(ControlError, match="is running"):
        cluster.restart("S1")
    with pytest.raises(RuleError, match="Mine raised ControlError"):
        cluster.crash("S1")
    assert len(cluster.scenario.actions) == 1
    with pytest.raises(IncompleteStepError):
        cluster.run_for(1)


@pytest.mark.parametrize("method", ["__init__", "start", "receive", "stop"])
def test_a_server_class_of_an_installed_package_cannot_refuse_either(method: str) -> None:
    names = {"ControlError": ControlError}
    exec(compile("def fail(*_): raise ControlError('no')", "site-packages/mine.py", "exec"), names)
    rules = Rulebook(server=type("Mine", (Server,), {method: names["fail"]}))

    def run() -> None:
        cluster = Cluster(3, rules=rules)
        cluster.run_for(1_000)
        cluster.crash("S1")

    with pytest.raises(RuleError, match=r"Mine.*ControlError"):
        run()


def test_a_snapshot_that_cannot_be_restored_ends_the_run_and_names_the_state_machine() -> None:
    class Machine(StateMachine):
        def snapshot_data(self) -> bytes:
            return b"mine"

    class Mine(Server):
        machine_type = Machine

    cluster = Cluster(3, config=Config(snapshot_every=2), rules=Rulebook(server=Mine), trace=False)
    cluster.crash("S1")
    for _ in range(3):
        cluster.client("C1").set("x", 1)
    cluster.restart("S1")
    with pytest.raises(
        RuleError,
        match=r"class Mine.*invalid state.*CorruptSnapshotError",
    ) as caught:
        cluster.run_for(1_000)
    assert str(caught.value).endswith(
        f"(defined in line {Machine.snapshot_data.__code__.co_firstlineno} of {__file__})"
    )
    with pytest.raises(IncompleteStepError):
        cluster.run_for(1)


@pytest.mark.parametrize("data", [b'{"x": "1"}', "text", None])
def test_a_snapshot_that_views_cannot_read_ends_the_run_and_names_the_state_machine(
    data: bytes,
) -> None:
    class Machine(StateMachine):
        def snapshot_data(self) -> bytes:
            return data

    cluster = Cluster(3, rules=Rulebook(server=type("Mine", (Server,), {"machine_type": Machine})))
    cluster.client("C1").set("x", 1)
    with pytest.raises(
        RuleError,
        match=r"machine Machine.*snapshot.*can't read",
    ) as caught:
        cluster.take_snapshot(cluster.leader)
    assert str(caught.value).endswith(
        f"(defined in line {Machine.snapshot_data.__code__.co_firstlineno} of {__file__})"
    )
    assert not any(server.snapshots for server in cluster.view.servers.values())


def test_the_constructor_of_a_server_class_has_a_timeout() -> None:
    with pytest.raises(RuleError, match=r"class Mine.*not returned for (?!0 s)"):
        Cluster(
            rules=Rulebook(
                server=type("Mine", (Server,), {"start": lambda me: Endless.receive(me, None)}),
                timeout_s=0.1,
            )
        )


def test_the_model_checker_names_a_server_class_that_is_not_deterministic() -> None:
    calls = count()

    class Moody(Server):
        def receive(self, stimulus: Stimulus) -> None:
            if next(calls) % 3:
                super().receive(stimulus)

    assert str(explore(Bounds(rules=Rulebook(server=Moody)), limit=1_000)) == Mentions(
        "class Moody … not deterministic"
    )


@pytest.mark.real_time
def test_a_hunt_that_keeps_going_ends_at_code_that_does_not_return_and_names_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(runner, "RULE_CPU_LIMIT_S", 0.2)
    said: list[str] = []
    book = Rulebook(server=Endless, timeout_s=0.2)
    found = hunt(book, seeds=3, cores=1, on_progress=said.append, keep_going=True)
    assert found
    assert "Endless" in found.violation.property
    assert said[-1].startswith("1 run: 1 failed")
