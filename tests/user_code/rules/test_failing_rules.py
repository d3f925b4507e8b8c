"""Errors in custom rules are reported with their line in clusters, labs, hunts and the model
checker.
"""

import os
import re
import signal
import subprocess
import sys
import threading
import time
import traceback
from contextlib import suppress
from itertools import permutations
from pathlib import Path

import pytest
from helpers.mentions import Mentions
from helpers.paths import ROOT
from helpers.waiting import LIMIT_S, wait_until

from raftcore import PRODUCTION, Cluster, Rules
from raftcore.consensus.replication import handle_append_entries_reply
from raftcore.consensus.state import NodeState
from raftcore.errors import IncompleteStepError, RuleError
from raftcore.fuzz import hunt, runner, silent
from raftcore.modelcheck import Bounds, explore
from raftcore.server import Server
from raftcore.user_code.common import supervisor
from raftcore.user_code.rulebook import RAFT, Rulebook
from raftcore.vocabulary.messages import Entry
from widgets import Lab


def forever(_me, _ask):
    while True:
        pass


def careful(_me, _ask):
    while True:
        with suppress(Exception):
            forever(None, None)


def polling(_me, _ask):
    while True:
        time.sleep(0.01)


def recursive(me, request):
    return recursive(me, request)


def leave(_me, _ask):
    sys.exit(1)


def swallow(_me, _ask):
    raise MemoryError


def divide(_me, _ask):
    return 1 / 0


RAISED = {
    recursive: "raised RecursionError: ",
    leave: "raised SystemExit: 1",
    swallow: "raised MemoryError",
    divide: "raised ZeroDivisionError: division by zero",
}


def elections(rule, timeout_s: float = 0.2) -> Rulebook:
    return Rulebook(everywhere=Rules(answer_request_vote=rule), timeout_s=timeout_s)


def frames_below(error: BaseException) -> int:
    """The frames of a traceback below the call in this file."""
    return len(traceback.extract_tb(error.__traceback__)) - 1


# ---- rules that do not return


@pytest.mark.slow
@pytest.mark.parametrize("rule", [forever, careful, polling], ids=lambda rule: rule.__name__)
def test_a_rule_that_does_not_return_ends_the_run_which_can_still_be_forked(rule) -> None:
    cluster = Cluster(size=3, seed=1, rules=elections(rule))
    with pytest.raises(
        RuleError,
        match=(rf"answer_request_vote \({rule.__name__}\).*not returned.* \S+ s \(line \d+ of "),
    ):
        cluster.run_for(1_000)
    assert cluster.view.at_ms == cluster.now_ms > 0
    with pytest.raises(IncompleteStepError, match="has not returned"):
        cluster.run_for(1)
    fork = cluster.fork(at_ms=int(cluster.now_ms) - 1)
    assert fork.now_ms < cluster.now_ms


@pytest.mark.real_time
def test_a_server_class_that_does_not_return_ends_the_run() -> None:
    class Endless(Server):
        def stop(self) -> None:
            while True:
                pass

    cluster = Cluster(size=1, rules=Rulebook(server=Endless, timeout_s=0.2))
    with pytest.raises(RuleError, match=r"class Endless.*not returned.* \S+ s \(line \d+ of "):
        cluster.crash("S1")


@pytest.mark.parametrize("rule", [forever, polling])
def test_a_rule_that_does_not_return_is_stopped_in_any_thread(rule) -> None:
    said: list[str] = []

    def run() -> None:
        try:
            Cluster(size=3, seed=1, rules=elections(rule)).client("C1").set("x", 1)
        except RuleError as error:
            said.append(str(error))

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    thread.join(LIMIT_S)
    assert not thread.is_alive()
    assert f"the rule answer_request_vote ({rule.__name__}) has not returned" in said[0]


def test_a_lab_names_a_rule_that_does_not_return_and_its_thread_ends() -> None:
    others = set(threading.enumerate())
    cluster = Cluster(size=3, seed=1, rules=elections(forever, 0.5))
    with Lab(cluster) as lab:
        lab.speed = 10
        lab.play()
        wait_until(lambda: bool(lab.notice))
        assert lab.notice == Mentions("answer_request_vote (forever) … not returned")
        assert not lab.playing
        assert cluster.leader is None
    wait_until(lambda: set(threading.enumerate()) <= others)


