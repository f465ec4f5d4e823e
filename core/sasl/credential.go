package sasl

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"hash"

	"odradek/core/assert"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// SCRAM is one of the SCRAM mechanisms, numbered as in requests and records (KIP-554).
type SCRAM int8

// The SCRAM mechanisms.
const (
	SHA256 SCRAM = 1
	SHA512 SCRAM = 2
)

// IterationsMin and IterationsMax are the inclusive bounds of the iteration count.
const (
	IterationsMin = 4096
	IterationsMax = 16384
)

// SCRAMOf returns the mechanism with a name. For an unknown name the result is not Valid.
func SCRAMOf(name string) SCRAM {
	switch name {
	case config.MechanismSCRAM256:
		return SHA256
	case config.MechanismSCRAM512:
		return SHA512
	}
	return 0
}

// Valid reports whether m is a known mechanism. The other methods require a valid mechanism.
func (m SCRAM) Valid() bool { return m == SHA256 || m == SHA512 }

// String returns the mechanism's SASL name.
func (m SCRAM) String() string {
	if m == SHA256 {
		return config.MechanismSCRAM256
	}
	return config.MechanismSCRAM512
}

// SaltPassword computes RFC 5802's SaltedPassword. As in Kafka, the password is not normalized.
func (m SCRAM) SaltPassword(password string, salt []byte, iterations int32) []byte {
	salted, err := pbkdf2.Key(m.newHash, password, salt, int(iterations), m.newHash().Size())
	assert.That(err == nil, "the hash size is a valid key length")
	return salted
}

// Credential derives the record that a server stores. An attacker cannot authenticate with the
// record alone.
func (m SCRAM) Credential(user string, saltedPassword, salt []byte,
	iterations int32) *record.UserScramCredentialRecord {
	return &record.UserScramCredentialRecord{Name: user, Mechanism: int8(m), Salt: salt,
		Iterations: iterations, StoredKey: m.hash(m.mac(saltedPassword, "Client Key")),
		ServerKey: m.mac(saltedPassword, "Server Key")}
}

// TokenHMAC returns a delegation token's HMAC. Its base64 encoding is the token's password.
func TokenHMAC(secret, tokenID string) []byte { return SHA512.mac([]byte(secret), tokenID) }

func (m SCRAM) newHash() hash.Hash {
	if m == SHA256 {
		return sha256.New()
	}
	return sha512.New()
}

func (m SCRAM) hash(data []byte) []byte {
	h := m.newHash()
	h.Write(data)
	return h.Sum(nil)
}

func (m SCRAM) mac(key []byte, text string) []byte {
	h := hmac.New(m.newHash, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}
