"""The lab of a challenge."""

from raftcore.cluster.cluster import Cluster
from raftcore.course.challenges import find_challenge
from raftcore.course.challenges.attempt import why_other_start
from raftcore.course.challenges.challenge import Start
from raftcore.trace.run import Run
from raftcore.vocabulary.keywords import checks_keywords
from raftcore.vocabulary.student_seed import student_seed
from widgets.course.challenge.challenge_panel import ChallengePanel
from widgets.jupyter.boxes import Box, LayoutLike
from widgets.lab import Lab


class Challenge(Lab):
    """The lab of a challenge: it begins paused at the start, with the goal and the status above
    everything else.

    seed: decides the variant, such as who leads at first. student: a name that decides the seed.
    attempt: a run to continue in place of the start, such as `Cluster.from_url(url)`.
    Raises ConfigError for an unknown name, and lists the known ones.

    Challenge("Three split votes").dock()
    """

    @checks_keywords
    def __init__(
        self,
        name: str,
        seed: int = 1,
        student: str | None = None,
        *,
        attempt: Cluster | None = None,
        layout: LayoutLike = None,
    ) -> None:
        challenge = find_challenge(name)
        cluster = challenge.start(seed if student is None else student_seed(student, name))
        self._start = start = Start(challenge, cluster)
        self._available_commands = tuple(kind.__name__ for kind in challenge.allowed)
        super().__init__(cluster if attempt is None else attempt, playing=False, layout=layout)
        self._player.challenge_of = lambda run: (
            "" if why_other_start(start, run) else challenge.name
        )

    def _create_views(self, run: Run) -> None:
        super()._create_views(run)
        panel = ChallengePanel(self._start).follow(self._player)
        # ipywidgets has no types
        self.children = (Box([panel], "rl-lab-row"), *self.children)  # type: ignore[has-type]
