"""At a paused step, the ring and the logs mark whatever the sentence names."""

import re
from collections import Counter
from collections.abc import Iterator
from random import Random

import pytest
from helpers.figure_8 import play_figure_8_to_c
from helpers.seeds import seeds
from msgspec.structs import replace

from raftcore import FIGURE_2, PRODUCTION, Cluster
from widgets.page.steps import step_states
from widgets.play.frame import Frame, LabState
from widgets.play.frame_source import without_fates
from widgets.play.story_steps import Step, StoryProgress
from widgets.views.log.commit_band import commit_band
from widgets.views.narration.narration import narration_of
from widgets.views.ring.ring import flight, ring_state
from widgets.views.subject import subject_of


def eventful_run(seed: int) -> Cluster:
    """Elections, writes, reads, a repair, and a snapshot in pieces."""
    random = Random(seed)
    config = (FIGURE_2, PRODUCTION)[seed % 2]
    cluster = Cluster(
        size=random.choice([3, 5, 7]),
        seed=seed,
        config=config,
        snapshot_chunk_bytes=16,
        reads=("read index", "lease")[seed % 2],
    )
    client = cluster.client("C1")
    client.set("x", 0)
    client.get("x")
    old_leader = cluster.leader
    cluster.isolate(old_leader)
    cluster.submit("SET lost 1", client="C2", through=old_leader)
    cluster.run_until_elected()
    client.set("x", 1)
    cluster.heal()
    cluster.run_for(200)
    follower = random.choice(cluster.followers)
    cluster.crash(follower)
    for number in range(8):
        client.set(f"k{number}", number)
    cluster.run_for(100)
    cluster.take_snapshot(cluster.leader)
    cluster.run_for(100)
    cluster.restart(follower)
    cluster.run_for(400)
    return cluster


def paused_frames(cluster: Cluster) -> Iterator[Frame]:
    trace = cluster.trace
    for position in range(1, len(trace) + 1):
        if position == len(trace) or trace[position].at_ms > trace[position - 1].at_ms:
            yield Frame(view=trace.view_after(position), trace=trace, position=position)


def check_marks(frame: Frame) -> Iterator[str]:
    """Check the marks against the words of the sentence, and yield what it has named."""
    text = narration_of(frame).text
    subject = subject_of(frame)
    states = step_states(frame.view, subject)
    ring, log = states["ring"], states["log"]
    flights = [*ring["arrived"], *map(flight, frame.view.messages.values())]
    named = [it for it in flights if it["id"] in ring["named"]]
    ways = {(it["source"], it["target"]) for it in named}
    ticks = ring["count"]["voters"] if ring["count"] else []
    if found := re.search(r"with the votes of (.*): (\d) of", text):
        assert set(ticks) == set(re.findall(r"S\d", found[1])), text
        yield "win"
    if found := re.search(r"^(S\d) votes for (S\d)", text):
        is_noted = ring["notes"].get(found[1]) == ["votes", f"for {found[2]}"]
        assert ways == {found.groups()} or (is_noted and not ways), text
        yield "vote"
    if found := re.search(r"majority \((\d) of \d\) has confirmed entr\w+ (?:\d+–)?(\d+)", text):
        assert len(ticks) == int(found[1]), text
        assert log["counted_index"] == int(found[2]), text
        yield "commit"
    if found := re.search(r"^(S\d)'s confirmation of entry \d+ reaches (S\d): (\d) of", text):
        assert ways == {(found[1], found[2])}, text
        assert len(ticks) == int(found[3]) or ticks == [], text
        yield "confirmation"
    if found := re.search(r"^(S\d) has stored entry \d+, and sends it to its followers", text):
        assert {source for source, _ in ways} == {found[1]}, text
        yield "broadcast"
    if found := re.search(r"answers (C\d)", text.partition("Before")[0]):
        assert found[1] in {target for _, target in ways}, text
        yield "answer"
    if found := re.search(r"^(S\d) deletes entr\w+ (\d+)", text):
        assert found[2] in log["deleted"][found[1]], text
        yield "deletion"
    if found := re.search(r"^(S\d) installs .* after entry (\d+)", text):
        assert log["places"][found[1]] == int(found[2]), text
        yield "installation"
    if found := re.search(r"piece of (S\d)'s snapshot reaches (S\d)", text):
        assert ways == {found.groups()}, text
        assert 0 < log["pieces"][found[2]][0] <= log["pieces"][found[2]][1], text
        yield "piece"
    if "read after a majority has confirmed" in text:
        assert 2 * len(ticks) > len(frame.view.servers), text
        assert subject.key == "x"
        yield "read"
    if found := re.search(r"^(S\d) answers .* since its lease has not ended", text):
        assert re.fullmatch(r"lease: .* ms left", " ".join(ring["notes"][found[1]])), text
        assert subject.key == "x"
        yield "read"
    before = subject.before.servers.values()
    assert log["end"] >= max((server.log.last_index for server in before), default=0)


