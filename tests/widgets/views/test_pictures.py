"""The pictures of logs and stores agree with the run, are legible, and are painted whole."""

from collections import Counter
from collections.abc import Iterator
from functools import cache
from html import unescape
from itertools import combinations, takewhile
from random import Random
from re import fullmatch, sub
from xml.etree import ElementTree as ET

import pytest
from helpers.opaque_raft import OpaqueRaft
from helpers.seeds import seeds
from helpers.store_names import servers_named

from raftcore import Cluster, Config, Rules
from raftcore.facts.logs import holds
from raftcore.facts.reach import can_commit
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.commands import Set
from widgets.figures.panels import PanelFigure
from widgets.figures.shapes_panel import ShapesPanel
from widgets.palette import term_tint
from widgets.play.frame import Frame
from widgets.play.frame_source import without_fates
from widgets.view_data.shapes import Box, Picture, Space, Text
from widgets.views.log.commit_band import commit_band
from widgets.views.log.log_lines import log_lines, with_retries
from widgets.views.log.log_picture import FAINT_PERCENT, LogPictureLayout
from widgets.views.log.logs import extent
from widgets.views.ring.ring_svg import ring_svg
from widgets.views.shapes_svg import shapes_svg
from widgets.views.stores.constants import NEWEST
from widgets.views.stores.differing_fields import ABSENT
from widgets.views.stores.store_rows import remark
from widgets.views.stores.store_table import StoreTable
from widgets.views.stores.stores import StoreKeys
from widgets.views.svg import INK

KEYS = [
    "x",
    "city",
    "service/api/image",
    "service/web/image",
    "<b>$tag&",
    "/registry/services/endpoints/shop-system/WAREHOUSE_MANAGEMENT/shop-dns",
    *(f"inventory/sku-{number}" for number in range(4411, 4425)),
]
VALUES = ["1", "Berlin", "registry/api:1.42.0", "db-primary.internal", "waiting-" * 40]


@cache
def moments(seed: int) -> list[ClusterView]:
    """A run with writes, crashes, partitions and snapshots."""
    random = Random(seed)
    config = Config(snapshot_every=15) if seed % 2 else Config()
    cluster = Cluster(size=(5, 9, 3)[seed % 3], seed=seed, config=config)
    views = [cluster.view]
    for step in range(70):
        name = random.choice(cluster.server_ids)
        if step % 6 == 5:
            fault = cluster.crash if cluster.servers[name].alive else cluster.restart
            random.choice([fault, lambda _: cluster.heal()])(name)
        if step % 20 == 10:
            cluster.isolate(cluster.leader or name)
        cluster.submit(Set(random.choice(KEYS), random.choice(VALUES)), client=f"C{step % 3 + 1}")
        cluster.run_for(random.choice([15, 150, 400]))
        views.append(cluster.view)
    return views


def cases(seed: int) -> Iterator[tuple[ClusterView, Space, Random]]:
    random = Random(seed)
    for view in moments(seed):
        width = random.choice([320, 410, 560, 1_200])
        yield view, Space(width, random.choice([11, 14]), 8, random.choice([None, 600])), random


def followed(view: ClusterView) -> StoreKeys:
    stores = StoreKeys()
    stores.follow(view)
    return stores


def bounds(text: Text) -> Box:
    space = Space(0, text.size, 0)
    width = sum(
        space.measure("", it) if is_bold else space.measure(it) for it, is_bold in text.parts
    )
    left = text.x - width * {"start": 0, "middle": 0.5, "end": 1}[text.anchor]
    return Box(left, text.y - text.size / 2, width, text.size, "none")


def overlap(one: Box, other: Box) -> bool:
    across = min(one.left + one.width, other.left + other.width) - max(one.left, other.left)
    down = min(one.top + one.height, other.top + other.height) - max(one.top, other.top)
    return across > 0.01 and down > 0.01


def content(text: Text) -> str:
    return "".join(part for part, _ in text.parts)


def written(texts: list[Text]) -> str:
    """The texts without spaces, so that it does not matter where lines end."""
    return "".join(map(content, texts)).replace(" ", "")


def check_legible(picture: Picture, space: Space) -> None:
    texts = [bounds(text) for text in picture.texts]
    for box in (*texts, *picture.boxes):
        assert 0 <= box.left <= box.left + box.width <= picture.width
        assert 0 <= box.top <= box.top + box.height <= picture.height
    assert not any(overlap(*pair) for pair in combinations(texts, 2))
    assert picture.height <= (space.height_px or picture.height)


