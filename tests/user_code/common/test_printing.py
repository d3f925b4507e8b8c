"""`print` and `breakpoint` work alike in every kind of code that a user writes."""

import io
import pdb  # noqa: T100  the tests answer its prompt
import sys
import threading
from bdb import Bdb
from concurrent.futures import ThreadPoolExecutor
from contextlib import redirect_stdout

import pytest
from msgspec.structs import asdict
from solutions.plain_raft import PlainRaft

from raftcore import Cluster, Recording, RequestVoteReply, Rulebook, Rules
from raftcore._support.console import MAX_PRINTED, Capture, call_unattended, unattended
from raftcore.errors import RuleError
from raftcore.fuzz import hunt, silent
from raftcore.vocabulary.events import ClientPrinted, Printed
from widgets import Lab
from widgets.play.pacer import ThreadPacer

RAFT = Rules()


def with_rule(act):
    def mine(me, request):
        act()
        return RAFT.answer_request_vote(me, request)

    return {"rules": Rules(answer_request_vote=mine)}


def with_command(act):
    def touch(store):
        act()
        store["x"] = 1

    return {"commands": [touch]}


def with_invariant(act):
    def holds(store):
        act()
        return "z" not in store

    return {"invariants": [holds]}


def with_program(act):
    async def worker(client):
        await client.set("y", 1)
        act()

    return {"workload": worker}


def with_node(act):
    class Mine(PlainRaft):
        def on_start(self, saved):
            act()
            super().on_start(saved)

    return {"node": Mine}


every_kind = pytest.mark.parametrize(
    "kind", [with_rule, with_command, with_invariant, with_program, with_node]
)


def run(code):
    workload = code.pop("workload", None)
    cluster = Cluster(size=3, seed=2, **code)
    cluster.run_until_elected()
    if workload:
        cluster.start_workload(workload, clients=1)
    if "commands" in code:
        cluster.client("C1").call("touch")
    cluster.client("C1").set("x", 2)
    cluster.run_for(300)
    return cluster


def hello():
    print("hello")


def hello_and_stop():
    print("hello")
    breakpoint()  # noqa: T100  it is under test


@pytest.fixture
def stops(monkeypatch):
    """The name of the function in which each breakpoint stopped."""
    names = []
    monkeypatch.setattr(
        sys, "breakpointhook", lambda: names.append(sys._getframe(1).f_code.co_name)
    )
    return names


@every_kind
def test_lines_are_recorded_and_shown_and_breakpoints_stop(kind, stops, capsys, tmp_path):
    before = sys.stdout, sys.stderr, sys.breakpointhook
    cluster = run(kind(hello_and_stop))
    assert (sys.stdout, sys.stderr, sys.breakpointhook) == before
    assert set(stops) == {"hello_and_stop"}
    assert capsys.readouterr().out == "hello\n" * len(stops)
    cluster.recording.save(tmp_path / "run.parquet")
    table = Recording.load(tmp_path / "run.parquet").printed
    assert list(table["text"]) == ["hello"] * len(stops)
    who, other = ("client", "server") if kind is with_program else ("server", "client")
    assert table[who].notna().all()
    assert table[other].isna().all()


@every_kind
def test_printing_changes_nothing_else(kind):
    cluster = run(kind(hello))
    others = [event for event in cluster.trace if not isinstance(event, Printed | ClientPrinted)]
    assert others == list(run(kind(lambda: None)).trace)
    assert not cluster.violations


@every_kind
def test_a_fork_has_the_lines_but_repeats_no_output_or_breakpoint(kind, stops, capsys):
    cluster = run(kind(hello_and_stop))
    stops.clear()
    capsys.readouterr()
    assert list(cluster.fork().trace) == list(cluster.trace)
    assert (stops, capsys.readouterr().out) == ([], "")


@every_kind
def test_a_playing_lab_only_records(kind, stops, capsys):
    runs = []
    ThreadPacer(lambda _woken: runs.append(run(kind(hello_and_stop)))).join()
    assert len(runs[0].recording.printed)
    assert (stops, capsys.readouterr().out) == ([], "")


@pytest.mark.filterwarnings("ignore::UserWarning")  # one run exercises little
@every_kind
def test_a_hunt_shows_nothing_and_never_stops(kind, stops, capsys):
    code = kind(hello_and_stop)
    if kind is with_command:
        code["requests"] = ["TOUCH"]
    if kind is with_invariant:
        code["requests"] = ["SET x 1"]
    assert hunt(**code, faults="crashes", seeds=1, cores=1, on_progress=silent) is None
    assert not stops
    assert "hello" not in capsys.readouterr().out


@pytest.fixture
def debugger(monkeypatch):
    """Makes breakpoints open pdb, which reads from `sys.stdin`."""
    tracer = sys.gettrace()  # of a coverage tool, which pdb removes
    monkeypatch.setattr(
        sys,
        "breakpointhook",
        lambda: pdb.Pdb(nosigint=True, readrc=False).set_trace(sys._getframe(1)),
    )
    yield
    sys.settrace(tracer)


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.usefixtures("debugger")
def test_the_timeout_waits_for_a_debugger(monkeypatch):
    answers = "import time; time.sleep(1.5)\n" + "continue\n" * 20
    monkeypatch.setattr(sys, "stdin", io.StringIO(answers))
    rules = Rulebook(everywhere=with_rule(hello_and_stop)["rules"], timeout_s=0.3)
    assert run({"rules": rules}).leader


