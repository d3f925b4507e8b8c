"""The names of roles and indexes, which claim no more than the lab knows about the servers."""

from typing import Literal

from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.facts import Facts


def role_name(role: Role, known: Facts) -> Literal["follower", "candidate", "leader", "non-leader"]:
    """The role, or "non-leader" if the lab can't tell a follower from a candidate."""
    return role.value if role is Role.LEADER or known >= Facts.FIGURE_2 else "non-leader"


def commit_title(known: Facts) -> str:
    """The title of a plot of commit indexes. If they are unknown, it shows what was applied."""
    return "Commit index" if known >= Facts.FIGURE_2 else "Last applied"