def check_rows(layout: LogPictureLayout, view: ClusterView) -> None:
    picture = layout.picture
    band = commit_band(view)
    columns = {}
    for server in view.servers.values():
        log = server.log
        name = next(text for text in picture.texts if text.strong == server.id)
        boxes = [box for box in picture.boxes if box.top < name.y < box.top + box.height]
        cells = [box for box in boxes if box.hover.startswith(f"{server.id}, index")]
        held = [index for index in layout.indexes if holds(log, index)]
        bars = [box.left + box.width for box in boxes if box.fill == "soft"]
        for index, cell in zip(held, cells, strict=True):
            assert columns.setdefault(index, cell.left) == cell.left
            inside = written([text for text in picture.texts if overlap(bounds(text), cell)])
            assert inside.endswith("*") == (index > server.synced_index)
            inside = inside.removesuffix("*")
            dots = [it for it in picture.discs if overlap(Box(it.x, it.y, 1, 1, "none"), cell)]
            assert len(dots) == (index == band["deciding"] and server.id in band["counted_voters"])
            term = log[index].term
            command = log[index].command
            if not layout.has_commands:
                assert inside == str(term)
            elif isinstance(command, Set):
                assert inside == f"{term}{command.key}={command.value}"
            is_faint = cell.outline in ("uncommitted", "skipped")
            assert cell.fill == (term_tint(term, FAINT_PERCENT) if is_faint else term_tint(term))
            assert cell.outline or index <= server.known_committed
            assert cell.outline != "uncommitted" or index > server.known_committed
            has_bar = any(0 <= bar - cell.left - cell.width < 2 for bar in bars)
            assert has_bar == (server.alive and index == server.commit_index)
        if log.last_index and not held:
            said = written([text for text in picture.texts if text.y == name.y])
            has_snapshot = any("snapshot" in box.hover for box in boxes)
            assert has_snapshot or f"endsat{log.last_index}" in said
        badges = [disc.is_filled for disc in picture.discs if disc.y == name.y]
        assert badges == ([can_commit(view, server)] if server in view.leaders else [])


def check_list(layout: LogPictureLayout, view: ClusterView) -> None:
    text = written(layout.picture.texts)
    listed = {line.index for line in layout.listed_lines}
    # An index that all servers have compacted has no command to list.
    held = [it for it in layout.indexes if any(holds(s.log, it) for s in view.servers.values())]
    assert bool(listed) == (bool(held) and not layout.has_commands)
    # Only the entries that must be listed may cut the beginning of a command.
    counts = Counter(line.index for line in log_lines(view, held))
    has_unusual = any(it.fate or it.is_retry or counts[it.index] > 1 for it in layout.listed_lines)
    for line in layout.listed_lines:
        command = view.servers[line.holders[0]].log[line.index].command
        if isinstance(command, Set):
            start = f"{line.index}term{line.entry.term}SET{command.key}{command.value[:20]}"
            cuts = [f"{start[:length]}…" for length in range(start.index("SET"), len(start))]
            assert start in text or (has_unusual and any(cut in text for cut in cuts))
    has_all_commands = layout.has_commands or layout.listed_lines == with_retries(
        log_lines(view, held)
    )
    if layout.indexes:
        assert ("Notshown" not in text) == (layout.indexes == extent(view) and has_all_commands)


def holders_of(cell: Box, picture: Picture) -> list[str]:
    """The servers that are named above a value."""
    above = Box(cell.left, 0, cell.width, picture.boxes[0].top, "none")
    return servers_named(written([text for text in picture.texts if overlap(bounds(text), above)]))


def check_stores(layout: StoreTable, view: ClusterView) -> None:
    picture = layout.picture
    servers = list(view.servers.values())
    running_names = [server.id for server in servers if server.alive]
    rules = [box for box in picture.boxes if box.fill == "line"]
    row_edges = []
    for key, rule in zip(layout.keys, rules, strict=True):
        below = Box(rule.left, rule.top, rule.width, picture.height, "none")
        assert written([it for it in picture.texts if overlap(bounds(it), below)]).startswith(key)
        later_boxes = picture.boxes[picture.boxes.index(rule) + 1 :]
        names = []
        cells = list(takewhile(lambda box: box.fill != "line", later_boxes))
        for cell in cells:
            label = written([text for text in picture.texts if overlap(bounds(text), cell)])
            for name in holders_of(cell, picture):
                value = view.servers[name].encoded_store.get(key, ABSENT).replace(" ", "")
                assert label.replace("(equal)", "")[:16] == value[:16]
                names.append(name)
        assert cells
        row_edges.append(sorted({round(cell.left - rule.left, 3) for cell in cells}))
        assert sorted(names) == running_names
    all_edges = max(row_edges, key=len, default=[])
    assert all(edges in (all_edges, all_edges[:1]) for edges in row_edges)
    held = {key for server in servers if server.alive for key in server.encoded_store}
    more = len(held - set(layout.keys))
    assert (f"Notshown:{more}key" in written(picture.texts)) == bool(more)


