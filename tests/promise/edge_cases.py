"""Random faults under unusual settings, the limits of arguments, and tables of unfinished runs."""

from pathlib import Path

import pandas as pd
from helpers.public_interface import own_members

from promise.facts import Facts, lines, outcome, run_summary, summary
from promise.runs import PRESETS, SETTINGS, common_names
from promise.tables import ONLY_TYPES
from raftcore import PRODUCTION, Cluster, Config, Recording
from raftcore.course.classroom.teacher.course_file import load_course

NUMBERS = (-1, 0, 0.5, 1, 2, 1_000)

CALLS_WITH_A_NUMBER = """
    set_link("S1", "S2", loss=number)
    set_link("S1", "S2", delay_ms=(number, number))
    set_disk("S1", sync_ms=number)
    set_disk("S1", capacity_bytes=number)
    set_clock_rate("S1", number)
    set_timers({"S1": number})
    start_workload(clients=number)
    start_workload(rate=number)
    start_workload(read_share=number)
    start_workload(keys=number)
    start_nemesis(every_ms=number)
    start_nemesis(duration_ms=number)
    start_nemesis(leader_share=number)
"""

SERVER_METHODS = """
    crash restart pause resume time_out isolate cut mend partition set_link set_disk flip_bit
    take_snapshot transfer_leadership create_server add_server remove_server change_membership
"""

SERVER_ARGUMENTS = ("", '"S1"', '"S2"', '"S9"', '"C1"', '"S1", "S1"', '"S1", "S2"', "[]", "None")

OTHER_CALLS = """
    set_config(pre_vote=True)
    client().set("a", 1), cluster.servers["S1"].log[::2]
    servers["S1"].log.to_pandas().index.tolist()
"""

COURSE = """
title = "Raft"
seed = {seed}
students = [{{ id = "ada" }}]
assignments = [{{ name = "rules", exercises = ["01"], weight = {weight} }}]
overrides = [{{ student = "ada", assignment = "rules", points = {points}, reason = "Late." }}]
"""


def combination_facts() -> Facts:
    for seed, settings in enumerate(lines(SETTINGS)):
        arguments = {"size": 3, "seed": seed} | eval(f"dict({settings})", dict(PRESETS))
        with Cluster(**arguments) as cluster:
            cluster.run_until_elected()
            cluster.start_workload(rate=200, read_share=0.9)
            cluster.run_for(60)
            cluster.start_workload(requests=["GET a", "GET a", "APPEND a b"], rate=15)
            for kind in ("delay", "loss", "pause", "partition", "crash"):
                cluster.start_nemesis(kind, every_ms=100)
                cluster.run_for(250)
            yield f"random faults with {settings}", run_summary(cluster)
    for kind in ("crash", "pause", "partition"):
        with Cluster(7, config=PRODUCTION, loss=0.3) as cluster:
            cluster.pause("S1")
            cluster.crash("S2")
            cluster.start_nemesis(kind, every_ms=400, duration_ms=300)
            cluster.run_for(8_000)
            yield f"random {kind} on top of other faults", run_summary(cluster)


def limit_facts() -> Facts:
    for name in Config.__struct_fields__:
        for value in (*NUMBERS, (0, 0), (100, 100)):
            expression = f"Config({name}={value}).{name}"
            result = outcome(expression, common_names())
            if not result.startswith("raises"):  # a release may accept more
                yield expression, result
    for call in lines(CALLS_WITH_A_NUMBER):
        for number in NUMBERS:
            yield from call_outcome(call.replace("number", str(number)))
    for method in SERVER_METHODS.split():
        for arguments in SERVER_ARGUMENTS:
            yield from call_outcome(f"{method}({arguments})")
    for call in lines(OTHER_CALLS):
        yield from call_outcome(call)
    yield from course_facts()


def course_facts() -> Facts:
    file = Path("course.toml")
    defaults = {"seed": 1, "weight": 1, "points": 0}
    for name in defaults:
        for number in NUMBERS:
            file.write_text(COURSE.format_map(defaults | {name: number}), encoding="utf-8")
            names = {"load_course": load_course, "file": file}
            yield f"a course with {name} = {number}", outcome("load_course(file).title", names)
    text = COURSE.format_map(defaults).replace("seed = 1", "")
    file.write_text(text, encoding="utf-8-sig", newline="\r\n")
    yield "the default seed of a course from Notepad", load_course(file).seed


def call_outcome(call: str) -> Facts:
    with Cluster(3) as cluster:
        cluster.time_out("S1")
        cluster.run_for(100)
        try:
            result = outcome(f"cluster.{call}", {"cluster": cluster})
        except TypeError:  # the method takes another number of arguments
            return
    yield call, result


def unfinished_table_facts() -> Facts:
    with Cluster(3, config=PRODUCTION) as cluster:
        cluster.submit("SET a 1")
        cluster.time_out("S1")
        cluster.time_out("S2")
        yield from column_facts("during pre-votes", cluster)
    with Cluster(4) as cluster:
        yield from column_facts("at the start", cluster)
        cluster.client().set("a", 1)
        cluster.submit("SET a 2")
        cluster.run_for(18)
        followers = cluster.followers
        cluster.isolate(cluster.leader)
        cluster.time_out(followers[0])
        cluster.time_out(followers[1])
        cluster.run_for(20)
        yield from column_facts("during a split vote", cluster)


def column_facts(moment: str, cluster: Cluster) -> Facts:
    for title in own_members(Recording):
        table = getattr(cluster.recording, title)
        if title == "events" or not isinstance(table, pd.DataFrame):  # a release may add events
            continue
        for name, column in table.items():
            if name not in ONLY_TYPES:
                yield f"{moment}: {title}.{name}", f"{column.dtype}, {summary(column.tolist())}"
