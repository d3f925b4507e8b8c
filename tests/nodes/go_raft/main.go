// A whole Raft with snapshots, as a node of the lab (docs/nodes.md). It follows Figures 2 and 13 of
// the paper, and the numbers in its comments are those of their rules.
//
//	go build -o goraft main.go
package main

import (
	"encoding/json"
	"io"
	"log"
	"math/rand"
	"os"
)

const (
	follower  = "follower"
	candidate = "candidate"
	leader    = "leader"
)

// Raft is one server.
type Raft struct {
	id     string
	peers  []string
	config Config
	random *rand.Rand
	out    Output // of the current step

	// Persistent state on all servers
	currentTerm int
	votedFor    string
	snapshot    Snapshot
	log         []Entry // what follows the snapshot

	// Volatile state on all servers
	role        string
	leaderID    string
	commitIndex int
	lastApplied int

	// Volatile state on candidates
	votes map[string]bool

	// Volatile state on leaders
	nextIndex  map[string]int
	matchIndex map[string]int
}

func main() {
	var r Raft
	decoder, encoder := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var in Input
		if err := decoder.Decode(&in); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if err := encoder.Encode(r.step(in)); err != nil {
			log.Fatal(err)
		}
	}
}

func (r *Raft) step(in Input) Output {
	r.out = Output{}
	switch in.Type {
	case "start":
		r.onStart(in)
	case "message":
		r.onMessage(in.Source, in.Message)
	case "timer":
		r.onTimer(in.Name)
	case "command":
		r.onCommand(in.Command)
	case "snapshot":
		r.saveSnapshot(in.Snapshot)
	}
	r.applyCommitted()
	r.out.State = State{
		Role:         r.role,
		CurrentTerm:  r.currentTerm,
		VotedFor:     r.votedFor,
		LeaderID:     r.leaderID,
		CommitIndex:  r.commitIndex,
		LastLogIndex: r.lastIndex(),
		NextIndex:    r.nextIndex,
		MatchIndex:   r.matchIndex,
	}
	return r.out
}

// Rules for all servers

func (r *Raft) onStart(in Input) {
	r.id, r.peers, r.config = in.ID, in.Peers, in.Config
	r.random = rand.New(rand.NewSource(in.Seed))
	r.currentTerm, r.votedFor = in.Saved.CurrentTerm, in.Saved.VotedFor
	r.snapshot, r.log = in.Saved.Snapshot, in.Saved.Entries
	r.role = follower
	r.commitIndex, r.lastApplied = r.snapshot.LastIncludedIndex, r.snapshot.LastIncludedIndex
	r.resetElectionTimer()
}

func (r *Raft) onTimer(name string) {
	switch name {
	case "election":
		r.startElection()
	case "heartbeat":
		r.replicateToAll()
	}
}

func (r *Raft) onMessage(source string, m Message) {
	if m.Term > r.currentTerm { // §5.1
		r.saveTermAndVote(m.Term, "")
		r.becomeFollower("")
	}
	switch m.Type {
	case "RequestVote":
		r.send(source, "RequestVoteReply", object{"voter_id": r.id, "vote_granted": r.onRequestVote(m)})
	case "AppendEntries":
		r.send(source, "AppendEntriesReply", r.onAppendEntries(m))
	case "InstallSnapshot":
		r.send(source, "InstallSnapshotReply", r.onInstallSnapshot(m))
	case "RequestVoteReply":
		if r.role == candidate && m.Term == r.currentTerm && m.VoteGranted {
			r.countVote(source)
		}
	case "AppendEntriesReply":
		if r.role == leader && m.Term == r.currentTerm {
			r.onAppendEntriesReply(source, m)
		}
	case "InstallSnapshotReply":
		if r.role == leader && m.Term == r.currentTerm {
			r.onMatch(source, m.LastIncludedIndex)
		}
	}
}

func (r *Raft) applyCommitted() {
	for r.lastApplied < r.commitIndex {
		r.lastApplied++
		r.out.Apply = append(r.out.Apply, object{"index": r.lastApplied, "entry": r.entry(r.lastApplied)})
	}
}

