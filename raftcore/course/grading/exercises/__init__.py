"""The exercises, each in a file of its own."""

from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises.advance_commit_index import ADVANCE_COMMIT_INDEX
from raftcore.course.grading.exercises.answer_append_entries import ANSWER_APPEND_ENTRIES
from raftcore.course.grading.exercises.answer_install_snapshot import ANSWER_INSTALL_SNAPSHOT
from raftcore.course.grading.exercises.answer_read import ANSWER_READ
from raftcore.course.grading.exercises.answer_repeated_command import ANSWER_REPEATED_COMMAND
from raftcore.course.grading.exercises.answer_request_vote import ANSWER_REQUEST_VOTE
from raftcore.course.grading.exercises.handle_append_entries_reply import (
    HANDLE_APPEND_ENTRIES_REPLY,
)
from raftcore.course.grading.exercises.handle_request_vote_reply import HANDLE_REQUEST_VOTE_REPLY
from raftcore.course.grading.exercises.start_election import START_ELECTION

BUILT_IN = (
    ANSWER_REQUEST_VOTE,
    START_ELECTION,
    HANDLE_REQUEST_VOTE_REPLY,
    ANSWER_APPEND_ENTRIES,
    HANDLE_APPEND_ENTRIES_REPLY,
    ADVANCE_COMMIT_INDEX,
    ANSWER_REPEATED_COMMAND,
    ANSWER_READ,
    ANSWER_INSTALL_SNAPSHOT,
)

EXERCISES: dict[str, Exercise] = {exercise.number: exercise for exercise in BUILT_IN}
"""All exercises by number, including those that a teacher has added."""
