"""A challenge about an application that is built on Raft: a lock that expires.

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached.
"""

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock
from raftcore.course.challenges.challenge import ChallengeSpec, Judge
from raftcore.errors import Refused
from raftcore.staging import lose_answer
from raftcore.statemachine.store import Store
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import DropMessage, Submit
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.commands import Call
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed

LOCK_MS = 500
RETRY_MS = 2_000.0
"""Long enough for the lock to expire, and for another client to get it, before a client retries."""


def acquire(store: Store) -> Index:
    """Take the lock for 500 ms, and get a fencing token."""
    if store.now_ms < store.get("expires", 0):
        raise Refused("the lock is taken")
    store["expires"] = round(store.now_ms) + LOCK_MS
    return store.index


def start_with_lock(seed: int) -> Cluster:
    cluster = Cluster(3, seed, Config(client_retry_ms=RETRY_MS), commands=[acquire])
    cluster.run_until_elected()
    for client in ("C1", "C2"):  # opens their sessions
        cluster.client(client).set("expires", 0)
    cluster.run_for(100)
    return cluster


def judge_expired_on_arrival(start: ClusterView) -> Judge:
    status = "No client has been told that it has the lock"
    latest_token = 0
    while True:
        event, _ = yield status
        if not (isinstance(event, Completed) and isinstance(event.command, Call) and event.ok):
            continue
        token = int(event.value or 0)
        status = f"{event.client} was told that it has the lock, with token {token}"
        if token < latest_token:
            return f"{status}, although another client already had token {latest_token}"
        latest_token = token


@owns_clock
def solve_expired_on_arrival(cluster: Cluster) -> None:
    cluster.submit("ACQUIRE", client="C1")
    lose_answer(cluster)
    cluster.run_for(LOCK_MS)
    cluster.submit("ACQUIRE", client="C2")
    cluster.run_for(2 * RETRY_MS)


APPLICATIONS = (
    ChallengeSpec(
        name="Expired on arrival",
        goal=(
            "ACQUIRE takes a lock that expires in 500 ms, and returns a number, the token. "
            "Delay C1's token, so that it arrives after C2 has received a higher one."
        ),
        start=start_with_lock,
        allowed=(Submit, DropMessage),
        budget=6,
        par=3,
        judge=judge_expired_on_arrival,
        hints=(
            "Without an answer, these clients retry after 2 s, and get the original answer.",
            (
                "Pause, let C1 send ACQUIRE, and click › until the answer is on its way. "
                "Click the answer, then Drop."
            ),
            "Click Play. After 500 ms, let C2 send ACQUIRE. Then wait until C1 tries again.",
        ),
        solution=solve_expired_on_arrival,
        section="§8",
        teaches=(
            "A lock can expire before its holder hears of it, so whatever it protects must refuse "
            "old tokens."
        ),
    ),
)
