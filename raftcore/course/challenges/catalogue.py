"""All challenges by name, in lab order."""

from raftcore._support.reprs import short_repr
from raftcore.course.challenges.applications import APPLICATIONS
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
from raftcore.errors import ConfigError

BY_LAB = {
    "01 Elections": ELECTIONS,
    "02 Replication": REPLICATION,
    "04 Partitions": PARTITIONS,
    "05 Safety": SAFETY,
    "06 Persistence": PERSISTENCE,
    "07 Snapshots": SNAPSHOTS,
    "08 Membership": MEMBERSHIP,
    "09 Clients": CLIENTS,
    "12 Election timing": TIMING,
    "16 Build on Raft": APPLICATIONS,
}
"""The built-in challenges, by the lab that teaches their topic."""

CHALLENGES: dict[str, ChallengeSpec] = {
    challenge.name: challenge for topic in BY_LAB.values() for challenge in topic
}


def find_challenge(name: str | ChallengeSpec) -> ChallengeSpec:
    """The challenge with this name, or the given challenge itself. Raises ConfigError."""
    if isinstance(name, ChallengeSpec):
        return name
    challenge = CHALLENGES.get(str(name))
    if challenge is None:
        raise ConfigError(
            f"there is no challenge {short_repr(name)}; pass your own ChallengeSpec, or choose "
            f"from {', '.join(CHALLENGES)}"
        )
    return challenge
