// Package labrpc stands in for the course's RPC: a request and its reply are messages of the lab.
package labrpc

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"math/rand"
	"reflect"
	"strings"
	"time"

	"lab/lockstep"
	"lab/wire"
	"mit/figure2"
)

const (
	shortWait   = time.Second
	longWait    = 10 * time.Second
	replySuffix = " reply"
)

// A ClientEnd calls the methods of one server.
type ClientEnd struct{ Server string }

// An envelope is the part of a message's body that the lab does not show.
type envelope struct {
	Call int64  `json:"_call"`
	Gob  []byte `json:"_gob"`
}

var (
	Service any // the Raft, once Make has returned
	// Ids start at the seed, so that a reply to a call from before a crash matches no later call.
	lastCall     = lockstep.Start.Seed
	pendingCalls = map[int64]chan []byte{}
	latestCalls  = map[[2]string]int64{} // the last call, by server and method
)

// Call calls a method such as "Raft.AppendEntries", and reports whether the reply came in time.
//
// It can't tell a lost reply from a late one. The course reports most losses at once, so a Raft
// may make one call after another, and must not be blocked for long. A call therefore gets the
// long wait only if the Raft has made the same call again meanwhile.
func (end *ClientEnd) Call(method string, args, reply any) bool {
	lastCall++
	call, answer := lastCall, make(chan []byte, 1)
	kind := [2]string{end.Server, method}
	pendingCalls[call], latestCalls[kind] = answer, call
	defer delete(pendingCalls, call)
	send(end.Server, method[strings.LastIndex(method, ".")+1:], call, reflect.ValueOf(args))
	// With equal waits, candidates that wait for their calls would split the votes forever.
	jitter := time.Duration(rand.Int63n(int64(shortWait / 4)))
	if await(answer, reply, shortWait+jitter) {
		return true
	}
	wasRepeated := latestCalls[kind] != call
	return wasRepeated && await(answer, reply, longWait-shortWait)
}

func await(answer chan []byte, reply any, limit time.Duration) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop() // before Go 1.23, an abandoned timer would still fire and cost a step
	select {
	case encoded := <-answer:
		wire.Check(gob.NewDecoder(bytes.NewReader(encoded)).Decode(reply))
		return true
	case <-timer.C:
		return false
	}
}

// Receive hands a reply to its caller, or runs the handler of a request and sends the reply.
func Receive(source, label string, body []byte) {
	var incoming envelope
	wire.Check(json.Unmarshal(body, &incoming))
	if strings.HasSuffix(label, replySuffix) {
		lockstep.WithoutDelay(func() { // the network delays replies already
			select {
			case pendingCalls[incoming.Call] <- incoming.Gob:
			default: // the reply is repeated, or its caller has given up
			}
		})
	} else if Service != nil {
		handler := reflect.ValueOf(Service).MethodByName(label)
		if !handler.IsValid() || handler.Type().NumIn() != 2 {
			panic(fmt.Sprintf("%s calls %s, but %T has no exported method %[2]s(args, reply)", source, label, Service))
		}
		args, reply := reflect.New(handler.Type().In(0)), reflect.New(handler.Type().In(1).Elem())
		wire.Check(gob.NewDecoder(bytes.NewReader(incoming.Gob)).DecodeValue(args))
		handler.Call([]reflect.Value{args.Elem(), reply})
		send(source, label+replySuffix, incoming.Call, reply)
	}
}

func send(target, label string, call int64, value reflect.Value) {
	var encoded bytes.Buffer
	wire.Check(gob.NewEncoder(&encoded).EncodeValue(value))
	body, isStruct := readable(value).(wire.Object)
	if !isStruct {
		body = wire.Object{"value": readable(value)}
	}
	body["_call"], body["_gob"] = call, encoded.Bytes()
	figure2.Describe(value, body)
	message := wire.Object{"type": "Opaque", "label": label, "body": body}
	if term, ok := body["Term"].(int64); ok && term > 0 {
		message["term"] = term
		delete(body, "Term")
	}
	if target == lockstep.Start.ID { // the lab has no link from a server to itself
		go Receive(target, label, wire.Must(json.Marshal(body)))
	} else {
		lockstep.Send(target, message)
	}
}

// readable is what the lab shows of a value. It summarizes entries and bytes.
func readable(value reflect.Value) any {
	switch kind := value.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		return readable(value.Elem())
	case kind == reflect.Struct:
		fields := wire.Object{}
		for i := 0; i < value.NumField(); i++ {
			if field := value.Type().Field(i); field.IsExported() {
				fields[field.Name] = readable(value.Field(i))
			} else {
				fields[field.Name] = "not sent, since its name is lower case"
			}
		}
		return fields
	case kind == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		return fmt.Sprintf("%d bytes", value.Len())
	case kind == reflect.Slice || kind == reflect.Map:
		if value.Len() == 1 {
			return "1 entry"
		}
		return fmt.Sprintf("%d entries", value.Len())
	case value.CanInt():
		return value.Int()
	case value.CanUint():
		return int64(value.Uint())
	case kind == reflect.Bool || kind == reflect.String || value.CanFloat():
		return value.Interface()
	}
	return nil
}