@pytest.mark.parametrize("seed", seeds(4, weekly=60))
def test_whatever_a_sentence_names_is_marked(seed: int):
    frames = paused_frames(eventful_run(seed))
    kinds = Counter(kind for frame in frames for kind in check_marks(frame))
    assert kinds.keys() >= {"win", "vote", "commit", "answer", "installation", "piece", "read"}


def frame_of(cluster: Cluster, words: str) -> Frame:
    return next(frame for frame in paused_frames(cluster) if words in narration_of(frame).text)


def repair() -> Cluster:
    cluster = Cluster(size=3, config=FIGURE_2, logs={"S1": "1 2 2", "S2": "1", "S3": "1 1 1 1"})
    cluster.time_out("S1")
    cluster.run_until_elected()
    cluster.client().set("x", 1)
    cluster.run_for(200)
    return cluster


def test_a_repair_shows_the_missing_index_and_the_deleted_entries():
    cluster = repair()
    assert subject_of(frame_of(cluster, "S2 refuses")).places == {"S1": 3, "S2": 3}
    deleted = subject_of(frame_of(cluster, "S3 deletes")).deleted
    assert {index: entry.term for index, entry in deleted["S3"].items()} == {2: 1, 3: 1, 4: 1}


def test_a_playing_lab_has_no_subject():
    frame = frame_of(repair(), "S3 deletes")
    assert subject_of(replace(frame, lab=LabState(playing=True))) is None


def test_a_story_shows_the_step_only_if_its_caption_is_about_it():
    frame = frame_of(repair(), "S3 deletes")

    def subject_with(*servers: str):
        story = StoryProgress("A repair", (Step(frame.view.at_ms, "Look.", servers=servers),))
        return subject_of(replace(frame, lab=LabState(story=story)))

    assert subject_with("S3").deleted == subject_of(frame).deleted
    assert not subject_with("S2").deleted
    assert subject_with() is None


def test_hidden_fates_leave_no_mark_on_what_figure_8_asks():
    cluster = play_figure_8_to_c()
    cluster.run_for(20)
    frame = frame_of(cluster, "older term")
    assert subject_of(frame).count.tally.is_met
    hidden = replace(frame, view=without_fates(frame.view))
    assert subject_of(hidden).count is None
    band = commit_band(hidden.view)
    assert all(span["last"] < 2 for span in band["spans"])
    assert not band["counted_voters"]


def test_hidden_fates_do_not_say_that_a_leader_cannot_commit():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("x", 1)
    cluster.run_for(60)
    cluster.isolate(cluster.leader)
    cluster.run_for(60)
    for view in (cluster.view, without_fates(cluster.view)):
        servers = ring_state(view)["servers"]
        assert any(it["lacks_majority"] for it in servers) != view.hides_fates


def test_a_story_shows_the_majority_just_after_a_commit():
    cluster = repair()
    commit = frame_of(cluster, "so S1 commits")
    step = Step(commit.view.at_ms + 0.01, "Look.", show=["logs"], entry=narration_of(commit).entry)
    lab = LabState(story=StoryProgress("A commit", (step,)))
    later = replace(commit, view=replace(commit.view, at_ms=step.at_ms), lab=lab)
    assert subject_of(later).count == subject_of(commit).count


@pytest.mark.parametrize("seed", seeds(4, weekly=60))
def test_a_lease_that_is_not_renewed_counts_down_with_the_clock(seed: int):
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed, config=PRODUCTION, reads="lease", delay_ms=2)
    client = cluster.client("C1")
    client.set("x", 1)
    for follower in cluster.followers:
        cluster.crash(follower)
    cluster.run_for(10)
    for _ in range(3):
        cluster.run_for(random.uniform(1, 10))
        client.get("x")
    ends_ms = [
        frame.view.at_ms + left_ms
        for frame in paused_frames(cluster)
        if "its lease has not ended" in narration_of(frame).text
        for left_ms in subject_of(frame).leases.values()
    ]
    assert ends_ms == pytest.approx([ends_ms[0]] * 3)
