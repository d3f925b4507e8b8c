// What raft.go can use, and below that how it talks to the lab
// (docs/your_raft/reference/protocol.md). Leave this file as it is.
// The names are those of Python's Node, in Go's spelling.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"path"
	"reflect"
	"runtime"
	"strings"
)

// Node is what the lab provides, from OnStart on. Its methods copy their arguments.
type Node struct {
	ID     string
	Peers  []string // the other servers
	Config Config
	NowMs  float64    // the time by this server's clock
	Random *rand.Rand // random numbers that repeat with the run

	effects map[string][]json.RawMessage // of this step
}

// Send sends a message to a peer, once everything that was saved is on the disk.
func (n *Node) Send(target string, message Message) {
	fields := decode[map[string]json.RawMessage](encode(message))
	fields["type"] = encode(reflect.Indirect(reflect.ValueOf(message)).Type().Name())
	n.addEffect("send", jsonObject{"target": target, "message": fields})
}

// SetTimer starts or restarts a timer. It runs out once.
func (n *Node) SetTimer(name string, afterMs float64) {
	n.addEffect("timers", jsonObject{"name": name, "after_ms": afterMs})
}

// StopTimer stops a timer, if it is running.
func (n *Node) StopTimer(name string) {
	n.addEffect("timers", jsonObject{"name": name})
}

// SaveTermAndVote saves both. Call it in the step in which one of them changes.
func (n *Node) SaveTermAndVote(currentTerm int, votedFor string) {
	n.addEffect("save", jsonObject{
		"type": "term_and_vote", "current_term": currentTerm, "voted_for": votedFor,
	})
}

// SaveEntries replaces the saved log from firstIndex to its end. Indexes start at 1.
func (n *Node) SaveEntries(firstIndex int, entries []Entry) {
	n.addEffect("save", jsonObject{"type": "entries", "first_index": firstIndex, "entries": entries})
}

// SaveSnapshot replaces the saved snapshot and log with this snapshot and the entries that follow it.
func (n *Node) SaveSnapshot(snapshot Snapshot, entries []Entry) {
	n.addEffect("save", jsonObject{"type": "snapshot", "snapshot": snapshot, "entries": entries})
}

// Apply applies the next committed entry to the store.
func (n *Node) Apply(index int, entry Entry) {
	n.addEffect("apply", jsonObject{"index": index, "entry": entry})
}

type Config struct {
	ElectionTimeoutMs [2]float64 `json:"election_timeout_ms"` // the shortest and the longest
	HeartbeatMs       float64    `json:"heartbeat_ms"`
}

type Role string

const (
	Follower  Role = "follower"
	Candidate Role = "candidate"
	Leader    Role = "leader"
)

// State is what Report returns. "" is nobody. NextIndex and MatchIndex are optional.
type State struct {
	Role         Role           `json:"role"`
	CurrentTerm  int            `json:"current_term"`
	VotedFor     string         `json:"voted_for"`
	LeaderID     string         `json:"leader_id"`
	CommitIndex  int            `json:"commit_index"`
	LastLogIndex int            `json:"last_log_index"`
	NextIndex    map[string]int `json:"next_index"`
	MatchIndex   map[string]int `json:"match_index"`
}

// Saved is what the disk holds. Without a snapshot, Snapshot.LastIncludedIndex is 0.
type Saved struct {
	CurrentTerm int      `json:"current_term"`
	VotedFor    string   `json:"voted_for"`
	Snapshot    Snapshot `json:"snapshot"`
	Entries     []Entry  `json:"entries"`
}

// Command is a client's command, which Raft never looks inside. nil makes an entry a no-op.
type Command = json.RawMessage

type Entry struct {
	Term    int     `json:"term"`
	Command Command `json:"command"`
}

type Snapshot struct {
	LastIncludedIndex int    `json:"last_included_index"`
	LastIncludedTerm  int    `json:"last_included_term"`
	Data              string `json:"data"`
}

// Message is one of the six types below: switch m := message.(type) { case RequestVote: … }
type Message interface{ GetTerm() int }

type RequestVote struct {
	Term         int    `json:"term"`
	CandidateID  string `json:"candidate_id"`
	LastLogIndex int    `json:"last_log_index"`
	LastLogTerm  int    `json:"last_log_term"`
}

type RequestVoteReply struct {
	Term        int    `json:"term"`
	VoterID     string `json:"voter_id"`
	VoteGranted bool   `json:"vote_granted"`
}

type AppendEntries struct {
	Term         int     `json:"term"`
	LeaderID     string  `json:"leader_id"`
	PrevLogIndex int     `json:"prev_log_index"`
	PrevLogTerm  int     `json:"prev_log_term"`
	Entries      []Entry `json:"entries"`
	LeaderCommit int     `json:"leader_commit"`
	Round        int     `json:"round"` // optional
}

