package labrpc

import (
	crypto "crypto/rand"
	"math/rand"
)

// Some Rafts draw their timeouts from crypto/rand. Only they are built with this file.
func init() { crypto.Reader = rand.New(rand.NewSource(rand.Int63())) }
