"""A teacher's own question, challenge and exercise, which course.toml assigns."""

from random import Random

from raftcore import Cluster
from raftcore.actions import Crash
from raftcore.course import (
    CHALLENGES,
    EXERCISES,
    Answer,
    ChallengeSpec,
    Criterion,
    Exercise,
    Number,
    cluster_with_leader,
    crash_some,
    leader_of,
    question,
)

# ---- a question: see docs/teach/predictions.md


def some_crashed(seed: int) -> Cluster:
    cluster, random = cluster_with_leader(seed), Random(seed)
    crash_some(cluster, random.randint(1, 2), random)
    return cluster


@question("How many servers will get the next command?", lab=2, start=some_crashed)
def copies(run: Cluster) -> Answer:
    """Only a majority gets a command, or all servers do."""
    length = leader_of(run).log.last_index
    run.client().set("x", 1)  # waits, also if the client tries crashed servers first
    run.run_for(500)
    right = sum(server.last_index > length for server in run.servers.values())
    wrong = {
        5: "Crashed servers receive nothing.",
        3: "A majority is enough to commit it, but the others get it too.",
    }
    return Number(
        right=right,
        unit="servers",
        why={number: why for number, why in wrong.items() if number != right},
        reason="Every server that is running gets the command from the leader. §5.3",
    )


# ---- a challenge: see docs/teach/challenges.md


def judge(start):
    _event, view = yield "The first leader leads"
    while view.leader in (start.leader, None):
        _event, view = yield f"{view.leader or 'Nobody'} leads"
    return f"{view.leader} leads"


def solve(cluster):
    cluster.crash(cluster.leader)
    cluster.run_for(1_000)


CHALLENGES["New leader"] = ChallengeSpec(
    name="New leader",
    goal="Get a server other than {leader} elected.",
    start=cluster_with_leader,
    allowed=(Crash,),
    budget=2,
    par=1,
    judge=judge,
    solution=solve,
    hints=(
        "Servers elect a leader when they hear from none.",
        "{leader} must stop.",
        "Crash {leader}, and wait.",
    ),
    section="§5.2",
    teaches="A crashed leader is replaced within an election timeout or two.",
)


# ---- an exercise: see docs/teach/exercises.md


def is_alone(call):
    return call.me.now_ms - call.me.leader_state.quorum_heard_ms >= call.me.max_timeout_ms


def always(_call):
    return True


EXERCISES["10"] = Exercise(
    number="10",
    rule="has_lost_majority",
    given="def has_lost_majority(me):\n    return False",
    title="Notice that nobody answers",
    section="thesis 6.2",
    criteria=(
        Criterion(
            "Give up without a majority",
            "no majority has answered {me.id} for an election timeout",
            "thesis 6.2",
            10,
            is_alone,
        ),
        Criterion(
            "Otherwise stay leader", "a majority has answered {me.id}", "thesis 6.2", 5, always
        ),
    ),
)