// RequestVote RPC

func (r *Raft) onRequestVote(m Message) (granted bool) {
	if m.Term < r.currentTerm { // 1
		return false
	}
	lastTerm := r.termAt(r.lastIndex())
	upToDate := m.LastLogTerm > lastTerm || m.LastLogTerm == lastTerm && m.LastLogIndex >= r.lastIndex()
	if (r.votedFor == "" || r.votedFor == m.CandidateID) && upToDate { // 2
		r.saveTermAndVote(r.currentTerm, m.CandidateID)
		r.resetElectionTimer()
		return true
	}
	return false
}

// AppendEntries RPC

func (r *Raft) onAppendEntries(m Message) (reply object) {
	if m.Term < r.currentTerm { // 1
		return object{"follower_id": r.id, "success": false}
	}
	r.becomeFollower(m.LeaderID)
	r.resetElectionTimer()
	if !r.has(m.PrevLogIndex, m.PrevLogTerm) { // 2
		term, index := r.conflict(m.PrevLogIndex)
		return object{"follower_id": r.id, "success": false, "conflict_term": term, "conflict_index": index}
	}
	for i, entry := range m.Entries {
		if index := m.PrevLogIndex + 1 + i; !r.has(index, entry.Term) { // 3, 4
			r.saveEntries(index, m.Entries[i:])
			break
		}
	}
	lastNew := m.PrevLogIndex + len(m.Entries)
	r.commitIndex = max(r.commitIndex, min(m.LeaderCommit, lastNew)) // 5
	return object{"follower_id": r.id, "success": true, "match_index": lastNew}
}

// conflict is the hint for fast backtracking (end of §5.3).
func (r *Raft) conflict(index int) (term, firstIndex int) {
	if index > r.lastIndex() {
		return 0, r.lastIndex() + 1
	}
	term = r.termAt(index)
	for index-1 > r.snapshot.LastIncludedIndex && r.termAt(index-1) == term {
		index--
	}
	return term, index
}

// InstallSnapshot RPC (Figure 13)

func (r *Raft) onInstallSnapshot(m Message) (reply object) {
	if m.Term < r.currentTerm { // 1
		return object{"follower_id": r.id, "last_included_index": 0}
	}
	r.becomeFollower(m.LeaderID)
	r.resetElectionTimer()
	if m.LastIncludedIndex > r.commitIndex {
		r.saveSnapshot(m.Snapshot)                                              // 5, 6, 7
		r.commitIndex, r.lastApplied = m.LastIncludedIndex, m.LastIncludedIndex // 8
	}
	return object{"follower_id": r.id, "last_included_index": m.LastIncludedIndex}
}

// Rules for followers

func (r *Raft) becomeFollower(leaderID string) {
	if r.role == leader {
		r.nextIndex, r.matchIndex = nil, nil
		r.stopTimer("heartbeat")
		r.resetElectionTimer()
	}
	r.role, r.leaderID = follower, leaderID
}

func (r *Raft) resetElectionTimer() {
	shortest, longest := r.config.ElectionTimeoutMs[0], r.config.ElectionTimeoutMs[1]
	r.setTimer("election", shortest+r.random.Float64()*(longest-shortest))
}

// Rules for candidates

func (r *Raft) startElection() {
	r.role, r.leaderID, r.votes = candidate, "", map[string]bool{}
	r.saveTermAndVote(r.currentTerm+1, r.id)
	r.resetElectionTimer()
	for _, peer := range r.peers {
		r.send(peer, "RequestVote", object{
			"candidate_id":   r.id,
			"last_log_index": r.lastIndex(),
			"last_log_term":  r.termAt(r.lastIndex()),
		})
	}
	r.countVote(r.id)
}

func (r *Raft) countVote(voter string) {
	r.votes[voter] = true
	if r.isMajority(len(r.votes)) {
		r.becomeLeader()
	}
}

func (r *Raft) isMajority(servers int) bool { return 2*servers > len(r.peers)+1 }

// Rules for leaders

