"""A Raft runs as a process that speaks lines of JSON."""

import gc
import json
import re
import signal
import subprocess
import sys

import jsonschema
import msgspec
import psutil
import pytest
from helpers.needs import needs_posix
from helpers.paths import PLAIN_RAFT_PROGRAM, ROOT
from helpers.schemas import is_published
from helpers.waiting import LIMIT_S, wait_until
from solutions.plain_raft import PlainRaft

from raftcore import Cluster, ConfigError, RuleError
from raftcore.errors import UnknownRulesError
from raftcore.nodes import Program
from raftcore.nodes.node import step_node
from raftcore.nodes.protocol import ELECTION, Output
from raftcore.nodes.wire import input_from_json, json_schema, output_from_json, validated_copy
from raftcore.vocabulary.events import NodeStarted, Printed

STATE = (
    '{"role":"follower","current_term":0,"voted_for":"","leader_id":null,"commit_index":0,'
    '"last_log_index":0}'
)
STARTED = f'{{"state":{STATE},"send":null,"timers":[{{"name":"tick","after_ms":100}}]}}'
GUIDE = (ROOT / "docs/your_raft/write.md").read_text(encoding="utf-8")
REFERENCE = (ROOT / "docs/your_raft/reference/protocol.md").read_text(encoding="utf-8")


def script(after_start: str, timeout_s: float = LIMIT_S) -> Program:
    """A program that starts well, reads its timer, and then does this."""
    text = f"echo $$ >&2; read line; echo '{STARTED}'; read line; {after_start}"
    return Program(["sh", "-c", text], timeout_s)


def process_ids(cluster: Cluster) -> list[int]:
    return [
        int(event.text)
        for event in cluster.trace
        if type(event) is Printed and event.text.isdecimal()
    ]


def running(ids: list[int]) -> list[int]:
    def runs(process: int) -> bool:
        try:
            return psutil.Process(process).status() != psutil.STATUS_ZOMBIE
        except psutil.NoSuchProcess:
            return False

    return [*filter(runs, ids)]


@pytest.mark.slow
@needs_posix("programs")
def test_a_program_gives_the_trace_of_the_same_node_in_python():
    program = Program(PLAIN_RAFT_PROGRAM)
    traces = []
    for node in (program, PlainRaft):
        with Cluster(size=3, node=node) as cluster:
            cluster.client("C1").set("x", "ü\n" * 200_000)  # more than a pipe holds
            leader = cluster.leader
            cluster.take_snapshot(leader)
            cluster.run_for(10)
            cluster.crash(leader)
            cluster.restart(leader)
            cluster.client("C1").get("x")
            traces.append([event for event in cluster.trace if type(event) is not NodeStarted])
    assert traces[0] == traces[1]


@pytest.mark.parametrize(
    "program, problem",
    [
        (
            script("echo panic >&2; exit 3"),
            "code 3 and printed `panic`",
        ),
        (
            script("(echo panic; yes frame | head -30000; echo IndexError) >&2; exit 1"),
            "code 1 and printed `panic frame .* … .* frame IndexError`",
        ),
        (script("kill -9 $$"), "signal 9"),
        (script("echo debug; cat"), "wrote `debug`"),
        (script("printf '\\377\\n'; cat"), "one line of JSON"),
        (script("echo '{}'; cat"), "answered `{}`.* missing required field `state`"),
        (script(f"""echo '{{"state":{STATE},"sends":[]}}'; cat"""), "unknown field `sends`"),
        (script(f"printf '%s\\nmore\\n' '{STARTED}'; cat"), "wrote `more` after its answer"),
        pytest.param(script("cat >&2", 2), "wrote nothing in 2 s.* flush", marks=pytest.mark.slow),
        pytest.param(script("yes >&2", 2), "wrote nothing in 2 s", marks=pytest.mark.slow),
        pytest.param(script("printf x; cat", 2), "`x` without a newline", marks=pytest.mark.slow),
    ],
)
@needs_posix("programs")
def test_a_bad_answer_gets_one_sentence_and_the_run_can_be_viewed(program, problem):
    sent = 'its timer "tick"'
    with Cluster(size=2, node=program) as cluster:
        with pytest.raises(RuleError, match=f"^S1: sh -c .*{problem}.*{sent}") as raised:
            cluster.run_for(200)
        assert "\n" not in str(raised.value)
        assert running(process_ids(cluster)) == process_ids(cluster)[1:]
        assert cluster.trace.view_at(50).servers["S1"].alive


