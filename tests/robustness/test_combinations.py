"""Whatever settings and faults a run combines, nothing that reads it raises or logs an error.

To repeat the mix of seed 17: FIRST_SEED=17 pytest THIS_FILE -k 'random_mix and [17]'
"""

from contextlib import closing, nullcontext
from itertools import combinations

import pytest
from helpers.mixes import ACTIONS, READ_MODES, SETTINGS, SIZES, DeliberateError, Mix, MixedRun
from helpers.seeds import seeds

from raftcore import Recording, RuleError, explain
from raftcore.explain.fates import fate_text
from raftcore.narration import narrate
from raftcore.recording.table_schemas import TABLES
from raftcore.texts.events import event_text
from raftcore.vocabulary.events import AppendRefused, MessageDropped, VoteDenied
from raftcore.vocabulary.fault_types import SERVER_FAULTS
from widgets import Lab, LivePlot, figures, to_html

# Mixes are unwise on purpose.
pytestmark = [
    pytest.mark.filterwarnings("ignore:Some timers are too short"),
    pytest.mark.filterwarnings("ignore:clients=2 is too few"),
]

MAX_MIXES = 120
CANDIDATES = 100
"""Of this many mixes, only the one that adds the most pairs is run."""
EXPORT_EVERY = 8
"""An export takes longer than all other readers together, and draws the same views as a lab."""


def moments(cluster, count):
    return [cluster.now_ms * (step / count) for step in range(1, count + 1)]


def show_in_lab(cluster):
    with Lab(cluster, playing=False) as lab:
        for view in lab._player.playhead.observers:
            if not view.watched:
                view._on_message(view, {"type": "OpenView"}, [])
        for at_ms in moments(cluster, 4):
            lab.show(cluster, at_ms, playing=False)
            lab._player.flush()
            lab.picture()
        with closing(LivePlot(cluster)) as plot:
            plot.static_svg(cluster.view)
    lab.remove()


def draw_figures(cluster):
    figures.timeline(cluster)
    figures.history_figure(cluster)
    figures.log_grid(cluster)
    figures.kv_store(cluster)
    figures.commit_index(cluster)


def describe_events(cluster):
    trace = cluster.trace
    view = cluster.view
    for event in trace:
        event_text(event, view)
        if isinstance(event, VoteDenied | AppendRefused | MessageDropped):
            explain.why_refused(event)
    for at_ms in sorted({event.at_ms for event in trace}):
        narrate(trace, trace.position_at(at_ms))


def ask_why(cluster):
    for at_ms in moments(cluster, 20):
        view = cluster.trace.view_after(cluster.trace.position_at(at_ms))
        explain.why_no_leader(view)
        for operation in view.pending.values():
            explain.why_pending(view, operation)
        for name, server in view.servers.items():
            indexes = range(server.log.base_index + 1, server.log.last_index + 1)
            for index in indexes[-3:]:
                explain.why_not_committed(view, index, name)
                fate_text(view, name, index)


def display_parts(cluster):
    parts = [
        cluster,
        cluster.servers,
        cluster.view,
        cluster.violations,
        cluster.recording,
        cluster.scenario,
    ]
    for server in cluster.servers.values():
        parts += [server, server.log]
    for part in parts:
        for method in ("__repr__", "_repr_html_", "_repr_svg_", "_repr_mimebundle_"):
            if hasattr(part, method):
                getattr(part, method)()


def build_tables(cluster):
    recording = cluster.recording
    for table in TABLES:
        getattr(recording, table)
    recording.servers_at(every_ms=200)
    recording.stores_at(every_ms=200)


def check_saved_copy(cluster, path):
    cluster.recording.save(path)
    assert list(Recording.load(path).trace) == list(cluster.trace)


def check_code(run):
    namespace = {}
    with pytest.raises(RuleError) if run.rule_error else nullcontext():
        exec(run.cluster.as_code(), namespace)
    assert list(namespace["cluster"].trace) == list(run.cluster.trace)


def check_blame(run):
    """Rules cause only two exceptions. Any other is a mistake in the lab's own code."""
    error = run.rule_error
    if error is None or not error.raised:
        return
    is_deliberate = error.raised == DeliberateError.__name__
    # This planted bug never stops retrying a sync that fails at once.
    is_endless_retry = error.raised == "RecursionError" and "RetriesFailedSync" in str(error)
    if not (is_deliberate or is_endless_retry):
        raise error


def check_run(run, folder, caplog):
    for read in (show_in_lab, draw_figures, describe_events, ask_why, display_parts, build_tables):
        read(run.cluster)
    if run.cluster.scenario.seed % EXPORT_EVERY == 0:
        to_html(run.cluster, folder / "run.html")
    check_saved_copy(run.cluster, folder / "run.parquet")
    check_code(run)
    check_blame(run)
    assert not caplog.records  # a lab logs an unexpected error, and continues


def pairs_of(features):
    return set(combinations(sorted(features), 2))


def best_mix(candidates, missing_pairs):
    return max(map(Mix, candidates), key=lambda mix: len(pairs_of(mix.features) & missing_pairs))


@pytest.mark.slow
def test_every_pair_of_features_can_be_read(tmp_path, caplog):
    missing_pairs = pairs_of([*SIZES, *READ_MODES, *SETTINGS, *ACTIONS])
    missing_pairs -= pairs_of(SIZES) | pairs_of(READ_MODES)
    missing_faults = set(SERVER_FAULTS)
    for first_seed in range(0, MAX_MIXES * CANDIDATES, CANDIDATES):
        mix = best_mix(range(first_seed, first_seed + CANDIDATES), missing_pairs)
        print("seed", mix.seed)  # the last one is the one that failed
        run = MixedRun(mix)
        check_run(run, tmp_path, caplog)
        missing_pairs -= pairs_of(run.features)
        missing_faults -= set(map(type, run.cluster.trace))
        if not missing_pairs:
            break
    assert not missing_pairs
    assert not missing_faults


@pytest.mark.parametrize("seed", seeds(1, weekly=250))
def test_a_random_mix_can_be_read(seed, tmp_path, caplog):
    check_run(MixedRun(Mix(seed)), tmp_path, caplog)


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(1, weekly=10))
@pytest.mark.parametrize("size", [11, 25])
def test_a_random_mix_of_many_servers_can_be_read(size, seed, tmp_path):
    run = MixedRun(Mix(seed, size))
    for read in (ask_why, display_parts, build_tables, figures.history_figure):
        read(run.cluster)
    check_saved_copy(run.cluster, tmp_path / "run.parquet")
    check_code(run)
    check_blame(run)