func (r *Raft) becomeLeader() {
	r.role, r.leaderID = leader, r.id
	r.nextIndex, r.matchIndex = map[string]int{}, map[string]int{}
	for _, peer := range r.peers {
		r.nextIndex[peer], r.matchIndex[peer] = r.lastIndex()+1, 0
	}
	r.stopTimer("election")
	r.onCommand(nil) // the no-op of §8
}

func (r *Raft) onCommand(command json.RawMessage) {
	r.saveEntries(r.lastIndex()+1, []Entry{{Term: r.currentTerm, Command: command}})
	r.replicateToAll()
	r.advanceCommitIndex() // a single server is its own majority
}

func (r *Raft) replicateToAll() {
	for _, peer := range r.peers {
		r.replicate(peer)
	}
	r.setTimer("heartbeat", r.config.HeartbeatMs)
}

func (r *Raft) replicate(peer string) {
	prev := r.nextIndex[peer] - 1
	if prev < r.snapshot.LastIncludedIndex {
		r.send(peer, "InstallSnapshot", object{
			"leader_id":           r.id,
			"last_included_index": r.snapshot.LastIncludedIndex,
			"last_included_term":  r.snapshot.LastIncludedTerm,
			"data":                r.snapshot.Data,
		})
		return
	}
	r.send(peer, "AppendEntries", object{
		"leader_id":      r.id,
		"prev_log_index": prev,
		"prev_log_term":  r.termAt(prev),
		"entries":        r.entriesAfter(prev),
		"leader_commit":  r.commitIndex,
	})
}

func (r *Raft) onAppendEntriesReply(peer string, m Message) {
	if m.Success {
		r.onMatch(peer, m.MatchIndex)
	} else if m.PrevLogIndex > r.matchIndex[peer] && m.PrevLogIndex == r.nextIndex[peer]-1 {
		// Other refusals are late or repeated.
		r.nextIndex[peer] = m.PrevLogIndex
		if m.ConflictIndex > r.matchIndex[peer] {
			r.nextIndex[peer] = min(m.PrevLogIndex, m.ConflictIndex)
		}
		r.replicate(peer)
	}
}

// onMatch notes that a follower has the leader's log up to the index.
func (r *Raft) onMatch(peer string, index int) {
	if index > r.matchIndex[peer] {
		r.nextIndex[peer], r.matchIndex[peer] = index+1, index
		r.advanceCommitIndex()
	}
}

// advanceCommitIndex counts replicas only for entries of the current term (§5.4.2).
func (r *Raft) advanceCommitIndex() {
	for n := r.lastIndex(); n > r.commitIndex && r.termAt(n) == r.currentTerm; n-- {
		replicas := 1
		for _, peer := range r.peers {
			if r.matchIndex[peer] >= n {
				replicas++
			}
		}
		if r.isMajority(replicas) {
			r.commitIndex = n
		}
	}
}

// The log

func (r *Raft) lastIndex() int { return r.snapshot.LastIncludedIndex + len(r.log) }

func (r *Raft) entry(index int) Entry { return r.log[index-r.snapshot.LastIncludedIndex-1] }

func (r *Raft) entriesAfter(index int) []Entry { return r.log[index-r.snapshot.LastIncludedIndex:] }

func (r *Raft) termAt(index int) int {
	if index == r.snapshot.LastIncludedIndex {
		return r.snapshot.LastIncludedTerm
	}
	return r.entry(index).Term
}

// has says whether the log holds a leader's entry. What the snapshot covers is committed, so it matches.
func (r *Raft) has(index, term int) bool {
	return index <= r.snapshot.LastIncludedIndex || index <= r.lastIndex() && r.termAt(index) == term
}

// Persistent state changes only here, in memory and on the disk at once.

func (r *Raft) saveTermAndVote(term int, votedFor string) {
	r.currentTerm, r.votedFor = term, votedFor
	r.out.Save = append(r.out.Save, object{"type": "term_and_vote", "current_term": term, "voted_for": votedFor})
}