@needs_posix("programs")
def test_a_program_that_does_not_start_ends_those_that_did(tmp_path):
    nodes = {"S1": Program(["sh", "-c", f"echo $$ > {tmp_path}/id; read l; echo '{STARTED}'; cat"])}
    with pytest.raises(RuleError, match=r"^S2: ./missing can't be started in .*build it first"):
        Cluster(size=2, node=nodes | {"S2": Program("./missing")})
    assert running([int((tmp_path / "id").read_text())]) == []


@pytest.mark.parametrize(
    "command, text, mode, cause",
    [
        ("./raft", "#!/bin/sh\n", 0o644, r"chmod \+x ./raft"),
        ("./raft", "#!/missing/python\n", 0o755, "interpreter.*/missing/python"),
        ("./raft", "#!/bin/sh\r\n", 0o755, r"interpreter.*/bin/sh\\r"),
        ("./raft", "print(1)\n", 0o755, "not a program for this system"),
        ("raft", "#!/bin/sh\n", 0o755, 'PATH.*"./raft"'),
        ("no-such-interpreter raft", "", 0o644, "no-such-interpreter is not on the PATH"),
        ("./", "", 0o644, "folder"),
    ],
)
@needs_posix("programs")
def test_a_program_that_does_not_start_gets_the_real_cause(
    tmp_path, monkeypatch, command, text, mode, cause
):
    (tmp_path / "raft").write_text(text)
    (tmp_path / "raft").chmod(mode)
    monkeypatch.chdir(tmp_path)
    with pytest.raises(RuleError, match=f"can't be started in .*: .*{cause}") as raised:
        Cluster(size=1, node=Program(command))
    assert "build it first" not in str(raised.value)


@pytest.mark.parametrize("command", [[], "", "./bob's-raft", None, [1], 5])
def test_what_is_no_command_is_refused(command):
    with pytest.raises(ConfigError, match="is not a command"):
        Program(command)


@needs_posix("programs")
def test_a_crash_ends_one_process_and_the_end_of_the_cluster_all():
    cluster = Cluster(size=3, node=script("cat"))
    ids = process_ids(cluster)
    cluster.crash("S2")
    assert running(ids) == [ids[0], ids[2]]
    cluster.restart("S2")
    ids = process_ids(cluster)
    assert len(running(ids)) == 3
    del cluster
    gc.collect()
    assert running(ids) == []


@pytest.mark.parametrize("is_closed", [True, False])
@needs_posix("programs")
def test_a_program_cleans_up_at_the_end_but_not_in_a_crash(tmp_path, monkeypatch, is_closed):
    monkeypatch.setattr("raftcore.nodes.program.GRACE_S", 60)
    cluster = Cluster(size=3, node=script(f"touch {tmp_path}/$$"))
    ids = process_ids(cluster)
    cluster.crash("S2")
    if is_closed:
        cluster.close()
    else:
        del cluster
        gc.collect()
    assert {int(file.name) for file in tmp_path.iterdir()} == {ids[0], ids[2]}


@needs_posix("programs")
def test_a_program_that_ignores_the_end_of_its_input_is_awaited_only_once(tmp_path, monkeypatch):
    program = script(f"sleep 20; touch {tmp_path}/awaited")
    for grace_s in (0.01, 60):
        monkeypatch.setattr("raftcore.nodes.program.GRACE_S", grace_s)
        Cluster(size=1, node=program).close()
    assert not (tmp_path / "awaited").exists()


@needs_posix("programs")
def test_closing_ends_what_a_program_has_started():
    with Cluster(
        size=1, node=script(f"sleep {2 * LIMIT_S} & echo $! >&2; echo '{STARTED}'; wait")
    ) as cluster:
        cluster.run_for(100)
        assert len(running(process_ids(cluster))) == 2
    wait_until(lambda: not running(process_ids(cluster)))


