"""The documents are right: their Python examples run, and each `make` command in them exists."""

import re
from contextlib import closing
from functools import partial

import pytest
from helpers.needs import needs_pysyncobj
from helpers.paths import ROOT
from solutions.plain_raft import PlainRaft

from raftcore import PRODUCTION, Cluster, Config, UnknownOutcomeError
from raftcore._support.lab_files import LABS
from raftcore.course.challenges import CHALLENGES, verify
from raftcore.course.challenges.catalogue import BY_LAB
from raftcore.staging import cluster_with_leader
from raftcore.study import LocalProcesses

README = (ROOT / "README.md").read_text(encoding="utf-8")


def examples(text: str) -> list[str]:
    return re.findall(r"```python\n(.*?)```", text, re.DOTALL)


def test_readme_names_both_commands():
    start = README.partition("## Start")[2].partition("\n## ")[0]
    assert re.findall(r"^    make (\S+)", start, re.MULTILINE) == ["lab", "test"]


@pytest.mark.slow
def test_the_plot_in_the_readme_shows_data_at_once():
    *setup, last_line = examples(README)[0].splitlines()
    names: dict[str, object] = {}
    exec("\n".join(setup), names)
    with closing(names["lab"]), closing(eval(last_line, names)) as plot:
        shown = plot.data
    assert {"SET city Oslo", "SET color green"} <= set(shown["command"])
    assert set(shown["value"].dropna()) == {"Oslo", "green"}
    assert shown["commit_index"].max() == 4  # a no-op, a session and two writes