func (r *Raft) saveEntries(firstIndex int, entries []Entry) {
	r.log = append(r.log[:firstIndex-r.snapshot.LastIncludedIndex-1], entries...)
	r.out.Save = append(r.out.Save, object{"type": "entries", "first_index": firstIndex, "entries": entries})
}

func (r *Raft) saveSnapshot(snapshot Snapshot) {
	var following []Entry
	if r.has(snapshot.LastIncludedIndex, snapshot.LastIncludedTerm) {
		following = r.entriesAfter(snapshot.LastIncludedIndex)
	}
	r.snapshot, r.log = snapshot, following
	r.out.Save = append(r.out.Save, object{"type": "snapshot", "snapshot": snapshot, "entries": following})
}

// The lab's protocol

// send adds the type and the current term to the fields of a message.
func (r *Raft) send(target, kind string, message object) {
	message["type"], message["term"] = kind, r.currentTerm
	r.out.Send = append(r.out.Send, object{"target": target, "message": message})
}

func (r *Raft) setTimer(name string, afterMs float64) {
	r.out.Timers = append(r.out.Timers, object{"name": name, "after_ms": afterMs})
}

func (r *Raft) stopTimer(name string) {
	r.out.Timers = append(r.out.Timers, object{"name": name})
}

type object = map[string]any

// Input has the fields of all inputs.
type Input struct {
	Type     string          `json:"type"`
	ID       string          `json:"id"`
	Peers    []string        `json:"peers"`
	Seed     int64           `json:"seed"`
	Config   Config          `json:"config"`
	Saved    Saved           `json:"saved"`
	Source   string          `json:"source"`
	Message  Message         `json:"message"`
	Name     string          `json:"name"`
	Command  json.RawMessage `json:"command"`
	Snapshot Snapshot        `json:"snapshot"`
}

type Config struct {
	ElectionTimeoutMs [2]float64 `json:"election_timeout_ms"`
	HeartbeatMs       float64    `json:"heartbeat_ms"`
}

type Saved struct {
	CurrentTerm int      `json:"current_term"`
	VotedFor    string   `json:"voted_for"`
	Snapshot    Snapshot `json:"snapshot"`
	Entries     []Entry  `json:"entries"`
}

type Entry struct {
	Term    int             `json:"term"`
	Command json.RawMessage `json:"command"`
}

type Snapshot struct {
	LastIncludedIndex int    `json:"last_included_index"`
	LastIncludedTerm  int    `json:"last_included_term"`
	Data              string `json:"data"`
}

// Message has the fields of all messages. It is only for reading: the lab refuses unknown fields.
type Message struct {
	Type          string  `json:"type"`
	Term          int     `json:"term"`
	CandidateID   string  `json:"candidate_id"`
	LastLogIndex  int     `json:"last_log_index"`
	LastLogTerm   int     `json:"last_log_term"`
	VoteGranted   bool    `json:"vote_granted"`
	LeaderID      string  `json:"leader_id"`
	PrevLogIndex  int     `json:"prev_log_index"`
	PrevLogTerm   int     `json:"prev_log_term"`
	Entries       []Entry `json:"entries"`
	LeaderCommit  int     `json:"leader_commit"`
	Success       bool    `json:"success"`
	MatchIndex    int     `json:"match_index"`
	ConflictIndex int     `json:"conflict_index"`
	Snapshot
}

type Output struct {
	State  State    `json:"state"`
	Save   []object `json:"save"`
	Send   []object `json:"send"`
	Apply  []object `json:"apply"`
	Timers []object `json:"timers"`
}

type State struct {
	Role         string         `json:"role"`
	CurrentTerm  int            `json:"current_term"`
	VotedFor     string         `json:"voted_for"`
	LeaderID     string         `json:"leader_id"`
	CommitIndex  int            `json:"commit_index"`
	LastLogIndex int            `json:"last_log_index"`
	NextIndex    map[string]int `json:"next_index"`
	MatchIndex   map[string]int `json:"match_index"`
}

// Go has these itself only since 1.21.

func min(a, b int) int {
	if a < b {
		return a
	}
	return b
}

func max(a, b int) int {
	if a > b {
		return a
	}
	return b
}