@pytest.mark.slow
@needs_posix("programs")
def test_programs_end_when_python_is_killed():
    # on Linux also one that does not notice the end of its input
    program = script("exec sleep 20" if sys.platform == "linux" else "cat")
    code = (
        "import os; from raftcore import Cluster; from raftcore.nodes import Program\n"
        f"cluster = Cluster(size=1, node={program!r})\n"
        "print(cluster.trace[0].text, flush=True); os.kill(os.getpid(), 9)"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, check=False)
    assert done.returncode == -signal.SIGKILL
    psutil.wait_procs(map(psutil.Process, running([int(done.stdout)])), timeout=5)
    assert running([int(done.stdout)]) == []


@needs_posix("programs")
def test_a_scenario_never_starts_a_program():
    with (
        Cluster(size=1, node=script("cat")) as cluster,
        pytest.raises(UnknownRulesError),
    ):
        Cluster.from_scenario(cluster.scenario)


# ---- the specification


def test_the_published_schema_is_current():
    assert is_published(json_schema(), "your_raft/reference/nodes.schema.json"), "run make tidy"


def comparable(output: Output) -> Output:
    """Without random timeouts, the progress of servers that do not lead, and replaced records."""
    state = output.state
    if state.role.value != "leader":
        state = msgspec.structs.replace(state, next_index=None, match_index=None)
    timers = [
        (timer.name, timer.name == ELECTION and timer.after_ms is None) for timer in output.timers
    ]
    return msgspec.structs.replace(output, state=state, timers=timers)


def test_the_exchange_in_the_guide_is_that_of_a_correct_node_and_fits_the_schema():
    exchanges = re.findall(r"```text\n> (.*?)\n< (.*?)```", REFERENCE, re.DOTALL)
    assert len(exchanges) == 8
    validator = jsonschema.Draft202012Validator(json_schema())
    validator.check_schema(validator.schema)
    node = PlainRaft()
    for given, answer in exchanges:
        for line in (given, answer):
            validator.validate(json.loads(line))
        output = validated_copy(step_node(node, input_from_json(given)))
        assert comparable(output) == comparable(output_from_json(answer))


def escaped(string: re.Match[str]) -> str:
    return '"' + "".join(f"\\u{ord(char):04x}" for char in string[1]) + '"'


@pytest.mark.parametrize(
    "spell",
    [
        lambda line: json.dumps(json.loads(line, parse_int=float)),
        lambda line: re.sub(r"(?<= )([1-9]\d*)(?=[,}])", r"\g<1>0E-1", line),
        lambda line: json.dumps(json.loads(line), sort_keys=True),
        lambda line: re.sub(r'"([^"]*)"', escaped, line),
        lambda line: f" \t{line}\r",
    ],
    ids=["floats", "exponents", "type last", "escapes", "white space"],
)
def test_each_spelling_that_the_schema_accepts_gives_the_same_output(spell):
    schema = jsonschema.Draft202012Validator(json_schema())
    for answer in re.findall(r"\n< (.*?)```", REFERENCE, re.DOTALL):
        line = spell(json.dumps(json.loads(answer)))
        schema.validate(json.loads(line))
        assert repr(output_from_json(line)) == repr(output_from_json(answer))


@pytest.mark.parametrize("term", ["1.5", '"1"', "true", "-1.0", "1e30", "1e999"])
def test_a_term_that_the_schema_refuses_is_refused(term):
    line = STARTED.replace('"send":null,', "").replace('term":0', f'term":{term}')
    assert not jsonschema.Draft202012Validator(json_schema()).is_valid(json.loads(line))
    with pytest.raises(msgspec.ValidationError, match="current_term"):
        output_from_json(line)


def test_the_python_node_in_the_guide_runs():
    names = {}
    exec(
        next(
            block
            for block in re.findall(r"```python\n(.*?)```", GUIDE, re.DOTALL)
            if "class" in block
        ),
        names,
    )
    cluster = names["cluster"]
    assert cluster.violations == ()
    assert [event for event in cluster.trace if type(event) is Printed]
