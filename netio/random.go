package netio

import (
	cryptorand "crypto/rand"
	"crypto/sha256"
	"math/rand/v2"

	"odradek/core/env"
)

// random implements env.Random with a ChaCha8 stream. The kernel seeds the root. A fork's seed is
// derived from its parent's seed and its purpose, so the order of forks does not matter.
type random struct {
	seed   [32]byte
	source *rand.ChaCha8
}

func newRandom(seed [32]byte) *random {
	return &random{seed, rand.NewChaCha8(seed)}
}

// freshSeed returns a random seed from the kernel. Since Go 1.24 this cannot fail.
func freshSeed() [32]byte {
	var seed [32]byte
	_, _ = cryptorand.Read(seed[:]) // documented never to return an error
	return seed
}

// Uint64 returns the next number in the stream.
func (r *random) Uint64() uint64 { return r.source.Uint64() }

// Fork returns an independent stream for the given purpose.
func (r *random) Fork(purpose string) env.Random {
	return newRandom(sha256.Sum256(append(r.seed[:], purpose...)))
}

// noTrace is the no-op env.Trace used in production.
type noTrace struct{}

// Event does nothing.
func (noTrace) Event(string, string, int64, int64) {}

// Sometimes does nothing.
func (noTrace) Sometimes(string, bool) {}