@pytest.mark.slow
def test_readme_examples_run(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    _, exercise, analysis, _ = examples(README)
    names: dict[str, object] = {}

    exec(exercise, names)
    points, most = re.search(r"(\d+) of (\d+) points", capsys.readouterr().out).groups()
    assert 0 < int(points) < int(most)

    exec(analysis, names)
    assert names["run"].elections["winner"].nunique() == 2


def test_the_test_in_the_readme_passes():
    (example,) = (code for code in examples(README) if "def test_failover" in code)
    names: dict[str, object] = {}
    exec(example, names)
    for seed in range(10):
        names["test_failover"](seed)


def test_the_example_story_is_written_and_its_captions_are_true(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    example, built_in = examples((ROOT / "docs/teach/stories.md").read_text(encoding="utf-8"))
    exec(built_in, {})
    names: dict[str, object] = {}
    exec(example, names)
    waiting, elected, written = (names["cluster"].fork(step.at_ms).view for step in names["steps"])
    assert (waiting.leader, elected.leader) == (None, names["leader"])
    assert all(
        one.encoded_store["x"] == one.log[3].command.value for one in written.servers.values()
    )
    assert (tmp_path / "first_write.html").is_file()


def test_python_page_examples_run(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    page = (ROOT / "docs" / "use" / "python.md").read_text(encoding="utf-8")
    *with_assertions, rule, search = examples(page)
    names: dict[str, object] = {}

    for example in with_assertions:
        exec(example, names)
    assert names["cluster"].violations == ()
    assert names["busy"].totals.commit_index > 100

    capsys.readouterr()
    exec(rule, names)
    assert f"print(broken.violations[0])\n# {capsys.readouterr().out}" in rule

    exec(search, names)
    assert names["found"].violation.property in ("Vote Once", "Votes Match Role")
    assert names["explored"].violation.property == "Votes Match Role"
    assert len(names["found"].scenario.actions) <= 4
    assert len(names["explored"].path) == 3


@pytest.mark.slow
def test_live_page_example_runs(capsys):
    [example] = examples((ROOT / "docs" / "use" / "live.md").read_text(encoding="utf-8"))
    exec(example, {})
    assert capsys.readouterr().out == "1\n"


def test_data_page_examples_run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    page = (ROOT / "docs" / "use" / "data.md").read_text(encoding="utf-8")
    names: dict[str, object] = {}
    for example in examples(page):
        exec(example, names)
    assert names["run"].now_ms == names["plot"].data["at_ms"].max() == 2_000
    assert (tmp_path / "run.html").is_file()


@pytest.mark.parametrize("config", [Config(), PRODUCTION])
@pytest.mark.parametrize("seed", range(1, 7))
def test_the_example_of_regions_is_true(seed: int, config: Config):
    page = (ROOT / "docs" / "use" / "studies.md").read_text(encoding="utf-8")
    (example,) = (code for code in examples(page) if "round_trips_ms" in code)
    names = {"Cluster": partial(Cluster, seed=seed, config=config)}
    exec(example, names)
    expected_ms = {("us", "us"): 3, ("us", "eu"): 73, ("eu", "us"): 143, ("eu", "eu"): 73}
    assert names["latency"].median().to_dict() == pytest.approx(expected_ms, abs=1)
    assert names["cluster"].client("C1").set("city", "Bern")
    with pytest.raises(UnknownOutcomeError):
        names["cluster"].client("C2").set("city", "Riga")


@pytest.mark.slow
def test_independent_crashes_favour_a_larger_cluster():
    page = (ROOT / "docs" / "use" / "studies.md").read_text(encoding="utf-8")
    (example,) = (code for code in examples(page) if "def crashing" in code)
    names = {"Cluster": Cluster}
    exec("from raftcore.study import *\nfrom widgets import figures", names)
    exec(example, names)
    shares = names["crashes"].groupby("size")["availability"].mean()
    # These are the binomial probabilities of a majority. Elections cost a little more.
    assert shares.to_dict() == pytest.approx({3: 0.844, 7: 0.929}, abs=0.04)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:longest_wait_ms largely")  # the page explains it
def test_studies_page_examples_run(tmp_path, monkeypatch):
    """With fewer runs, and in one process, since each takes a second to start."""
    monkeypatch.chdir(tmp_path)
    page = (ROOT / "docs" / "use" / "studies.md").read_text(encoding="utf-8")
    with LocalProcesses(1) as process:
        names: dict[str, object] = {"process": process}
        for example in examples(page):
            exec(re.sub(r"\b(seeds|continuations)=\d+", r"\1=2, executor=process", example), names)
    assert len(names["table"]) == 2
    assert names["table"]["failure"].isna().all()
    assert set(names["lossy"]["config"]) == {"Config()", "PRODUCTION"}
    assert names["lossy"]["failure"].isna().all()


@pytest.mark.slow
def test_planted_bugs_page_example_runs():
    [example] = examples(
        (ROOT / "docs" / "use" / "reference" / "planted_bugs.md").read_text(encoding="utf-8")
    )
    names: dict[str, object] = {}
    exec(example, names)
    assert names["cluster"].violations
    assert names["found"]


@needs_pysyncobj
def test_your_raft_examples_run(capsys):
    """Except the one that needs the reader's own program, and the test of the reader's Raft."""
    folder = ROOT / "docs" / "your_raft"
    node, watch, commands, _ = examples((folder / "write.md").read_text("utf-8"))
    two_leaders, etcd = examples((folder / "reference/implementations.md").read_text("utf-8"))
    exec(node + watch, {})
    exec(commands, {"Cluster": Cluster, "MyRaft": PlainRaft})
    assert capsys.readouterr().out.endswith(" ()\n")
    exec(two_leaders, {})
    assert two_leaders.rpartition("# ")[2].strip() in capsys.readouterr().out
    exec(etcd, {})


def test_challenges_page_examples_run():
    opened, checked, *_ = examples((ROOT / "docs/use/challenges.md").read_text(encoding="utf-8"))
    short, written = examples((ROOT / "docs/teach/challenges.md").read_text(encoding="utf-8"))
    names: dict[str, object] = {}
    exec(opened, names)
    names["cluster"] = CHALLENGES["Three split votes"].start(7)
    CHALLENGES["Three split votes"].solution(names["cluster"])
    exec(checked, names)
    assert names["result"].points == 10

    exec(short, names)
    with closing(names["lab"]):
        cluster = names["lab"].cluster
        cluster.isolate(cluster.leader)
        cluster.run_for(1_000)
    assert verify(cluster, names["spec"]).solved

    exec(written, names)
    cluster = cluster_with_leader(seed=3)
    names["solve"](cluster)
    assert verify(cluster, names["spec"]).points == 10


def test_challenges_page_lists_all():
    page = (ROOT / "docs/use/reference/challenges.md").read_text(encoding="utf-8")
    listed = {
        f"{number} {title}": table.strip().splitlines()[2:]
        for number, title, table in re.findall(r"## Lab (\d+): (.*)\n([^#]*)", page)
    }
    assert listed == {
        lab: [f"| {it.name} | {it.section} | {it.par} | {it.teaches} |" for it in challenges]
        for lab, challenges in BY_LAB.items()
    }
    for lab in BY_LAB:
        assert (LABS / f"{lab.lower().replace(' ', '_')}.ipynb").is_file()


def test_every_make_command_exists():
    makefile = (ROOT / "Makefile").read_text(encoding="utf-8")
    documents = [
        README,
        *(
            (ROOT / name).read_text(encoding="utf-8")
            for name in (
                "CONTRIBUTING.md",
                "ARCHITECTURE.md",
                "docs/use/troubleshooting.md",
                "docs/develop/site.md",
            )
        ),
    ]
    wanted = {
        target
        for text in documents
        for target in re.findall(r"(?:`|^    )make ([a-z-]+)", text, re.MULTILINE)
    }

    assert wanted >= {"lab", "test"}
    assert wanted <= set(re.findall(r"^([a-z-]+):", makefile, re.MULTILINE))
