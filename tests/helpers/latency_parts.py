"""The check that the parts of each latency add up, and agree with the outages."""

from raftcore import Recording

PARTS = ["answer_ms", "outage_ms", "queue_ms", "retry_ms"]


def check_latency_parts(run: Recording) -> None:
    operations = run.operations
    is_answered = operations["latency_ms"].notna()
    answered = operations[is_answered]
    assert operations.loc[~is_answered, PARTS].isna().all(axis=None)
    assert (answered[PARTS] >= 0).all(axis=None)
    assert ((answered[PARTS].sum(axis=1) - answered["latency_ms"]).abs() < 1e-6).all()
    outages = list(run.outages.itertuples())
    for command in answered.itertuples():
        # An outage that outlasted the answer may not have held the command up.
        least_ms = most_ms = 0.0
        for outage in outages:
            from_ms = max(outage.from_ms, command.submitted_at_ms)
            to_ms = min(outage.from_ms + outage.duration_ms, command.returned_at_ms)
            overlap_ms = max(to_ms - from_ms, 0)
            most_ms += overlap_ms
            if outage.to_ms <= command.returned_at_ms:
                least_ms += overlap_ms
        assert least_ms - 1e-6 < command.outage_ms < most_ms + 1e-6, command