@pytest.mark.slow
@pytest.mark.parametrize("cores", [1, 2])
def test_a_hunt_reports_the_seed_of_a_rule_that_does_not_return(
    cores: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(runner, "RULE_CPU_LIMIT_S", 0.3)
    rules = elections(forever)
    found = hunt(rules, seeds=3, cores=cores, on_progress=silent)
    assert found is not None
    assert str(found) == Mentions("seed 0 … answer_request_vote (forever) … not returned")
    with pytest.raises(RuleError, match=r"seed 0: .*answer_request_vote \(forever\).*not returned"):
        hunt(rules, seeds=3, wanted="Election Safety", cores=cores, on_progress=silent)


def test_built_in_rules_have_no_timeout() -> None:
    assert Rulebook().of_server("S1") is RAFT


@pytest.mark.parametrize(
    "names, cause",
    [(["start_pre_vote"], "causes"), (["start_election", "start_pre_vote"], "cause")],
)
def test_rules_that_stop_simulated_time_are_reported(
    names: list[str], cause: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def again(me: NodeState) -> None:
        me.deadline_ms = me.now_ms

    # it would report these rules first
    monkeypatch.setattr("raftcore.user_code.rulebook.with_timer_check", lambda rules: rules)
    monkeypatch.setattr(supervisor, "MAX_PER_INSTANT", 2_000)
    with pytest.raises(
        RuleError,
        match=(rf"{names[-1]} \(\S+\) {cause} .*endless.*2,000 .*same time"),
    ):
        Cluster(
            size=3,
            seed=1,
            rules=Rules(**dict.fromkeys(names, again)),
            trace=False,
            config=PRODUCTION,
        ).run_for(1_000)


def test_a_rule_that_lets_time_hardly_pass_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    def soon(me: NodeState) -> None:
        me.deadline_ms = me.now_ms + 1e-3

    monkeypatch.setattr(supervisor, "MAX_PER_INTERVAL", 2_000)
    with pytest.raises(
        RuleError,
        match=(r"start_pre_vote \(\S+\) causes .*endless.*2,900 .*heartbeat"),
    ):
        Cluster(
            size=3, seed=1, rules=Rules(start_pre_vote=soon), trace=False, config=PRODUCTION
        ).run_for(300)


# ---- rules that raise


@pytest.mark.parametrize("rule", RAISED, ids=lambda rule: rule.__name__)
def test_an_exception_in_a_rule_is_reported_with_its_line_and_a_short_traceback(rule) -> None:
    with pytest.raises(
        RuleError,
        match=(
            rf"^the rule answer_request_vote \({rule.__name__}\) "
            rf"{RAISED[rule]}.*\(line \d+ of .*\)$"
        ),
    ) as caught:
        Cluster(size=3, seed=1, rules=elections(rule, LIMIT_S)).run_for(1_000)
    assert frames_below(caught.value) <= 7
    assert caught.value.__suppress_context__ or caught.value.__context__ is None


@pytest.mark.parametrize("rule", RAISED, ids=lambda rule: rule.__name__)
def test_a_hunt_finds_what_a_rule_raises_with_its_seed(rule) -> None:
    found = hunt(Rules(answer_request_vote=rule), seeds=1, cores=1, on_progress=silent)
    assert found is not None
    assert str(found).startswith(
        f"seed 0: the rule answer_request_vote ({rule.__name__}) {RAISED[rule]}"
    )


def test_the_model_checker_reports_an_exception_in_a_rule() -> None:
    with pytest.raises(
        RuleError, match=r"the rule answer_request_vote \(divide\) raised ZeroDivisionError"
    ) as caught:
        explore(Bounds(terms=1, commands=0, rules=Rules(answer_request_vote=divide)))
    assert frames_below(caught.value) <= 5


@pytest.mark.slow
@pytest.mark.parametrize("cores", [1, 2])
def test_a_hunt_reports_the_seed_and_the_line_of_an_exception(cores: int) -> None:
    def forget(_me, _ask):
        pass

    sentence = (
        r"^seed 0: .*answer_request_vote \(forget\) returned None.*line \d+ of "
        rf"{re.escape(__file__)}\)$"
    )
    with pytest.raises(RuleError, match=sentence) as caught:
        hunt(Rules(answer_request_vote=forget), seeds=3, cores=cores, on_progress=silent)
    assert frames_below(caught.value) <= 7


# ---- what rules write


@pytest.mark.parametrize(
    "place, value, told",
    [
        ("commit_index", None, "wrote me.commit_index = None;.* int"),
        ("commit_index", 1.0, "wrote me.commit_index = 1.0;.* int"),
        ("commit_index", True, "wrote me.commit_index = True;.* int"),
        ("commit_index", -1, "wrote me.commit_index = -1;.* negative"),
        ("current_term", "2", "wrote me.current_term = '2';.* int"),
        ("voted_for", 1, "wrote me.voted_for = 1;.* str or None"),
        ("votes", ["S1"], r"wrote me.votes = \['S1'\];.* set of str"),
        ("deadline_ms", "soon", "wrote me.deadline_ms = 'soon';.* number"),
        ("id", "S9", "wrote me.id = 'S9';.* must not write.*"),
        ("now_ms", 0.0, "wrote me.now_ms = 0.0;.* must not write.*"),
    ],
)
def test_a_wrong_type_in_the_state_is_reported(place: str, value: object, told: str) -> None:
    def mine(me: NodeState) -> None:
        setattr(me, place, value)

    with pytest.raises(
        RuleError,
        match=rf"^the rule advance_commit_index \(.*mine\) {told} \(defined in line \d+ of ",
    ):
        Cluster(size=3, seed=1, rules=Rules(advance_commit_index=mine)).run_for(1_000)


def test_a_wrong_type_in_the_log_is_reported() -> None:
    def mine(me: NodeState) -> None:
        me.log.append(Entry(term=True))

    with pytest.raises(RuleError, match=r"term is True.* int"):
        Cluster(size=3, seed=1, rules=Rules(advance_commit_index=mine)).run_for(1_000)


def believing_every_reply():
    """A run whose leader takes matchIndex from each successful reply, and the values
    that it lost.
    """
    lowered = []

    def mine(me, reply):
        progress = me.progress.get(reply.follower_id)
        before = progress.match_index if progress else 0
        handle_append_entries_reply(me, reply)
        if progress and me.leader_state and reply.term == me.current_term and reply.success:
            progress.match_index = reply.match_index
            lowered.extend([before] * (progress.match_index < before))

    cluster = Cluster(size=3, seed=1, rules=Rules(handle_append_entries_reply=mine))
    for source, target in permutations(cluster.server_ids, 2):
        cluster.set_link(source, target, duplication=0.5, reordering=0.5)
    for number in range(1, 30):
        cluster.submit("SET x 1", client=f"C{number}")
        cluster.run_for(100)
    return cluster, lowered


def test_a_late_reply_lowers_match_index_in_a_literal_copy_of_figure_2_and_is_reported() -> None:
    cluster, lowered = believing_every_reply()
    assert lowered
    assert cluster.violations[0].property == "Monotonic Match"


# ---- processes


DEBUGGED = """
import sys
from raftcore import Cluster, Rules
def forever(me, request):
    while True:
        pass
try:
    Cluster(size=3, seed=1, rules=Rules(answer_request_vote=forever)).run_for(1_000)
except Exception as error:
    print(error)
sys.settrace(lambda frame, event, about: None)
Cluster(size=1)
"""


@pytest.mark.slow
def test_a_debugger_can_be_used_after_a_rule_that_does_not_return() -> None:
    where = {**os.environ, "PYTHONPATH": str(ROOT)}
    done = subprocess.run(
        [sys.executable, "-c", DEBUGGED],
        env=where,
        timeout=60,
        check=True,
        capture_output=True,
        text=True,
    )
    assert done.stdout == Mentions("answer_request_vote (forever) … not returned")


HUNT = """
import multiprocessing, time
from raftcore import Rules
from raftcore.fuzz import hunt, silent
def sleep(me, request):
    if multiprocessing.parent_process():
        time.sleep(1_000)
    return Rules().answer_request_vote(me, request)
if __name__ == "__main__":
    hunt(Rules(answer_request_vote=sleep), cores=2, on_progress=silent)
"""


@pytest.mark.slow
@pytest.mark.skipif(
    not Path("/proc/self/task").exists(), reason="children are found by way of /proc"
)
def test_workers_end_when_their_parent_is_killed(tmp_path: Path) -> None:
    (tmp_path / "script.py").write_text(HUNT)
    where = {**os.environ, "PYTHONPATH": str(ROOT)}
    with subprocess.Popen(
        [sys.executable, "script.py"], cwd=tmp_path, stdout=subprocess.PIPE, env=where
    ) as parent:
        children: list[int] = []
        while len(children) < 3:  # two workers, and the resource tracker of multiprocessing
            assert parent.poll() is None, "the hunt ended"
            threads = Path(f"/proc/{parent.pid}/task").glob("*/children")
            children = [int(word) for thread in threads for word in thread.read_text().split()]
            time.sleep(0.1)
        parent.send_signal(signal.SIGKILL)
    deadline = time.monotonic() + 60
    while any(Path(f"/proc/{child}").exists() for child in children):
        assert time.monotonic() < deadline, "workers were left"
        time.sleep(0.1)
