"""A queue of jobs repeats what was lost."""

from concurrent.futures import Executor, Future

from raftcore.study.batches import JobQueue
from raftcore.study.campaign import NO_PARAMETERS, pack_trial
from raftcore.study.raft_paper import crash_leader, downtime
from raftcore.study.trial import Job


class LosesFirstCall(Executor):
    """As Dask does, it answers a call that equals an earlier one with that one's future."""

    def __init__(self) -> None:
        self.futures: dict[object, Future] = {}

    def submit(self, work, /, *values, **_named):
        future = self.futures.setdefault(values, Future())
        if len(self.futures) > 1:
            future.set_result(work(*values))
        elif not future.done():
            future.set_exception(OSError("the worker is lost"))
        return future


def test_a_lost_job_runs_again_on_an_executor_that_remembers_calls():
    queue = JobQueue(LosesFirstCall(), pack_trial(crash_leader, [downtime], NO_PARAMETERS, 60))
    [row] = queue.results([Job(0, 1)])
    assert row.failure is None