type AppendEntriesReply struct {
	Term          int    `json:"term"`
	FollowerID    string `json:"follower_id"`
	Success       bool   `json:"success"`
	MatchIndex    int    `json:"match_index"`
	ConflictTerm  int    `json:"conflict_term"`  // optional
	ConflictIndex int    `json:"conflict_index"` // optional
	PrevLogIndex  int    `json:"prev_log_index"` // the lab copies it from the request
	Round         int    `json:"round"`          // and this too
}

type InstallSnapshot struct {
	Term              int    `json:"term"`
	LeaderID          string `json:"leader_id"`
	LastIncludedIndex int    `json:"last_included_index"`
	LastIncludedTerm  int    `json:"last_included_term"`
	Data              string `json:"data"`
}

type InstallSnapshotReply struct {
	Term              int    `json:"term"`
	FollowerID        string `json:"follower_id"`
	LastIncludedIndex int    `json:"last_included_index"`
}

func (m RequestVote) GetTerm() int          { return m.Term }
func (m RequestVoteReply) GetTerm() int     { return m.Term }
func (m AppendEntries) GetTerm() int        { return m.Term }
func (m AppendEntriesReply) GetTerm() int   { return m.Term }
func (m InstallSnapshot) GetTerm() int      { return m.Term }
func (m InstallSnapshotReply) GetTerm() int { return m.Term }

// Go has min and max itself only since 1.21.

func min[T int | float64](a, b T) T {
	if a < b {
		return a
	}
	return b
}

func max[T int | float64](a, b T) T {
	if a > b {
		return a
	}
	return b
}

// You need not read the rest. It answers each line of JSON from the lab with one line.

func main() {
	defer reportPanic()
	inputs, outputs := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	os.Stdout = os.Stderr // so that fmt.Println appears in the lab
	var raft Raft
	for {
		var input labInput
		if err := inputs.Decode(&input); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if err := outputs.Encode(input.passTo(&raft)); err != nil {
			log.Fatal(err)
		}
	}
}

// reportPanic prints a panic with only its line in your file, since the lab shows it in a sentence.
func reportPanic() {
	problem := recover()
	if problem == nil {
		return
	}
	for depth := 0; ; depth++ {
		caller, file, line, found := runtime.Caller(depth)
		if !found {
			panic(problem)
		}
		file = path.Base(file)
		if file != "protocol.go" && strings.HasPrefix(runtime.FuncForPC(caller).Name(), "main.") {
			fmt.Fprintf(os.Stderr, "panic: %v (%s:%d)\n", problem, file, line)
			os.Exit(2)
		}
	}
}

// labInput has the fields of all inputs.
type labInput struct {
	Type, ID, Source, Name string
	NowMs                  float64 `json:"now_ms"`
	Peers                  []string
	Seed                   int64
	Config                 Config
	Saved                  Saved
	Message, Command       json.RawMessage
	Snapshot               Snapshot
}

func (input labInput) passTo(raft *Raft) jsonObject {
	node := &raft.Node
	node.NowMs, node.effects = input.NowMs, map[string][]json.RawMessage{}
	switch input.Type {
	case "start":
		node.ID, node.Peers, node.Config = input.ID, input.Peers, input.Config
		node.Random = rand.New(rand.NewSource(input.Seed))
		raft.OnStart(input.Saved)
	case "message":
		raft.OnMessage(input.Source, decodeMessage(input.Message))
	case "timer":
		raft.OnTimer(input.Name)
	case "command":
		raft.OnCommand(input.Command)
	case "snapshot":
		raft.OnSnapshot(input.Snapshot)
	}
	output := jsonObject{"state": raft.Report()}
	for kind, effects := range node.effects {
		output[kind] = effects
	}
	return output
}

func decodeMessage(text []byte) Message {
	switch decode[struct{ Type string }](text).Type {
	case "RequestVote":
		return decode[RequestVote](text)
	case "RequestVoteReply":
		return decode[RequestVoteReply](text)
	case "AppendEntries":
		return decode[AppendEntries](text)
	case "AppendEntriesReply":
		return decode[AppendEntriesReply](text)
	case "InstallSnapshot":
		return decode[InstallSnapshot](text)
	case "InstallSnapshotReply":
		return decode[InstallSnapshotReply](text)
	}
	panic("unknown message: " + string(text))
}

type jsonObject = map[string]any

func (n *Node) addEffect(kind string, effect jsonObject) {
	n.effects[kind] = append(n.effects[kind], encode(effect))
}

func encode(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

func decode[T any](text []byte) (value T) {
	if err := json.Unmarshal(text, &value); err != nil {
		panic(err)
	}
	return value
}
