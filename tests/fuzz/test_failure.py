"""The kind of a failure is data. Its wording decides nothing."""

from typing import Any

from helpers.node_mistakes import VotesTwice

from raftcore import Cluster
from raftcore.fuzz import hunt, silent
from raftcore.fuzz.failure import has_timed_out, is_endless, violation_of_exception
from raftcore.fuzz.runner import run_and_check
from raftcore.nodes.errors import node_error, timeout_error
from raftcore.user_code.rulebook import Rulebook


def test_only_a_timeout_counts_as_one() -> None:
    cluster = Cluster(1)
    stopped = violation_of_exception(cluster, timeout_error("it hangs", "raft.py"))
    assert has_timed_out(stopped)
    assert is_endless(stopped)
    look_alike = violation_of_exception(cluster, node_error("it hangs", stopped.property))
    assert not has_timed_out(look_alike)
    assert not is_endless(look_alike)


def signature_of_program(message: str, kind: type[Exception]) -> object:
    async def program(client: Any) -> None:
        raise kind(message)

    cluster = Cluster(1)

    def play(_after_slice: object) -> None:
        cluster.start_workload(program, clients=1)
        cluster.run_for(10)

    failure = run_and_check(cluster, play, None, False, ()).failure
    assert failure
    return failure.signature


def test_the_message_of_a_program_does_not_change_its_signature() -> None:
    plain = signature_of_program("no", ValueError)
    assert signature_of_program("raised KeyError (line 3, in other)", ValueError) == plain
    assert signature_of_program("no", KeyError) != plain


def test_a_violation_repeats_although_the_hunt_has_added_the_last_message() -> None:
    found = hunt(Rulebook(node=VotesTwice), seeds=2, cores=1, on_progress=silent)
    assert found
    assert "had last received" in found.violation.sentence
    assert "does not repeat" not in str(found)