@pytest.mark.parametrize("seed", seeds(3, weekly=30))
def test_the_shapes_of_the_logs_agree_with_the_run_and_are_legible(seed):
    for view, space, random in cases(seed):
        start = random.randint(1, extent(view).stop + 1)
        chosen = random.choice([None, None, range(start, start + random.choice([2, 40]))])
        layout = LogPictureLayout(view, space, chosen)
        check_legible(layout.picture, space)
        check_rows(layout, view)
        check_list(layout, view)
        if chosen:
            wanted = [index for index in chosen if index in extent(view)]
            assert list(layout.indexes) == wanted[: max(len(layout.indexes), 1)]
        else:
            _, newest = max(server.log.end for server in view.servers.values())
            assert newest in layout.indexes or not extent(view)


@pytest.mark.parametrize("seed", seeds(3, weekly=30))
def test_the_shapes_of_the_stores_agree_with_the_run_and_are_legible(seed):
    stores = StoreKeys()
    for view, space, random in cases(seed):
        stores.follow(view)
        chosen = random.choice([None, None, random.sample(KEYS, 2)])
        layout = StoreTable(stores, space, chosen)
        check_legible(layout.picture, space)
        check_stores(layout, view)
        assert layout.picture == StoreTable(followed(view), space, chosen).picture
        if all(server.role is None for server in view.servers.values()):
            assert layout.keys == []
        elif chosen:
            assert set(layout.keys) <= set(chosen)
            assert space.height_px or len(layout.keys) == len(chosen)
        elif stores.latest:
            assert stores.latest in layout.keys
            others = set(layout.keys) - {stores.latest, *stores.differing}
            assert not others or set(stores.differing) <= set(layout.keys)


def test_the_ring_has_a_hollow_l_for_the_same_leaders_as_the_logs():
    counts = set()
    for view in moments(0):
        hollow = [
            disc
            for disc in LogPictureLayout(view, Space(560, 11, 8)).picture.discs
            if not disc.is_filled
        ]
        texts = ET.fromstring(ring_svg(view)).findall(f".//{{*}}text[@fill='{INK}']")
        assert [text.text for text in texts].count("L") == len(hollow)
        counts.add(len(hollow))
    assert counts >= {0, 1}


def test_a_leader_that_commits_by_its_own_quorum_is_not_hollow():
    def is_quorum(configuration, agreeing):
        return len(set(agreeing)) >= 2

    cluster = Cluster(size=5, rules=Rules(is_quorum=is_quorum))
    cluster.client().set("x", 1)
    for name in cluster.followers[:3]:
        cluster.crash(name)
    cluster.client().set("x", 2)

    picture = LogPictureLayout(cluster.view, Space(560, 11, 8)).picture
    assert [disc.is_filled for disc in picture.discs] == [True]


def test_the_bar_of_a_raft_that_hides_its_log_is_explained_as_last_applied():
    cluster = Cluster(size=3, node=OpaqueRaft)
    cluster.client().set("x", 1)

    text = written(LogPictureLayout(cluster.view, Space(560, 11, 8)).picture.texts)
    assert "lastapplied" in text
    assert "commitindex" not in text


def test_a_chosen_key_is_not_called_absent_while_all_servers_are_down():
    cluster = Cluster(size=3)
    cluster.client().set("x", 1)
    for name in cluster.server_ids:
        cluster.crash(name)

    assert StoreTable(followed(cluster.view), Space(560, 11, 8), ["x"]).keys == []


def test_copies_are_not_counted_where_a_snapshot_may_hold_one():
    cluster = Cluster(size=3)
    cluster.client().set("x", 1)
    cluster.run_for(200)
    lagging, _ = cluster.followers
    cluster.crash(lagging)
    cluster.take_snapshot(cluster.leader)
    cluster.take_snapshot(cluster.followers[0])
    cluster.run_for(200)
    cluster.isolate(lagging)
    cluster.restart(lagging)
    view = without_fates(cluster.view)

    notes = [line.note for line in log_lines(view, extent(view))]
    assert notes
    assert not any("1 of 3" in note for note in notes)


def test_the_note_on_an_uncommitted_entry_names_the_leader_once_a_majority_has_it():
    cluster = Cluster(size=5)
    cluster.client().set("x", 1)
    index = cluster.servers[cluster.leader].commit_index + 1
    cluster.submit("SET x 2")
    names_leader = {}
    while cluster.servers[cluster.leader].commit_index < index:
        for line in log_lines(cluster.view, [index]):
            assert f"{len(line.holders)} of 5" in line.note
            names_leader[len(line.holders)] = cluster.leader in line.note
        cluster.run_for(0.5)
    assert set(names_leader.values()) == {True, False}
    assert all(is_named == (copies >= 3) for copies, is_named in names_leader.items())


