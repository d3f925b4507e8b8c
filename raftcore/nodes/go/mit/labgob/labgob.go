// Package labgob stands in for the course's encoding, which is Go's gob under other names.
package labgob

import "encoding/gob"

type (
	LabEncoder = gob.Encoder
	LabDecoder = gob.Decoder
)

var (
	NewEncoder, NewDecoder = gob.NewEncoder, gob.NewDecoder
	Register, RegisterName = gob.Register, gob.RegisterName
)
