// Package figure2 finds log entries in what a Raft encodes. The lab confirms what they mean.
package figure2

import (
	"bytes"
	"encoding/json"
	"io"
	"reflect"
	"strings"

	"lab/lockstep"
	"lab/wire"
)

// A message shows its first commands, unless they would add much to its size.
const shownCommands, longestShown = 3, 200

type entry struct {
	term    int64
	command string // "" unless it is a client's
}

var (
	writer                   io.Writer // to which entries were last encoded
	encoded, saved, reported []entry
	snapshot                 = lockstep.Start.Saved.Bytes.Snapshot
	isKnown                  = len(lockstep.Start.Saved.Bytes.State) == 0
	hasChanged               = isKnown
)

// Encoded notes a value that may become part of the saved state.
func Encoded(to io.Writer, value reflect.Value) {
	if entries, ok := find(value); ok {
		writer, encoded = to, entries
	}
}

// Decoded notes a value that the Raft has read after a restart.
func Decoded(value reflect.Value) {
	if entries, ok := find(value); ok && !isKnown {
		saved, isKnown, hasChanged = entries, true, true
	}
}

// Saved notes what the disk holds now.
func Saved(state, newSnapshot []byte) {
	buffer, ok := writer.(*bytes.Buffer)
	isKnown = ok && bytes.Equal(buffer.Bytes(), state)
	saved, snapshot, hasChanged = encoded, newSnapshot, true
}

// Report returns a MitReport of protocol.py.
func Report(isLocked bool, stall string) any {
	if !hasChanged && isKnown && !isLocked && !lockstep.HasDelayed() {
		return nil
	}
	report := wire.Object{"is_locked": isLocked, "is_unreadable": !isKnown, "has_delayed": lockstep.HasDelayed()}
	if hasChanged && isKnown {
		report["change"] = change()
	}
	if stall != "" {
		report["stall"] = stall
	}
	hasChanged = false
	return report
}

func change() wire.Object {
	kept, added := 0, []any{}
	for kept < min(len(saved), len(reported)) && saved[kept] == reported[kept] {
		kept++
	}
	for _, each := range saved[kept:] {
		added = append(added, []any{each.term, each.asJSON()})
	}
	reported = saved
	// The lab's snapshots begin with these two fields, and their data may be large.
	var last wire.Snapshot
	head, _, _ := bytes.Cut(snapshot, []byte(`,"data"`))
	_ = json.Unmarshal([]byte(string(head)+"}"), &last) // without a snapshot, both are 0
	return wire.Object{"kept": kept, "added": added, "base": []uint64{last.LastIncludedIndex, last.LastIncludedTerm}}
}

// Describe adds the terms and the first commands of a message's entries to its body.
func Describe(message reflect.Value, body wire.Object) {
	entries, ok := find(message)
	if !ok {
		return
	}
	terms, commands := []int64{}, []any{}
	for i, each := range entries {
		terms = append(terms, each.term)
		if i == len(commands) && i < shownCommands && len(each.command) <= longestShown {
			commands = append(commands, each.asJSON())
		}
	}
	body["_terms"], body["_commands"] = terms, commands
}

func (e entry) asJSON() any {
	if !strings.HasPrefix(e.command, "[") || !json.Valid([]byte(e.command)) {
		return nil
	}
	return json.RawMessage(e.command)
}

// find returns the first slice of entries in a value or its exported fields.
func find(value reflect.Value) ([]entry, bool) {
	switch value.Kind() {
	case reflect.Pointer, reflect.Interface:
		return find(value.Elem())
	case reflect.Slice:
		return read(value)
	case reflect.Struct:
		for i := 0; i < value.NumField(); i++ {
			if field := value.Field(i); field.CanInterface() {
				if entries, ok := find(field); ok {
					return entries, true
				}
			}
		}
	}
	return nil, false
}

func read(slice reflect.Value) ([]entry, bool) {
	term, command := fieldsOf(slice.Type().Elem())
	if term < 0 || command < 0 {
		return nil, false
	}
	entries := make([]entry, slice.Len())
	for i := range entries {
		item := reflect.Indirect(slice.Index(i)) // gob has refused nil
		entries[i].term = max(item.Field(term).Convert(reflect.TypeOf(0)).Int(), 0)
		entries[i].command, _ = item.Field(command).Interface().(string)
	}
	return entries, true
}

// fieldsOf returns the numbers of an entry's two fields, or -1.
func fieldsOf(kind reflect.Type) (term, command int) {
	if kind.Kind() == reflect.Pointer {
		kind = kind.Elem()
	}
	term, command = -1, -1
	for i := 0; kind.Kind() == reflect.Struct && i < kind.NumField(); i++ {
		switch field := kind.Field(i); {
		case !field.IsExported():
		case field.Type.Kind() == reflect.Interface:
			command = i
		case term < 0 && strings.Contains(strings.ToLower(field.Name), "term") && field.Type.ConvertibleTo(reflect.TypeOf(0)):
			term = i
		}
	}
	return term, command
}
