"""The check that the parts of each latency add up."""

from raftcore import Recording

PARTS = ["answer_ms", "outage_ms", "queue_ms", "retry_ms"]


def check_latency_parts(run: Recording) -> None:
    operations = run.operations
    is_answered = operations["latency_ms"].notna()
    answered = operations[is_answered]
    assert operations.loc[~is_answered, PARTS].isna().all(axis=None)
    assert (answered[PARTS] >= 0).all(axis=None)
    assert ((answered[PARTS].sum(axis=1) - answered["latency_ms"]).abs() < 1e-6).all()
