"""A Recording makes each table once, and an interrupt is not lost in the libraries that it calls for that."""

import signal
from contextlib import suppress

import pandas as pd
import pytest

from raftcore import Cluster
from raftcore.recording import recording
from raftcore.recording.election_tables import elections_frame
from raftcore.recording.event_rows import EventRows


def test_an_interrupt_arrives_although_a_library_ignores_exceptions(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted(rows: EventRows) -> pd.DataFrame:
        with suppress(BaseException):  # as NumPy does while it compares dtypes
            signal.raise_signal(signal.SIGINT)
        return elections_frame(rows)

    cluster = Cluster(size=1)
    cluster.run_for(1_000)
    monkeypatch.setattr(recording, "elections_frame", interrupted)
    with pytest.raises(KeyboardInterrupt):
        _ = cluster.recording.elections
    assert list(cluster.recording.elections["winner"]) == ["S1"]