class Given(ShapesPanel):
    name = "given"

    def picture(self, _view, _space):
        return self.drawn

    def table(self, _view):
        raise NotImplementedError


@pytest.mark.parametrize("seed", seeds(2, weekly=10))
def test_both_painters_paint_every_shape(seed):
    panel = Given(0)
    plot = PanelFigure(panel)
    for view, space, _ in list(cases(seed))[::7]:
        for layout in (LogPictureLayout(view, space), StoreTable(followed(view), space)):
            picture = panel.drawn = layout.picture
            words = list(map(content, picture.texts))
            outlined = sum(bool(box.outline) for box in picture.boxes)

            svg = ET.fromstring(shapes_svg(picture)).find("{*}g")
            assert ["".join(text.itertext()) for text in svg.findall("{*}text")] == words
            assert len(svg.findall("{*}rect")) == len(picture.boxes)
            assert len(svg.findall("{*}rect[@stroke]")) == outlined
            assert len(svg.findall("{*}circle")) == len(picture.discs)

            plot.update(Frame(view=view), None)
            boxes, *outlines, discs, texts = plot.figure.data
            assert [unescape(sub("</?[bs]>", "", text)) for text in texts.text or ()] == words
            assert len(boxes.x or ()) == len(picture.boxes)
            assert sum((trace.x or ()).count(None) for trace in outlines) == outlined
            assert len(discs.x or ()) == len(picture.discs)


def test_static_pictures_have_only_valid_attribute_names_and_colours():
    for view, space, _ in list(cases(0))[::7]:
        for layout in (LogPictureLayout(view, space), StoreTable(followed(view), space)):
            for shape in ET.fromstring(shapes_svg(layout.picture)).iterfind("{*}g//*"):
                for name, value in shape.attrib.items():
                    assert fullmatch("[a-z-]+", name)
                    if name in {"fill", "stroke"}:
                        assert fullmatch(r"none|#[0-9a-f]{6,8}|rgba\([\d.,]+\)", value)


def test_a_heading_says_stale_only_if_all_its_servers_are():
    count = 0
    for view in moments(0):
        stores = followed(view)
        for text in StoreTable(stores, Space(700, 11, 8)).picture.texts:
            if text.words.endswith(" stale"):
                assert set(servers_named(text.words)) <= set(stores.servers_in("stale"))
                count += 1
    assert count


def test_a_long_value_leaves_room_for_other_keys_and_commands():
    cluster = Cluster(size=5)
    client = cluster.client()
    for key in KEYS[:4]:
        client.set(key, 1)
    client.set("terms", "pay in thirty days " * 30)
    cluster.run_for(200)
    cluster.isolate(cluster.followers[0])
    client.set("terms", "pay in sixty days " * 30)
    cluster.run_for(200)

    assert len(StoreTable(followed(cluster.view), Space(410, 11, 7)).keys) == 5
    assert len(LogPictureLayout(cluster.view, Space(410, 11, 4)).listed_lines) > 1
    assert "1 committed entry" in remark(followed(cluster.view))  # not the log's lag


def test_a_key_that_does_not_fit_does_not_keep_out_smaller_ones():
    cluster = Cluster(size=3)
    for key in ("a", "long/" * 50, "b"):
        cluster.client().set(key, 1)
    cluster.run_for(200)

    assert StoreTable(followed(cluster.view), Space(410, 11, 4)).keys == ["a", "b"]


@pytest.mark.parametrize("separator", "/:-_")
def test_a_key_wraps_after_its_separators(separator):
    lines = Space(410, 11, 8).wrap(f"20260417{separator}" * 6, 100)
    assert lines == [f"20260417{separator}"] * 6


def test_a_busy_picture_does_not_say_that_a_key_agrees_while_a_follower_lacks_its_value():
    cluster = Cluster(size=3, pre_vote=True)
    client = cluster.client()
    client.set("city", "Oslo")
    client.set("lock", "free")
    cluster.run_for(200)
    cluster.isolate(cluster.followers[0])
    client.set("note", "long " * 20)
    client.set("lock", "held")
    cluster.run_for(500)
    client.set("lock", "free")  # Only the leader and the stale server have this value now.
    layout = StoreTable(followed(cluster.view), Space(300, 11, 20), is_busy=True)
    words = [text.words for text in layout.picture.texts]
    assert NEWEST in " ".join(words[: words.index("city")])
    assert "agree" not in " ".join(words)
