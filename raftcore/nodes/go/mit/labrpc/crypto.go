package labrpc

import (
	crypto "crypto/rand"
	"math/rand"
)

// This makes crypto/rand follow the seed. The file is built only for a Raft that imports it.
func init() { crypto.Reader = rand.New(rand.NewSource(rand.Int63())) }
