"""All challenges by name, in lab order."""

from raftcore.course.challenges.challenge import ChallengeSpec
from raftcore.course.challenges.clients import CLIENTS
from raftcore.course.challenges.elections import ELECTIONS
from raftcore.course.challenges.membership import MEMBERSHIP
from raftcore.course.challenges.partitions import PARTITIONS
from raftcore.course.challenges.persistence import PERSISTENCE
from raftcore.course.challenges.replication import REPLICATION
from raftcore.course.challenges.safety import SAFETY
from raftcore.course.challenges.snapshots import SNAPSHOTS
from raftcore.course.challenges.timing import TIMING
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import short_repr

TOPICS = (
    ELECTIONS,
    REPLICATION,
    PARTITIONS,
    SAFETY,
    PERSISTENCE,
    SNAPSHOTS,
    MEMBERSHIP,
    CLIENTS,
    TIMING,
)

CHALLENGES: dict[str, ChallengeSpec] = {
    challenge.name: challenge for topic in TOPICS for challenge in topic
}


def find_challenge(name: str) -> ChallengeSpec:
    """The challenge with this name. Raises ConfigError."""
    challenge = CHALLENGES.get(str(name))
    if challenge is None:
        raise ConfigError(
            f"there is no challenge {short_repr(name)}; choose from {', '.join(CHALLENGES)}"
        )
    return challenge
