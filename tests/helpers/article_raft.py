"""The article's Raft in tests/solutions/article, and copies of it with changes."""

import shutil
from pathlib import Path

ARTICLE = Path(__file__).parents[1] / "solutions" / "article"

Changes = dict[str, str]
"""Texts that occur exactly once in raft.go, and their replacements."""

CLEARS_ITS_VOTE = {
    "\trn.state = Follower\n": """
        if rn.state == Candidate { rn.votedFor = nobody }
        rn.state = Follower
    """
}
LEADER_CLEARS_ITS_VOTE = {
    "rn.state = Leader\n": "rn.state, rn.votedFor = Leader, nobody; rn.persist()\n"
}
LOWERS_COMMIT_INDEX = {"max(rn.commitIndex, min(": "(min("}
MISREADS_REPLIES = {
    "rn.acknowledge(peer, args.PrevLogIndex+len(args.Entries))": (
        "rn.acknowledge(peer, rn.lastIndex())"
    ),
}
REPLIES_WITH_OLD_TERM = {
    "reply.Term = rn.currentTerm\n\tif !isCurrent {": "\n\tif !isCurrent {",
    "reply *AppendEntriesReply) {": "reply *AppendEntriesReply) { reply.Term = rn.currentTerm",
}
COUNTS_FROM_TWO_BASES = {"rn.entry(rn.lastApplied).Command": "rn.entry(rn.lastApplied-1).Command"}

COMMITS_EARLIER_TERMS = {" && rn.entry(onMajority).Term == rn.currentTerm": ""}
"""Figure 8. The article does not make this mistake; docs/your_raft/mit.md shows it."""

_IS_CURRENT = "return ok && rn.currentTerm == term"
_APPLY_A_BATCH = """
    var batch []raftapi.ApplyMsg
    for rn.lastApplied < rn.commitIndex {
        rn.lastApplied++
        batch = append(batch, raftapi.ApplyMsg{CommandValid: true,
            CommandIndex: rn.lastApplied, Command: rn.entry(rn.lastApplied).Command})
    }
    if batch != nil {
        rn.mu.Unlock()
        for _, each := range batch { rn.applyCh <- each }
        continue
    }
"""
_APPLY_THE_SNAPSHOT = """
    rn.lastApplied = index
    go func() {
        rn.applyCh <- raftapi.ApplyMsg{SnapshotValid: true,
            Snapshot: args.Data, SnapshotIndex: index, SnapshotTerm: args.LastIncludedTerm}
    }()
"""

MISTAKES: dict[str, Changes] = {
    "vote-not-saved": {"args.CandidateId, true\n\t\trn.persist()": "args.CandidateId, true"},
    "old-votes-count": {_IS_CURRENT: f'if method == "RequestVote" {{ return ok }}; {_IS_CURRENT}'},
    "waits-for-all-votes": {
        "votes := 1": "votes, answers := 1, 1",
        "votes++\n": "votes++ }\nif answers++; answers == len(rn.peers) {\n",
        "rn.state == Candidate &&": "rn.state == Candidate && rn.currentTerm == args.Term &&",
    },
    "wrong-up-to-date-check": {"args.LastLogTerm == lastTerm && ": ""},
    "old-replies-count": {
        _IS_CURRENT: f'if method == "AppendEntries" {{ return ok && rn.state == Leader }}\n'
        f"{_IS_CURRENT}"
    },
    "wrong-match-index": {"(peer, args.PrevLogIndex+len(args.Entries))": "(peer, rn.lastIndex())"},
    "always-truncates": {
        "\treply.Success = true": """
            if end := args.PrevLogIndex + len(args.Entries); end >= rn.firstIndex {
                rn.log = rn.log[:end+1-rn.firstIndex]
                rn.persist()
            }
            reply.Success = true"""
    },
    "no-fast-backup": {
        "max(reply.ConflictIndex, rn.matchIndex[peer]+1)\n\t\trn.replicate(peer)": "previous"
    },
    "figure-8": COMMITS_EARLIER_TERMS,
    "follower-log-not-saved": {"[offset:]...)\n\t\t\trn.persist()": "[offset:]...)"},
    "start-does-not-save": {"command})\n\trn.persist()": "command})"},
    "applies-under-the-lock": {
        "rn.mu.Unlock()\n\t\trn.applyCh <- message": "rn.applyCh <- message; rn.mu.Unlock()"
    },
    "applies-in-make": {
        "\trn.restore()\n": """rn.restore()
            if rn.firstIndex > 0 {
                applyCh <- raftapi.ApplyMsg{SnapshotValid: true, Snapshot: rn.snapshot,
                    SnapshotIndex: rn.firstIndex, SnapshotTerm: rn.log[0].Term}
            }
        """
    },
    "saved-log-not-trimmed": {
        "\tcommitIndex int\n": "commitIndex int; dropped []LogEntry\n",
        "FirstIndex int\n": "FirstIndex int; Dropped []LogEntry\n",
        "rn.firstIndex, rn.log}": "rn.firstIndex, rn.dropped, rn.log}",
        "if index > rn.firstIndex {": """if index > rn.firstIndex {
            rn.dropped = append(rn.dropped, rn.log[:index-rn.firstIndex]...)""",
    },
    "snapshot-overtakes-entries": {
        "var message raftapi.ApplyMsg\n": f"{_APPLY_A_BATCH}var message raftapi.ApplyMsg\n",
        "index, index, args.Data\n": f"index, index, args.Data{_APPLY_THE_SNAPSHOT}",
    },
    "goroutine-for-each-entry": {"rn.applyCh <- message": "go func() { rn.applyCh <- message }()"},
    "role-not-checked-again": {"\tif rn.state != Leader {\n\t\treturn\n\t}\n": ""},
}
"""Common mistakes, on which docs/your_raft/reference/mit.md compares its tests with the lab's."""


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
