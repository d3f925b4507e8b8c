"""The list below the logs keeps the entries that are overwritten or repeated, or counts them."""

import re
from collections.abc import Iterator
from random import Random

import pytest

from raftcore import Cluster
from raftcore.explain.fates import Fate, entry_fate
from raftcore.facts.logs import holds
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.messages import Entry
from widgets.view_data.shapes import Space
from widgets.views.log.line_choice import LineChoice
from widgets.views.log.log_lines import LogLine
from widgets.views.log.log_picture import LogPictureLayout


def views_with_a_deposed_leader(seed: int) -> Iterator[ClusterView]:
    """A leader is cut off with some clients' writes, which they then repeat at the next leader."""
    random = Random(seed)
    cluster = Cluster(size=random.choice([3, 5, 9]), seed=seed)
    clients = [f"C{number + 1}" for number in range(random.randint(1, 7))]

    def value() -> str:
        return "v" * random.choice([1, 12, 70])

    for client in clients * 2:
        cluster.client(client).set(f"flags/{client}", value())
    old = cluster.leader
    cluster.partition({old, *clients})
    for client in clients:
        cluster.submit(f"SET flags/{client} {value()}", client=client, through=old)
    cluster.run_for(50)
    cluster.run_until_elected()
    cluster.run_for(100)
    yield cluster.view
    cluster.heal()
    cluster.partition({old})
    for _ in range(6):
        cluster.client("C9").set("later", value())
        cluster.run_for(150)
        yield cluster.view


@pytest.mark.parametrize("seed", range(6))
def test_a_picture_lists_or_counts_each_overwritten_entry_and_names_only_listed_ones(seed: int):
    random = Random(seed)
    doomed_count = 0
    for view in views_with_a_deposed_leader(seed):
        for rows in (1, 3, 4, 8, 20):
            layout = LogPictureLayout(view, Space(random.randint(340, 700), 11, rows))
            if layout.has_commands:  # the cells show all commands, so there is no list
                continue
            doomed = {
                (index, server.log[index].term)
                for server in view.servers.values()
                for index in layout.indexes
                if holds(server.log, index)
                and entry_fate(view, server.id, index) is Fate.WILL_BE_OVERWRITTEN
            }
            listed = {(line.index, line.entry.term) for line in layout.listed_lines}
            text = " ".join(text.words.strip() for text in layout.picture.texts)
            counts = re.findall(r"(\d+) more will be overwritten", text)
            assert sum(map(int, counts)) == len(doomed - listed)
            # Each needs a row and one for its retry, and the newest index may have two entries.
            assert doomed <= listed or rows < 2 * len(doomed) + 2
            originals = set(map(int, re.findall(r"retry of #(\d+)", text)))
            assert originals <= {index for index, _ in listed}
            doomed_count += len(doomed)
    assert doomed_count


def test_a_picture_names_or_counts_exactly_the_entries_between_its_lines():
    for seed in range(300):
        random = Random(seed)
        commands = [random.choice([None, Set("x", "1")]) for _ in range(random.randint(2, 12))]
        lines = [
            LogLine(index, Entry(1, command), ("S1",), None, "", ())
            for index, command in enumerate(commands, 1)
        ]
        listed = sorted(random.sample(range(1, len(lines) + 1), random.randint(2, len(lines))))
        missing = [index for index in range(listed[0], listed[-1]) if index not in listed]
        text = LineChoice(lines, lambda _: 1).omission([lines[index - 1] for index in listed])
        numbers = [int(number) for number in re.findall(r"\d+", text)]
        if text.startswith("#"):
            assert list(range(numbers[0], numbers[-1] + 1)) == missing, seed
            assert ("no-op" in text) == all(commands[index - 1] is None for index in missing), seed
        else:
            assert numbers == ([len(missing)] if missing else []), seed
