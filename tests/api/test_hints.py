"""Every hint is reached by its words, and names a call that runs."""

import inspect
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import raftcore
import widgets
from raftcore import Cluster, Config, ConfigError, Rules, Store, checks, study
from raftcore.arguments.hints import HINTS, MAIN_NAMES, NEIGHBOURS
from raftcore.arguments.read_only import WRITING_METHODS
from raftcore.bugs import PLANTED_BUGS
from widgets import figures

OWNERS = [owner for owner in HINTS if owner]
CLUSTER_KEYWORDS = {*inspect.signature(Cluster).parameters, *Config.__struct_fields__}

Namespace = dict[str, Any]


def incr(store: Store, key: str) -> None:
    store[key] = 1


@pytest.fixture
def lab() -> Iterator[widgets.Lab]:
    lab = widgets.Lab(Cluster(size=3), playing=False)
    yield lab
    lab.close()


def namespace(lab: widgets.Lab) -> Namespace:
    """The variables that the hints use."""
    cluster = Cluster(size=3)
    cluster.set_timers({"S3": 1})  # so that S1 and S2 are followers
    cluster.client().set("x", 1)
    return {
        "raftcore": raftcore,
        "widgets": widgets,
        "checks": checks,
        "study": study,
        "figures": figures,
        "incr": incr,
        "cluster": cluster,
        "server": cluster.servers["S1"],
        "client": cluster.client(),
        "operation": finished_operation(cluster),
        "lab": lab,
    }


def finished_operation(cluster: Cluster) -> raftcore.ClientOperation:
    operation = cluster.submit("GET x")
    cluster.run_until(operation.done)
    return operation


def objects(lab: widgets.Lab) -> Namespace:
    """Each owner of hints, by its name in the table."""
    variables = namespace(lab)
    cluster = variables["cluster"]
    values = [*variables.values(), cluster.servers, cluster.recording]
    return (
        {type(value).__name__: value for value in values}
        | {f"{name}()": getattr(cluster, name) for name in dir(cluster)}
        | {"raftcore": raftcore, "widgets": widgets}
        | {"Cluster()": Cluster, "Config()": Config, "Lab()": widgets.Lab}
        | {"by_hand()": raftcore.by_hand, "cluster()": raftcore.RECIPES["Figure 7"].cluster}
        | {"set()": variables["client"].set}
    )


def error_text(owner: str, value: Any, name: str) -> str:
    """The error for a guessed name. This fails if the name exists."""
    with pytest.raises(
        (AttributeError, ConfigError), match=f"(attribute|accept) '{name}'"
    ) as error:
        value(**{name: 1}) if owner.endswith("()") else getattr(value, name)
    return str(error.value)


@pytest.mark.parametrize("owner", OWNERS)
def test_no_guess_is_a_real_name_and_each_gets_its_hint(owner: str, lab: widgets.Lab):
    value = objects(lab)[owner]
    for call, guesses in HINTS[owner].items():
        for guess in guesses.split():
            assert call in error_text(owner, value, guess)


