// Package wire reads and writes the lines of docs/your_raft/reference/protocol.md,
// for all of the lab's nodes in Go.
package wire

import (
	"encoding/json"
	"errors"
	"io"
	"os"
)

type Object = map[string]any

// An Input has the fields of all five kinds of input. Type says which kind it is.
type Input struct {
	Type     string
	NowMs    float64 `json:"now_ms"`
	ID       string
	Peers    []string
	Seed     int64
	Config   Config
	Saved    Saved
	Source   string
	Message  Message
	Name     string
	Command  json.RawMessage
	Snapshot Snapshot
}

type Config struct {
	ElectionTimeoutMs [2]float64 `json:"election_timeout_ms"`
	HeartbeatMs       float64    `json:"heartbeat_ms"`
	PreVote           bool       `json:"pre_vote"`
	CheckQuorum       bool       `json:"check_quorum"`
}

type Saved struct {
	CurrentTerm uint64 `json:"current_term"`
	VotedFor    string `json:"voted_for"`
	Snapshot    *Snapshot
	Entries     []Entry
	Bytes       struct{ State, Snapshot []byte } // of an opaque node
}

type Output struct {
	State  any      `json:"state"`
	Save   []Object `json:"save,omitempty"`
	Send   []Object `json:"send,omitempty"`
	Apply  []Object `json:"apply,omitempty"`
	Timers []Timer  `json:"timers,omitempty"`
}

type State struct {
	Role         string            `json:"role"`
	CurrentTerm  uint64            `json:"current_term"`
	VotedFor     string            `json:"voted_for"`
	LeaderID     string            `json:"leader_id"`
	CommitIndex  uint64            `json:"commit_index"`
	LastLogIndex uint64            `json:"last_log_index"`
	NextIndex    map[string]uint64 `json:"next_index,omitempty"`
	MatchIndex   map[string]uint64 `json:"match_index,omitempty"`
}

type Timer struct {
	Name    string  `json:"name"`
	AfterMs float64 `json:"after_ms,omitempty"`
}

// A Message has the fields of all the lab's messages, except for the name of the sender.
type Message struct {
	Type          string
	Term          uint64
	NextTerm      uint64 `json:"next_term"`
	LastLogIndex  uint64 `json:"last_log_index"`
	LastLogTerm   uint64 `json:"last_log_term"`
	VoteGranted   bool   `json:"vote_granted"`
	PrevLogIndex  uint64 `json:"prev_log_index"`
	PrevLogTerm   uint64 `json:"prev_log_term"`
	Entries       []Entry
	LeaderCommit  uint64 `json:"leader_commit"`
	Round         uint64
	Success       bool
	MatchIndex    uint64 `json:"match_index"`
	ConflictTerm  uint64 `json:"conflict_term"`
	ConflictIndex uint64 `json:"conflict_index"`
	Label         string
	Body          json.RawMessage
	Snapshot
}

type Entry struct {
	Term    uint64          `json:"term"`
	Command json.RawMessage `json:"command"`
}

type Snapshot struct {
	LastIncludedIndex uint64 `json:"last_included_index"`
	LastIncludedTerm  uint64 `json:"last_included_term"`
	Data              []byte `json:"data"`
}

var lines, answers = json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)

// Read returns the next input. It ends the program if there is none.
func Read() (in Input) {
	err := lines.Decode(&in)
	if errors.Is(err, io.EOF) {
		os.Exit(0)
	}
	Check(err)
	return in
}

// Write answers an input.
func Write(out Output) { Check(answers.Encode(out)) }

// Check panics if there is an error.
func Check(err error) {
	if err != nil {
		panic(err)
	}
}

// Must returns the value, or panics if there is an error.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}
