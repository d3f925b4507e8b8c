"""The article's Raft in tests/nodes/article, and copies of it with changes."""

import shutil
from pathlib import Path

ARTICLE = Path(__file__).parents[1] / "nodes" / "article"

Changes = dict[str, str]
"""Texts that occur exactly once in raft.go, and their replacements."""

CLEARS_ITS_VOTE = {
    "\trn.state = Follower\n": """
        if rn.state == Candidate { rn.votedFor = nobody }
        rn.state = Follower
    """
}
LOWERS_COMMIT_INDEX = {"max(rn.commitIndex, min(": "(min("}
MISREADS_REPLIES = {
    "rn.acknowledge(peer, args.PrevLogIndex+len(args.Entries))": (
        "rn.acknowledge(peer, rn.lastIndex())"
    ),
    "reply.Term = rn.currentTerm\n\tif !isCurrent {": "\n\tif !isCurrent {",
    "reply *AppendEntriesReply) {": "reply *AppendEntriesReply) { reply.Term = rn.currentTerm",
}
COUNTS_FROM_TWO_BASES = {"rn.entry(rn.lastApplied).Command": "rn.entry(rn.lastApplied-1).Command"}

COMMITS_EARLIER_TERMS = {" && rn.entry(onMajority).Term == rn.currentTerm": ""}
"""Figure 8. The article does not make this mistake; the picture in docs/mit.md shows it."""


def changed_article(folder: Path, changes: Changes) -> Path:
    """Copy the repository to the folder, and return its raft.go."""
    shutil.copytree(ARTICLE, folder, dirs_exist_ok=True)
    file = folder / "raft1" / "raft.go"
    text = file.read_text()
    for old, new in changes.items():
        assert text.count(old) == 1, old
        text = text.replace(old, new)
    file.write_text(text)
    return file
