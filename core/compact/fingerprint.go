package compact

import "github.com/dchest/siphash"

// Secret is the key of the hash that identifies record keys. As long as it stays private, a client
// cannot construct two record keys that collide.
//
// With MD5, collisions are easy to construct, and one key would overwrite another. Whole keys would
// take gigabytes. hash/maphash has only 64 bits, and cannot be seeded deterministically.
type Secret struct{ Low, High uint64 }

// fingerprint identifies a record key. Compaction treats keys with equal fingerprints as equal; at
// 128 bits, the chance of an accidental collision is negligible.
type fingerprint struct{ low, high uint64 }

// of returns the 128-bit SipHash-2-4 of a record key.
func (k Secret) of(key []byte) fingerprint {
	low, high := siphash.Hash128(k.Low, k.High, key)
	return fingerprint{low, high}
}
