"""The line of an event names its server, and the numbers that the views have after it."""

import pytest
from helpers.mentions import Mentions
from helpers.recorded_runs import HARSH_SEEDS, run_of

from raftcore import Cluster, Entry
from raftcore.texts.commands import action_text, answer_text
from raftcore.texts.events import event_text
from raftcore.trace.fold import apply_event
from raftcore.vocabulary import events as ev


def lines_of(cluster, kind):
    """Each event of this kind, with its line and the view after it."""
    view = cluster.trace.view_after(0)
    lines = []
    for event in cluster.trace:
        view = apply_event(view, event)
        if isinstance(event, kind):
            lines.append((event, event_text(event, view), view))
    assert lines
    return lines


@pytest.mark.parametrize("seed", HARSH_SEEDS)
def test_a_line_has_the_server_and_the_ends_of_its_log(seed):
    for event, line, view in lines_of(run_of(seed), ev.ServerEvent):
        assert event.server in line
        log = view.servers[event.server].log
        if type(event) is ev.EntriesAppended and event.entries:
            indexes = line.partition(":")[0]
            assert indexes == Mentions(f"appended … {event.first_index}")
            assert indexes.endswith(str(log.last_index))
        if type(event) is ev.Restarted:
            count = log.last_index - log.base_index
            assert line.endswith(f" {count} {'entry' if count == 1 else 'entries'}")
            assert (f"snapshot up to {log.base_index} " in line) == (log.base_index > 0)


def test_a_saved_log_ends_with_the_last_of_its_new_entries():
    entries = Entry(1), Entry(2)
    assert event_text(ev.LogSaved(0.0, "S1", 0, 0, 4, entries)) == Mentions("S1 … ends at entry 5")


def test_a_change_of_settings_names_the_timing_and_the_switches():
    cluster = Cluster(size=3)
    cluster.set_config(heartbeat_ms=40, check_quorum=True)
    _, line, _ = lines_of(cluster, ev.ConfigChanged)[-1]
    for text in (line, action_text(cluster.scenario.actions[-1])):
        assert text == Mentions("heartbeat every 40 ms … check-quorum")


def test_a_failed_command_names_the_server_that_answered():
    cluster = Cluster(size=3)
    cluster.submit("CAS city Oslo Bern")
    cluster.run_for(1_000)
    ((event, _, _),) = lines_of(cluster, ev.Completed)
    assert answer_text(event, "S2").startswith("failed on S2")
