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

// IterationsMin and IterationsMax bound how often a password is hashed, both inclusive.
const (
	IterationsMin = 4096
	IterationsMax = 16384
)

// SCRAMOf returns the mechanism of a name; it is not Valid if there is none.
func SCRAMOf(name string) SCRAM {
	switch name {
	case config.MechanismSCRAM256:
		return SHA256
	case config.MechanismSCRAM512:
		return SHA512
	}
	return 0
}

// Valid reports whether the number means a mechanism. The other methods need that.
func (m SCRAM) Valid() bool { return m == SHA256 || m == SHA512 }

// String is the mechanism's name in SASL.
func (m SCRAM) String() string {
	if m == SHA256 {
		return config.MechanismSCRAM256
	}
	return config.MechanismSCRAM512
}

// SaltPassword is RFC 5802's SaltedPassword. As in Kafka, the password is not normalized.
func (m SCRAM) SaltPassword(password string, salt []byte, iterations int32) []byte {
	salted, err := pbkdf2.Key(m.newHash, password, salt, int(iterations), m.newHash().Size())
	assert.That(err == nil, "the hash size is a valid key length")
	return salted
}

// Credential derives what a server stores. Who reads it cannot log in with it.
func (m SCRAM) Credential(user string, saltedPassword, salt []byte,
	iterations int32) *record.UserScramCredentialRecord {
	return &record.UserScramCredentialRecord{Name: user, Mechanism: int8(m), Salt: salt,
		Iterations: iterations, StoredKey: m.hash(m.mac(saltedPassword, "Client Key")),
		ServerKey: m.mac(saltedPassword, "Server Key")}
}

// TokenHMAC is the secret of a delegation token; in base64 it is the token's password.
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
