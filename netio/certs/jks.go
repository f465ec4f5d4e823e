package certs

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/sha1"
	"crypto/subtle"
	"crypto/x509"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"unicode/utf16"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"

	"odradek/core/metadata/config"
)

// The JKS library parses the entries. This file checks the passwords itself, because the library
// requires a password and supports only ISO 8859-1.

// jksKeyAlgorithm precedes each encrypted key. It is the OID 1.3.6.1.4.1.42.2.17.1.1 in DER.
const jksKeyAlgorithm = "\x06\x0a\x2b\x06\x01\x04\x01\x2a\x02\x11\x01\x01"

func (k *keystore) parseJKS(data []byte) error {
	body := data[:max(len(data)-sha1.Size, 0)]
	intact := slices.ContainsFunc(javaPasswords(k.password), func(password []byte) bool {
		return bytes.Equal(jksDigest(password, body), data[len(body):])
	})
	// As in Java, a trust store without a password is read without the integrity check.
	if !intact && (k.withKeys || k.password != "") {
		return errors.New(k.passwordSetting + " is missing or wrong, or the file is corrupt")
	}
	store := jks.New(jks.WithOrderedAliases(), jks.WithCaseExactAliases())
	if err := store.Load(bytes.NewReader(slices.Concat(body, jksDigest(nil, body))), nil); err != nil {
		return fmt.Errorf("the store is corrupt: %w", err)
	}
	var chains, trusted []jks.Certificate
	for _, alias := range store.Aliases() {
		if entry, err := store.GetTrustedCertificateEntry(alias); err == nil {
			trusted = append(trusted, entry.Certificate)
		} else if chain, err := store.GetPrivateKeyEntryCertificateChain(alias); err == nil {
			if !k.withKeys { // when reading a trust store, Java takes only the leaf of a key's chain
				chain = chain[:min(1, len(chain))]
			}
			chains = append(chains, chain...)
		}
	}
	// Add the chains first, so that each key is matched with the certificate from its own entry.
	for _, certificate := range slices.Concat(chains, trusted) {
		if err := k.addCertificate(certificate.Content); err != nil {
			return err
		}
	}
	if !k.withKeys {
		return nil
	}
	return k.addJKSKeys(body)
}

// addJKSKeys decrypts the keys and sorts them in the order of their certificates, which is by
// alias.
func (k *keystore) addJKSKeys(body []byte) error {
	for _, rest := range bytes.Split(body, []byte(jksKeyAlgorithm))[1:] {
		var sealed []byte
		if _, err := asn1.Unmarshal(bytes.TrimPrefix(rest, asn1.NullBytes), &sealed); err != nil {
			return fmt.Errorf("a private key is corrupt: %w", err)
		}
		der := decryptJKSKey(sealed, cmp.Or(k.keyPassword, k.password))
		if der == nil {
			return errors.New(config.SSLKeyPassword + " is missing or wrong")
		}
		if err := k.addKey(x509.ParsePKCS8PrivateKey(der)); err != nil {
			return err
		}
	}
	slices.SortStableFunc(k.keys, func(a, b crypto.Signer) int {
		return indexOfKey(k.certificates, a) - indexOfKey(k.certificates, b)
	})
	return nil
}

// decryptJKSKey returns the decrypted key, or nil if the password is wrong. sealed consists of a
// salt, the key XORed with a hash chain, and a checksum.
func decryptJKSKey(sealed []byte, password string) []byte {
	if len(sealed) <= 2*sha1.Size {
		return nil
	}
	end := len(sealed) - sha1.Size
	for _, secret := range javaPasswords(password) {
		stream, key := sealed[:sha1.Size], slices.Clone(sealed[sha1.Size:end])
		for block := range slices.Chunk(key, sha1.Size) {
			stream = sha1Of(secret, stream)
			subtle.XORBytes(block, block, stream)
		}
		if bytes.Equal(sha1Of(secret, key), sealed[end:]) {
			return key
		}
	}
	return nil
}

func jksDigest(password, body []byte) []byte {
	return sha1Of(password, []byte("Mighty Aphrodite"), body)
}

// javaPasswords returns the two UTF-16 encodings that Java may have used for a password. The first
// reads the password's bytes as UTF-8, and the second as ISO 8859-1.
func javaPasswords(password string) [][]byte {
	return [][]byte{inUTF16(password), inUTF16(config.Latin1(password))}
}

func inUTF16(text string) (encoded []byte) {
	for _, unit := range utf16.Encode([]rune(text)) {
		encoded = binary.BigEndian.AppendUint16(encoded, unit)
	}
	return encoded
}

func sha1Of(parts ...[]byte) []byte {
	sum := sha1.Sum(slices.Concat(parts...))
	return sum[:]
}
