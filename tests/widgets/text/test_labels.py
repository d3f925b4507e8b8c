"""Rules that hold for all labels and sentences on the screen."""

import re
from random import Random

import pytest
from helpers.paths import ROOT
from helpers.recorded_runs import every_run, run_of

from raftcore import Cluster
from raftcore.explain import why_no_leader
from raftcore.narration import narrate
from widgets.play.frame import Frame
from widgets.text.cluster_status import cluster_status
from widgets.views.drawer.drawer import links_note
from widgets.views.ring.ring import links

NUMBER_FIRST = re.compile(r"(?:^|[.?!] |§[\d.]+ )\d")
"""In "S5 leads term 2. 3 of the 4 …", a reader sees the number 2.3."""


@pytest.mark.slow
@every_run
def test_no_sentence_of_a_run_begins_with_a_number(seed: int) -> None:
    trace = run_of(seed).trace
    for position in Random(seed).sample(range(len(trace)), min(40, len(trace))):
        view = trace.view_after(position)
        for text in (cluster_status(view).text, narrate(trace, position).text, why_no_leader(view)):
            assert not NUMBER_FIRST.search(text), text


@pytest.mark.parametrize("folder", ["widgets/text", "narration", "explain"])
def test_no_recorded_wording_begins_a_sentence_with_a_number(folder: str) -> None:
    paths = list((ROOT / "tests" / folder / "golden").glob("*.txt"))
    assert paths
    for path in paths:
        for line in path.read_text(encoding="utf-8").splitlines():
            assert not NUMBER_FIRST.search(line), f"{path.name}: {line}"


@pytest.mark.parametrize("seed", range(10))
def test_cut_links_are_counted_as_the_ring_draws_them(seed: int) -> None:
    random = Random(seed)
    cluster = Cluster(size=4, seed=1)
    cluster.client("C1")
    for _ in range(8):
        source, target = random.sample([*cluster.server_ids, "C1"], 2)
        cluster.set_link(source, target, up=False)
        lines = {frozenset((it["source"], it["target"])) for it in links(cluster.view)}
        note = links_note(Frame(view=cluster.view))
        assert note.text == (f"{len(lines)} cut" if lines else "")