@pytest.mark.usefixtures("debugger")
@every_kind
def test_a_debugger_shows_its_prompt_and_the_call_continues(kind, monkeypatch, capsys):
    def act():
        secret = 6 * 7  # noqa: F841  the debugger reads it
        breakpoint()  # noqa: T100  it is under test
        print("hello")

    monkeypatch.setattr(sys, "stdin", io.StringIO("p secret\ncontinue\n" * 20))
    cluster = run(kind(act))
    assert "(Pdb) 42" in capsys.readouterr().out
    assert any(text.endswith("hello") for text in cluster.recording.printed["text"])
    assert cluster.fork().now_ms == cluster.now_ms


@pytest.mark.usefixtures("debugger")
@every_kind
def test_pdb_never_stops_in_a_hidden_run(kind, monkeypatch):
    monkeypatch.setattr(sys, "stdin", io.StringIO("continue\n" * 20))
    methods = dict(vars(Bdb))
    with unattended():
        run(kind(lambda: pdb.Pdb().set_trace()))
    assert sys.stdin.tell() == 0
    assert vars(Bdb) == methods


@pytest.mark.usefixtures("debugger")
def test_a_breakpoint_that_was_set_at_the_prompt_stops_only_in_attended_calls(monkeypatch, capsys):
    def double(number):
        return 2 * number

    monkeypatch.setattr(sys, "stdin", io.StringIO("tbreak double\ncontinue\nargs\ncontinue\n"))
    breakpoint()  # noqa: T100  it is under test
    call_unattended(double, 1)
    Capture().call(double, 2)
    assert "number = 2" in capsys.readouterr().out


def test_a_debuggers_thread_can_list_the_cluster_while_a_rule_is_stopped(monkeypatch):
    monkeypatch.setattr("raftcore.cluster.api.cluster.REPR_WAIT_S", 0.001)
    texts = []
    with ThreadPoolExecutor(1) as debugger_thread:

        def list_variables():
            texts.append(debugger_thread.submit(repr, cluster).result(timeout=30))

        cluster = Cluster(size=3, **with_rule(list_variables))
        cluster.run_until_elected()
    assert "servers=3" in texts[0]


def test_a_click_only_records(stops, capsys):
    with Lab(Cluster(3, seed=2, **with_rule(hello_and_stop)), playing=False) as lab:
        for _ in range(20):
            lab._timeline._on_message(None, {"type": "StepForward"}, [])
        assert len(lab.cluster.recording.printed)
    assert (stops, capsys.readouterr().out) == ([], "")


def test_a_line_has_the_server_and_the_time_of_its_call():
    def mine(me, request):
        print(me.id, me.now_ms)
        return RAFT.answer_request_vote(me, request)

    table = run({"rules": Rules(answer_request_vote=mine)}).recording.printed
    assert list(table["text"]) == [f"{row.server} {row.at_ms}" for row in table.itertuples()]


def test_every_rule_may_print_under_faults():
    def talking(rule):
        def mine(*arguments):
            hello()
            return rule(*arguments)

        return mine

    rules = Rules(**{name: talking(rule) for name, rule in asdict(RAFT).items()})
    assert hunt(rules, seeds=2, cores=1, on_progress=silent) is None


def test_a_reference_rule_is_silent(stops, capsys):
    reference = with_rule(hello_and_stop)["rules"]
    mine = with_rule(lambda: None)["rules"]
    cluster = run({"rules": Rulebook(everywhere=mine, reference=reference)})
    assert (stops, capsys.readouterr().out, len(cluster.recording.printed)) == ([], "", 0)


def test_a_rule_that_fails_keeps_the_start_of_its_output():
    def fail():
        print("x" * 2 * MAX_PRINTED)
        raise ValueError

    cluster = Cluster(size=3, **with_rule(fail))
    with pytest.raises(RuleError):
        cluster.run_until_elected()
    assert cluster.trace[-1].text == "x" * MAX_PRINTED + "…"


def test_a_fork_from_a_savepoint_records_its_own_lines(monkeypatch):
    monkeypatch.setattr("raftcore.cluster.engine.simulation.SAVEPOINT_EVERY", 50)
    cluster = run(with_command(hello))
    fork = cluster.fork()
    fork.client("C1").call("touch")
    fork.run_for(300)
    assert (len(cluster.recording.printed), len(fork.recording.printed)) == (3, 6)


def test_other_threads_print_stop_and_redirect_as_usual(stops, capsys):
    began = threading.Event()
    may_end = threading.Event()
    lab = threading.Thread(target=call_unattended, args=[lambda: (began.set(), may_end.wait())])
    lab.start()
    began.wait()
    try:
        hello_and_stop()
        with redirect_stdout(io.StringIO()) as redirected:
            Capture().call(print, "redirected")
            may_end.set()
            lab.join()
    finally:
        may_end.set()
    print("afterwards")
    assert stops == ["hello_and_stop"]
    assert redirected.getvalue() == "redirected\n"
    assert capsys.readouterr().out == "hello\nafterwards\n"


def test_the_text_of_a_counterexample_neither_prints_nor_stops(stops, capsys):
    def grant_all(me, request):
        hello_and_stop()
        return RequestVoteReply(me.current_term, me.id, vote_granted=True)

    found = hunt(Rules(answer_request_vote=grant_all), cores=1, on_progress=silent)

    assert found
    assert str(found)
    assert stops == []
    assert "hello" not in capsys.readouterr().out
