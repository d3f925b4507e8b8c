// Package labgob stands in for the course's encoding, which is Go's gob under other names.
package labgob

import (
	"encoding/gob"
	"io"
	"reflect"

	"mit/figure2"
)

type LabEncoder struct {
	gob    *gob.Encoder
	writer io.Writer
}

type LabDecoder struct{ gob *gob.Decoder }

var Register, RegisterName = gob.Register, gob.RegisterName

func NewEncoder(writer io.Writer) *LabEncoder { return &LabEncoder{gob.NewEncoder(writer), writer} }
func NewDecoder(reader io.Reader) *LabDecoder { return &LabDecoder{gob.NewDecoder(reader)} }

func (e *LabEncoder) Encode(value any) error { return e.EncodeValue(reflect.ValueOf(value)) }

func (e *LabEncoder) EncodeValue(value reflect.Value) error {
	err := e.gob.EncodeValue(value)
	if err == nil {
		figure2.Encoded(e.writer, value)
	}
	return err
}

func (d *LabDecoder) Decode(value any) error {
	err := d.gob.Decode(value)
	if err == nil {
		figure2.Decoded(reflect.ValueOf(value))
	}
	return err
}
