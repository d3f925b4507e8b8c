"""What the browser gets to draw the rule editor."""

from typing import TypedDict


class RuleText(TypedDict):
    """A rule in the editor.

    Attributes:
        source: Raft's own code.
        text: The editor's initial content.
    """

    name: str
    source: str
    text: str


class Suggestion(TypedDict):
    """A change to try first: what it does, and the rule's text with it."""

    rule: str
    sentence: str
    line: int
    text: str


class RuleEditorState(TypedDict):
    """The outcome of the latest command.

    Attributes:
        line: The number of the line that has an error, or 0.
        hunt_step: 0 without a hunt. The browser answers each other value with ContinueHunt.
    """

    status: str
    error: str
    line: int
    hunt_step: int