@pytest.mark.parametrize("owner", OWNERS)
@pytest.mark.filterwarnings("ignore:latency_p50_ms largely")  # the only write opens a session
def test_every_call_runs(
    owner: str, lab: widgets.Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.chdir(tmp_path)
    Cluster(size=1).recording.save("run.parquet")
    for call in HINTS[owner]:
        variables = namespace(lab)
        if call.startswith(("cluster.restart", "cluster.wipe")):
            variables["cluster"].crash("S1")
        if call.startswith("cluster.resume"):
            variables["cluster"].pause("S1")
        if call.startswith("cluster.run_until_elected"):
            variables["cluster"].crash("S3")
        exec(call, variables)


def test_a_hint_for_any_owner_leads_from_an_unknown_name_to_a_real_one():
    methods = [Cluster.run_until, Cluster.start_nemesis, Cluster.start_workload, Cluster.submit]
    groups = [set(inspect.signature(method).parameters) for method in methods]
    groups += [CLUSTER_KEYWORDS, set(dir(Cluster())), set(dir(Cluster().servers["S1"]))]
    for name, guesses in HINTS[""].items():
        owners_names = [names for names in groups if name in names]
        assert owners_names, name
        assert set(guesses.split()).isdisjoint(set().union(*owners_names))


def all_guesses() -> set[str]:
    """The names that users try for any owner, and the real names of all neighbours."""
    guesses = {
        guess for hints in HINTS.values() for text in hints.values() for guess in text.split()
    }
    neighbours = {neighbour for paths in NEIGHBOURS.values() for neighbour in paths}
    names = {name for neighbour in neighbours for name in dir(getattr(raftcore, neighbour))}
    return {name for name in guesses | names if not name.startswith("_")}


@pytest.mark.parametrize("owner", sorted({*OWNERS, *NEIGHBOURS}))
def test_whatever_is_suggested_for_any_guess_exists(owner: str, lab: widgets.Lab):
    value = objects(lab)[owner]
    variables = namespace(lab)
    real_names = set(inspect.signature(value).parameters if owner.endswith("()") else dir(value))
    if owner in ("Cluster()", "Config()", "set_config()", "by_hand()"):
        real_names |= set(Config.__struct_fields__)
    calls = {call for hints in HINTS.values() for call in hints if call not in HINTS[""]}
    # `dir` leaves out submodules, and members for our own use.
    unlisted_names = {*object.__dir__(value), *WRITING_METHODS}
    for guess in sorted(all_guesses() - real_names - unlisted_names):
        advice = error_text(owner, value, guess).partition("; ")[2]
        if advice.startswith("did you mean"):
            assert set(re.findall(r"'(\w+)'", advice)) <= real_names, guess
        elif rule := re.fullmatch(r"try Cluster\(rules=Rules\((\w+)=…\)\)", advice):
            assert rule[1] in Rules.__struct_fields__, guess
        elif advice.startswith("try ") and advice.removeprefix("try ") not in calls:
            path, _, name = advice.removeprefix("try ").rpartition(".")
            assert path, f"{guess}: {advice}"
            assert name in dir(eval(path, variables)), f"{guess}: {advice}"


def test_the_alternatives_in_the_comments_of_hints_exist():
    comments = [call.partition("#")[2] for hints in HINTS.values() for call in hints]
    names = set(re.findall(r"\w+_\w+|\w+(?=\()", " ".join(comments)))
    assert names
    assert names <= {*dir(Cluster()), *CLUSTER_KEYWORDS}


def test_every_path_leads_to_the_neighbour(lab: widgets.Lab):
    for owner, paths in NEIGHBOURS.items():
        for neighbour, path in paths.items():
            if not owner.endswith("()"):
                value = eval(path.removesuffix(".{}"), namespace(lab))
                assert type(value) is getattr(raftcore, neighbour)


def test_the_main_names_exist():
    assert set(MAIN_NAMES["Cluster"].split(", ")) <= set(dir(Cluster()))
    assert set(MAIN_NAMES["Cluster()"].split(", ")) <= CLUSTER_KEYWORDS
    keywords = {*inspect.signature(raftcore.by_hand).parameters, *Config.__struct_fields__}
    assert set(MAIN_NAMES["by_hand()"].split(", ")) <= keywords


def test_a_recipe_in_lower_case_or_a_bug_as_a_number_is_answered_with_its_name():
    guesses = [(raftcore.RECIPES, name.lower(), name) for name in raftcore.RECIPES]
    guesses += [(PLANTED_BUGS, int(name), name) for name in PLANTED_BUGS if name.isdigit()]
    for catalogue, guess, name in guesses:
        with pytest.raises(KeyError, match=f"did you mean '{name}'"):
            catalogue[guess]
