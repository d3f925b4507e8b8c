"""The names of roles and indexes, which claim no more than the lab knows about the servers."""

from typing import Literal

from raftcore.vocabulary.basic_types import Role


def role_name(
    role: Role, is_reported: bool
) -> Literal["follower", "candidate", "leader", "non-leader"]:
    """The role, or "non-leader" if the lab can't tell a follower from a candidate."""
    return role.value if role is Role.LEADER or is_reported else "non-leader"


def commit_title(has_commit_indexes: bool) -> str:
    """The title of a plot of commit indexes, which shows lastApplied if they are unknown."""
    return "Commit index" if has_commit_indexes else "Last applied"
