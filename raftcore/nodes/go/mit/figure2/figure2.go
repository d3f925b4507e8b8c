// Package figure2 finds log entries in the values that a Raft encodes. The Python package
// nodes/figure2 then confirms that they really are its log.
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

// A message shows its first few commands, unless they are long.
const (
	shownCommands = 3
	longestShown  = 200
)

type entry struct {
	term    int64
	command string // "" unless the entry has a client's command
}

var (
	writer   io.Writer // where entries were last encoded
	encoded  []entry   // the entries that were last encoded
	saved    []entry   // the entries on the disk
	reported []entry   // the entries in the last report
	snapshot = lockstep.Start.Saved.Bytes.Snapshot
	// isKnown says whether saved really is what the disk holds.
	isKnown = len(lockstep.Start.Saved.Bytes.State) == 0
	// hasChanged says whether saved must be reported again.
	hasChanged = isKnown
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
	saved = encoded
	snapshot = newSnapshot
	hasChanged = true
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

// change returns a LogChange of protocol.py: how the saved entries differ from the last report.
func change() wire.Object {
	kept := 0
	added := []any{}
	for kept < min(len(saved), len(reported)) && saved[kept] == reported[kept] {
		kept++
	}
	for _, logEntry := range saved[kept:] {
		added = append(added, []any{logEntry.term, logEntry.asJSON()})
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
	for i, logEntry := range entries {
		terms = append(terms, logEntry.term)
		if i == len(commands) && i < shownCommands && len(logEntry.command) <= longestShown {
			commands = append(commands, logEntry.asJSON())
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
		element := reflect.Indirect(slice.Index(i)) // gob has refused nil
		entries[i].term = max(element.Field(term).Convert(reflect.TypeOf(0)).Int(), 0)
		entries[i].command, _ = element.Field(command).Interface().(string)
	}
	return entries, true
}

// fieldsOf returns the positions of the term and the command in an entry's struct, or -1.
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
