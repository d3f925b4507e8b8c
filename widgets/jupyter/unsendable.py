"""Refuses to pickle or copy widgets."""

from typing import NoReturn

from raftcore.vocabulary.errors import NotSendableError


class Unsendable:
    """A base class for widgets.

    An attempt to pickle or copy one raises NotSendableError, which names what can be sent.
    """

    def __reduce__(self) -> NoReturn:
        """Raises NotSendableError."""
        raise NotSendableError(
            f"a {type(self).__name__} can't be pickled or copied: it belongs to this notebook; "
            "send the run that it shows, as "
            "cluster.scenario, which repeats it, or as cluster.recording, which is its data"
        )

    def __copy__(self) -> NoReturn:
        self.__reduce__()

    def __deepcopy__(self, _memo: object) -> NoReturn:
        self.__reduce__()
