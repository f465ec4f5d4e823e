package bench

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
)

const (
	// tlsRecordBytes is the largest plaintext of a TLS record.
	tlsRecordBytes = 16 << 10
	// tlsRecordsPerCall makes a call long enough for the clock's cost to be negligible.
	tlsRecordsPerCall = 64
)

// cipherCost returns the CPU seconds per byte of sealing and of opening full TLS records. For a
// suite without AES-GCM, the error wraps errors.ErrUnsupported.
func cipherCost(suite uint16) (seal, open float64, _ error) {
	aead, err := newAEAD(tls.CipherSuiteName(suite))
	if err != nil {
		return 0, 0, err
	}
	nonce := make([]byte, aead.NonceSize())
	header := make([]byte, 5)
	plain := make([]byte, tlsRecordBytes)
	sealed := aead.Seal(nil, nonce, plain, header)
	seal, err = perByte(func() error {
		aead.Seal(sealed[:0], nonce, plain, header)
		return nil
	})
	if err != nil {
		return 0, 0, err
	}
	open, err = perByte(func() error {
		_, err := aead.Open(plain[:0], nonce, sealed, header)
		return err
	})
	return seal, open, err
}

func newAEAD(suite string) (cipher.AEAD, error) {
	var key []byte
	switch {
	case strings.Contains(suite, "AES_128_GCM"):
		key = make([]byte, 16)
	case strings.Contains(suite, "AES_256_GCM"):
		key = make([]byte, 32)
	default:
		return nil, fmt.Errorf("measure %s: %w", suite, errors.ErrUnsupported)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// perByte returns the CPU seconds per byte of a function that processes one TLS record.
func perByte(process func() error) (float64, error) {
	seconds, err := cpuSeconds(func() error {
		for range tlsRecordsPerCall {
			if err := process(); err != nil {
				return err
			}
		}
		return nil
	})
	return seconds / (tlsRecordsPerCall * tlsRecordBytes), err
}
