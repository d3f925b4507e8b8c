"""What can't be asked of a run, a file, an explanation, a figure or a lab gets a sentence; numbers
are numbers.
"""

from collections.abc import Callable
from functools import partial

import numpy as np
import pytest

from raftcore import Cluster, Rules
from raftcore.errors import RaftLabError
from raftcore.explain import why_no_leader, why_not_committed, why_pending
from raftcore.modelcheck import Bounds, explore
from raftcore.statemachine.command_text import format_command
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.commands import Set
from widgets import ModelExplorer, Replay, figures, to_html
from widgets.play.player import Player
from widgets.play.player_commands import handle_command


@pytest.fixture(scope="module")
def run() -> Cluster:
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(600)
    return cluster


WRITERS = ("save", "to_edn", "to_csv", "save_tables")


@pytest.mark.parametrize("path", [5, None, b"bytes"])
def test_what_is_no_path_gets_a_sentence(
    run: Cluster, path: object, subtests: pytest.Subtests
) -> None:
    calls = {
        **{f"recording.{name}": getattr(run.recording, name) for name in WRITERS},
        "scenario.save": run.scenario.save,
        "to_html": partial(to_html, run),
    }
    for case, call in calls.items():
        with subtests.test(case), pytest.raises(RaftLabError, match="is not a path"):
            call(path)


QUESTIONS: list[tuple[Callable[[Cluster], object], str]] = [
    (lambda _: format_command("SET x 1"), "'SET x 1' is not a command"),
    (lambda _: format_command(Set("x", 1)), "1 is not text"),
    (lambda c: why_not_committed(c.view, 1, {}), "there is no server {}"),
    (lambda c: why_not_committed(c.view, "1"), "is not a log index"),
    (lambda c: why_pending(c.view, "x" * 10_000), "is not an operation"),
    (lambda _: why_no_leader(5), "is not a view"),
    (lambda _: Cluster(size=3, checks="all"), "must be True, False"),
    (lambda c: c._simulation.act_now("crash"), "'crash' is not an action"),
    (lambda _: Rulebook(everywhere=4), "everywhere=4 must be one table"),
    (lambda _: Rulebook(reference={"S1": Rules()}), "reference={'S1': Rules.* must be one table"),
    (lambda _: figures.history_figure(3), "is not a run"),
    (lambda _: figures.timeline(5), "is not a run"),
    (lambda _: Replay(5), "can't be replayed"),
    (lambda _: ModelExplorer(5), "is not a ModelPath"),
]


@pytest.mark.parametrize("ask, said", QUESTIONS, ids=[said for _, said in QUESTIONS])
def test_a_question_that_has_no_answer_gets_a_short_sentence(
    run: Cluster, ask: Callable[[Cluster], object], said: str
) -> None:
    with pytest.raises(RaftLabError, match=said) as refused:
        ask(run)
    assert len(str(refused.value)) < 400


SAID: list[tuple[dict[str, object], str]] = [
    ({"type": "SetClockRate", "server": "S1"}, "missing required field `rate`"),
    ({"type": "SetSpeed", "speed": None}, "speed=None must be a number"),
    ({"type": "GoToTime"}, "missing required field `at_ms`"),
    ({"type": "GoToTime", "at_ms": -1}, "at_ms=-1.0 is not a time"),
    (
        {"type": "GoToEvent", "position": "x" * 10_000},
        "Expected `int`, got `str` - at `$.position`",
    ),
    ({"type": "GoToEvent", "position": 10**9}, "there is no event 1000000000"),
    ({"type": "SelectRun", "run": True}, "Expected `int`, got `bool` - at `$.run`"),
    ({"type": "SelectRun", "run": 7}, "this lab has no run 7"),
    ({"type": "Partition", "groups": 5}, "Expected `array`, got `int` - at `$.groups`"),
    ({"type": "SetMembership", "become": "voter"}, "missing required field `servers`"),
    (
        {"type": "SetLink", "source": "S1", "target": "S2", "delay_ms": 3},
        "Expected `array`, got `int` - at `$.delay_ms`",
    ),
    ({"type": "AskAboutEntry", "server": "S1"}, "missing required field `index`"),
    ({"type": ["Crash"]}, "is not a command of the lab: Expected `str`"),
    ({"type": "x" * 10_000}, "is not a command of the lab: Invalid value 'xxx"),
    ({"type": "Crash\ud800"}, "is not a command of the lab: 'utf-8' codec can't encode"),
]


@pytest.mark.parametrize("command, said", SAID, ids=[said for _, said in SAID])
def test_what_a_browser_leaves_out_gets_a_short_sentence(
    command: dict[str, object], said: str
) -> None:
    player = Player.of(Cluster(size=3, seed=1))
    handle_command(player, command)
    answer = player.notice or player.why.answer
    assert said in answer
    assert len(answer) < 400
    player.close()


def test_numbers_of_numpy_are_numbers_in_questions_too(run: Cluster) -> None:
    for number in range(1, 201):
        run.submit("SET x 1", client=f"C{number}")
    run.run_for(2_000)
    longest = max(server.log.last_index for server in run.view.servers.values())
    assert longest > 255  # the largest of the kind of number below
    assert why_not_committed(run.view, np.uint8(255)) == why_not_committed(run.view, 255)
    assert explore(Bounds(terms=1, commands=0), limit=np.uint8(200)).distinct_states > 0


@pytest.mark.parametrize("name", ["trace", "checks"])
@pytest.mark.parametrize("junk", [np.array([1, 2]), "no", None])
def test_a_switch_of_a_cluster_must_be_true_or_false(name: str, junk: object) -> None:
    with pytest.raises(RaftLabError, match=f"{name}=.* must be True"):
        Cluster(**{name: junk})
