// Not a Raft: it prints everything that differs between two runs of an ordinary Go program.
package main

import (
	"fmt"
	"math/rand"
	"runtime"
	"sync"
	"time"

	"lab/lockstep"
	"lab/wire"
)

var (
	ownRandom = rand.New(rand.NewSource(time.Now().UnixNano()))
	never     = make(chan int)
	mutex     sync.Mutex
)

type node struct{}

func (node) Handle(in wire.Input) {
	if in.Type != "start" {
		return
	}
	go func() { <-never }()
	for i := 0; i < 4; i++ {
		go work(i)
	}
	order := make(chan rune)
	for _, letter := range "abcdefgh" {
		go func(letter rune) { order <- letter }(letter)
	}
	letters := ""
	for len(letters) < 8 {
		letters += string(<-order)
	}
	fmt.Println("order", letters)
	began := time.Now()
	time.Sleep(2 * time.Second)
	fmt.Println("slept", time.Since(began))
	lockstep.Send(in.Peers[0], wire.Object{"type": "RequestVoteReply", "term": 0,
		"voter_id": in.ID, "vote_granted": false})
	time.Sleep(time.Second)
	fmt.Println("looping")
	for {
	}
}

func work(i int) {
	for {
		time.Sleep(2 * time.Millisecond)
		runtime.Gosched()
		mutex.Lock()
		time.Sleep(2 * time.Millisecond)
		mutex.Unlock()
		ready, chosen := make(chan int), "first"
		close(ready)
		select {
		case <-ready:
		case <-ready:
			chosen = "second"
		}
		keys := ""
		for key := range map[string]int{"a": 0, "b": 0, "c": 0, "d": 0, "e": 0, "f": 0, "g": 0, "h": 0, "i": 0} {
			keys += key
		}
		fmt.Println(i, chosen, keys, rand.Int(), ownRandom.Int(), time.Now().UnixNano())
	}
}

func (node) Report() any { return wire.State{Role: "follower"} }

func main() { lockstep.Run(node{}, 2) }
