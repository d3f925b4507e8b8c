"""What any story has, and how long it is. `tests/wording` judges whether its sentences are true."""

import re
from functools import cache
from random import Random

import pytest
from helpers.recorded_runs import every_run, run_of
from helpers.seeds import seeds

from raftcore import PRODUCTION, Cluster, Config
from raftcore.course import can_arise
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import MessageAction, Submit, TimeOut
from raftcore.vocabulary.initial_logs import FIGURE_7
from widgets import Story

CONFIGS = Config(), PRODUCTION, Config(snapshot_every=16)

everyday_runs = pytest.mark.parametrize("seed", seeds(24, weekly=300))


@cache
def everyday_run(seed: int) -> Cluster:
    """Some writes, one fault, more commands, its repair, and a read."""
    random = Random(seed)
    cluster = Cluster(random.choice((3, 5)), seed, random.choice(CONFIGS))
    for value in range(random.randint(1, 12)):
        cluster.client("C1").set("x", value)
    name = random.choice([cluster.leader, *cluster.followers[:1]])
    fault, repair = random.choice(
        [
            (cluster.crash, cluster.restart),
            (cluster.pause, cluster.resume),
            (cluster.isolate, lambda _: cluster.heal()),
        ]
    )
    cluster.submit("APPEND x a", client="C2")
    cluster.run_for(random.choice((0, 25, 100)))
    fault(name)
    cluster.run_for(random.choice((0, 800)))
    for value in range(random.randint(0, 12)):
        cluster.client("C1").set("y", value)
    cluster.run_for(1)
    repair(name)
    cluster.run_for(800)
    cluster.client("C1").get("x")
    return cluster


@everyday_runs
def test_an_everyday_run_has_one_step_before_its_first_disturbance_and_at_most_15(seed):
    cluster = everyday_run(seed)
    steps = Story("A run", cluster).steps
    submit_ms = cluster.recording.operations.query("client == 'C2'").called_at_ms.min()
    opening = [step.caption for step in steps if step.at_ms < submit_ms]
    assert len(opening) == 1 or any("is split" in caption for caption in opening)
    assert len(steps) <= 15


@everyday_runs
def test_each_write_is_committed_at_a_step_or_is_counted(seed):
    """`tests/wording` judges that no count is too high."""
    cluster = everyday_run(seed)
    steps = Story("A run", cluster).steps
    entries = cluster.recording.entries
    writes = entries[entries.command.astype(str).str.match("SET|APPEND")]
    times = {step.at_ms for step in steps if re.search(r"so S\d commits", step.caption)}
    untold_count = sum(at_ms not in times for at_ms in writes.committed_at_ms.dropna())
    text = " ".join(step.caption for step in steps)
    counts = re.findall(r"(\d+) writes are committed", text)
    names = re.findall(r"In between, (“[^.]*”) (?:is|are) committed", text)
    assert sum(map(int, counts)) + "".join(names).count("“") >= untold_count


@every_run
def test_each_fault_and_each_new_leader_has_a_step_at_its_own_time(seed):
    cluster = run_of(seed)
    times = [step.at_ms for step in Story("A run", cluster).steps]
    assert times == sorted(set(times))
    actions = [event for event in cluster.trace if type(event) is ev.Acted]
    minor = Submit | MessageAction | TimeOut
    expected = {event.at_ms for event in actions if not isinstance(event.action, minor)}
    leaderships = cluster.recording.leaderships
    assert {*expected, *leaderships.from_ms} <= set(times)


@every_run
def test_a_step_marks_what_it_names_and_cites_a_section_only_once(seed):
    steps = Story("A run", run_of(seed)).steps
    for step in steps:
        if match := re.fullmatch(r"(S\d) (?:appends|leads|crashes)[^.]*\.", step.caption):
            assert match[1] in step.servers
        if match := re.fullmatch(
            r"A majority [^.]* entry (\d+), so \S+ commits it\.", step.caption
        ):
            assert step.entry == int(match[1])
    citations = re.findall(
        r"(?:§|Thesis )[\d.]+$", "\n".join(it.caption for it in steps), re.MULTILINE
    )
    assert len(citations) == len(set(citations))
    assert not any(step.caption.endswith("Figure 2") for step in steps)


@pytest.mark.parametrize(
    "logs",
    [
        FIGURE_7,
        {"S1": "1 2 4", "S2": "1 2", "S3": "1 2", "S4": "1", "S5": "1 3"},
        {"S1": "1 1 1 3 3", "S2": "1 1 2", "S3": "1 1 1"},
    ],
)
def test_an_exam_answer_has_each_leader_and_where_each_log_ends_but_no_clients(logs):
    answer = can_arise(logs)
    text = " ".join(answer.text.split())
    assert not re.search(r"SET|C\d|§|can answer", text)
    for leadership in answer.cluster.recording.leaderships.itertuples():
        assert f"{leadership.leader} leads term {leadership.term}" in text
    for name, server in answer.cluster.servers.items():
        index = len(server.log)
        own_append = rf"{name} appends entr\S+ (?:\d+–)?{index}\b"
        assert re.search(
            rf"{own_append}|(?:All servers|{name}[^.]*) ha\w+ the same entry {index}", text
        )
