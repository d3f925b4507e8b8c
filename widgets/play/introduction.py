"""The first minute of a new cluster: a slow election, one write, and then the invitation to crash
the leader.
"""

from raftcore import Cluster
from raftcore.cluster.internals import given_actions
from raftcore.trace.view import ServerView
from raftcore.vocabulary.commands import Set
from widgets.play.branch import Branch
from widgets.play.commands import SubmitText
from widgets.play.speed import DEFAULT_SPEED

SLOW_SPEED = 1 / 75
"""For the election and the write. From 20 ms before the first timeout to a leader it takes about
50 ms, so four seconds; with pre-vote about seven.
"""

KEY, VALUE = "x", "1"


class Introduction:
    """Follows a run that plays.

    speed: the one that suits this moment. invitation: "" until the write is applied everywhere.
    """

    def __init__(self, branch: Branch, cluster: Cluster) -> None:
        self._branch, self._cluster = branch, cluster
        self._given = len(given_actions(cluster))
        self._has_written = False
        self.speed, self.invitation = SLOW_SPEED, ""

    def follow(self, selected: Branch) -> bool:
        """Take the next step if the run is ready for it.

        False once somebody has acted on the cluster or selected another run.
        """
        if selected is not self._branch or len(given_actions(self._cluster)) != self._given:
            return False
        view = self._cluster.view
        if view.leader is None or self.invitation:
            return True
        leader = view.servers[view.leader]
        if all(server.kv_store.get(KEY) == VALUE for server in view.servers.values()):
            self.speed, self.invitation = (
                DEFAULT_SPEED,
                f"Your turn: click the leader, {leader.id}, and then Crash.",
            )
        elif self._has_written:
            self.speed = SLOW_SPEED if has_the_write(leader) else DEFAULT_SPEED
        else:
            self._branch.execute(SubmitText("C1", f"SET {KEY} {VALUE}", through=leader.id))
            self._given, self._has_written = len(given_actions(self._cluster)), True
        return True


def has_the_write(leader: ServerView) -> bool:
    """Whether the write is in the log.

    The entries before it, the no-op and a session, pass at the usual speed.
    """
    return len(leader.log) > 0 and leader.log[leader.log.last_index].command == Set(KEY, VALUE)
