// Your Raft, for one server. So far it starts and does nothing. See 01_elections.ipynb, and
// protocol.go for the types and for what you can call.
package main

type Raft struct {
	Node // has ID, Peers, Config, Random, Send, SetTimer and so on

	role        Role
	currentTerm int
	votedFor    string // "" for nobody
	leaderID    string
	log         []Entry
	commitIndex int
}

// Part 1: start as a follower. Part 3: continue with what was saved.
func (r *Raft) OnStart(saved Saved) {
	r.role = Follower
}

// Part 1: the timer with this name has run out.
func (r *Raft) OnTimer(name string) {
}

// Part 1: a message has arrived from the server source.
func (r *Raft) OnMessage(source string, message Message) {
}

// Part 2: this server leads, and a client has a command.
func (r *Raft) OnCommand(command Command) {
}

// Part 4: the store offers a snapshot.
func (r *Raft) OnSnapshot(snapshot Snapshot) {
}

// The lab calls this after each of the methods above, to show and check this server.
func (r *Raft) Report() State {
	return State{
		Role:         r.role,
		CurrentTerm:  r.currentTerm,
		VotedFor:     r.votedFor,
		LeaderID:     r.leaderID,
		CommitIndex:  r.commitIndex,
		LastLogIndex: len(r.log),
	}
}
