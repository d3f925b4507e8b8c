"""Refuses to pickle or copy widgets."""

from typing import NoReturn

from raftcore.errors import NotSendableError


class Unsendable:
    """A base class for widgets.

    An attempt to pickle or copy one raises NotSendableError, which names what can be sent.
    """

    def __reduce__(self) -> NoReturn:
        raise NotSendableError(
            f"a {type(self).__name__} can't be pickled or copied: it belongs to this notebook; "
            "send its run instead: cluster.scenario "
            "repeats it, and cluster.recording holds its data"
        )

    def __copy__(self) -> NoReturn:
        self.__reduce__()

    def __deepcopy__(self, _memo: object) -> NoReturn:
        self.__reduce__()
