"""An observer of a player that keeps its frames."""

from widgets.play.frame import Frame
from widgets.play.frame_source import FrameObserver


class FrameList(FrameObserver):
    """`frames`: all that it has received."""

    def __init__(self) -> None:
        self.frames: list[Frame] = []

    def show(self, frame: Frame) -> None:
        self.frames.append(frame)
