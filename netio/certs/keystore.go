package certs

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"odradek/core/metadata/config"
)

// Signatures of the store formats.
const (
	pemBegin   = "-----BEGIN "
	jksMagic   = "\xfe\xed\xfe\xed"
	jceksMagic = "\xce\xce\xce\xce"
	// derSequence is the first byte of both a PKCS#12 file and a DER certificate.
	derSequence = 0x30
)

const convertToJKS = "convert it with `keytool -importkeystore -deststoretype JKS`"

// keystore collects the contents of a key store or trust store.
type keystore struct {
	// password decrypts the store. passwordSetting names its setting in errors.
	password, passwordSetting string
	// withKeys is set for a key store. keyPassword decrypts its keys.
	withKeys    bool
	keyPassword string

	keys         []crypto.Signer
	certificates []*x509.Certificate
	// skipped holds an error for each trust store certificate that Go cannot use.
	skipped []error
}

// parse detects the format of a store and adds its contents.
func (k *keystore) parse(data []byte) (err error) {
	defer func() { // block ciphers panic on a bad length; a corrupt file must not crash the node
		if cause := recover(); cause != nil {
			err = fmt.Errorf("the store is corrupt: %v", cause)
		}
	}()
	text, err := config.DecodeText(data)
	if err != nil {
		text = string(data)
	}
	switch {
	case len(data) == 0:
		return errors.New("the store is empty")
	case bytes.HasPrefix(data, []byte(jksMagic)):
		return k.parseJKS(data)
	case bytes.HasPrefix(data, []byte(jceksMagic)):
		return errors.New("JCEKS is not supported: " + convertToJKS)
	case strings.Contains(text, pemBegin):
		return k.parsePEM(text)
	case data[0] != derSequence:
		return errors.New("the store is not in PEM, PKCS#12 or JKS format")
	}
	if _, err := x509.ParseCertificate(data); err == nil {
		return k.addCertificate(data)
	}
	return k.parsePKCS12(data)
}

// parsePEM adds the PEM blocks in text. It accepts blocks on a single line, as they come from a
// properties file.
func (k *keystore) parsePEM(text string) error {
	for _, part := range strings.Split(strings.ReplaceAll(text, `\n`, "\n"), pemBegin)[1:] {
		kind, rest, _ := strings.Cut(part, "-----")
		end := "-----END " + kind + "-----"
		body, _, whole := strings.Cut(rest, end)
		block, _ := pem.Decode([]byte(pemBegin + kind + "-----\n" + strings.TrimSpace(body) + "\n" + end))
		var err error
		switch {
		case !whole || block == nil:
			err = errors.New("a PEM block is truncated or corrupt")
		case kind == "CERTIFICATE":
			err = k.addCertificate(block.Bytes)
		case k.withKeys && strings.HasSuffix(kind, "PRIVATE KEY"):
			err = k.addKey(k.parsePEMKey(block))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (k *keystore) parsePEMKey(block *pem.Block) (any, error) {
	const convert = "`openssl pkcs8 -topk8 -v2 aes-256-cbc` converts a key with older encryption"
	password := cmp.Or(k.keyPassword, k.password)
	switch {
	case block.Headers["DEK-Info"] != "":
		return nil, errors.New("the private key is not encrypted as PKCS#8: " + convert)
	case block.Type == "RSA PRIVATE KEY":
		return x509.ParsePKCS1PrivateKey(block.Bytes)
	case block.Type == "EC PRIVATE KEY":
		return x509.ParseECPrivateKey(block.Bytes)
	case block.Type != "ENCRYPTED PRIVATE KEY":
		return x509.ParsePKCS8PrivateKey(block.Bytes)
	case password == "":
		return nil, errors.New("the private key is encrypted: set " + config.SSLKeyPassword)
	}
	key, err := decryptPKCS8(block.Bytes, password)
	if err != nil {
		return nil, fmt.Errorf("the private key cannot be decrypted (%w): check %s; %s", err,
			config.SSLKeyPassword, convert)
	}
	return key, nil
}

func (k *keystore) parsePKCS12(data []byte) error {
	trusted, trustErr := pkcs12.DecodeTrustStore(data, k.password)
	if trustErr == nil {
		k.certificates = append(k.certificates, trusted...)
		return nil
	}
	key, leaf, others, err := pkcs12.DecodeChain(data, k.password)
	switch {
	case errors.Is(err, pkcs12.ErrIncorrectPassword):
		return errors.New(k.passwordSetting + " is missing or wrong")
	case err != nil && !k.withKeys:
		return fmt.Errorf("%w: %s", trustErr, convertToJKS)
	case err != nil:
		return k.parsePKCS12Keys(data, err)
	}
	k.certificates = append(append(k.certificates, leaf), others...)
	return k.addKey(key, nil)
}

// parsePKCS12Keys parses a store with several keys. cause is the error from parsing it as a
// single-key store.
func (k *keystore) parsePKCS12Keys(data []byte, cause error) error {
	//lint:ignore SA1019 nothing else returns several keys; their wrong PEM label is not used
	blocks, err := pkcs12.ToPEM(data, k.password)
	if err != nil {
		return fmt.Errorf("%w: %s", cause, convertToJKS)
	}
	for _, block := range blocks {
		if block.Type == "CERTIFICATE" {
			err = k.addCertificate(block.Bytes)
		} else if err = k.addKey(x509.ParsePKCS1PrivateKey(block.Bytes)); err != nil {
			err = k.addKey(x509.ParseECPrivateKey(block.Bytes))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addCertificate adds a DER certificate. In a trust store it skips a certificate that is complete
// but unusable, for example because of an unsupported curve, so that the rest of the bundle still
// loads.
func (k *keystore) addCertificate(der []byte) error {
	certificate, err := x509.ParseCertificate(der)
	if err == nil {
		k.certificates = append(k.certificates, certificate)
		return nil
	}
	if _, truncated := asn1.Unmarshal(der, &asn1.RawValue{}); truncated != nil || k.withKeys {
		return err
	}
	k.skipped = append(k.skipped,
		fmt.Errorf("certificate %d is skipped: %w", len(k.certificates)+len(k.skipped)+1, err))
	return nil
}

// addKey adds a private key. Its parameters are the results of a key parsing function.
func (k *keystore) addKey(key any, err error) error {
	if err != nil {
		return err
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return errors.New("the private key is not an RSA, ECDSA or Ed25519 key")
	}
	k.keys = append(k.keys, signer)
	return nil
}

// identities pairs each key with its certificate chain, regardless of the order in the store. It
// ignores an expired certificate if the store also holds a later one for the same subject.
func (k *keystore) identities() (all []tls.Certificate, err error) {
	if len(k.keys) == 0 {
		return nil, errors.New("no private key found: add it to the key store, or set " +
			config.SSLKeyLocation)
	}
	now := time.Now()
	var valid, others []*x509.Certificate
	for _, c := range k.certificates {
		if !now.Before(c.NotBefore) && !now.After(c.NotAfter) {
			valid = append(valid, c)
		} else {
			others = append(others, c)
		}
	}
	for _, key := range k.keys {
		rest := slices.Concat(valid, others)
		at := indexOfKey(rest, key)
		if at < 0 {
			return nil, errors.New("no certificate matches the private key")
		}
		identity := tls.Certificate{PrivateKey: key, Leaf: rest[at]}
		for at >= 0 {
			last := rest[at]
			identity.Certificate = append(identity.Certificate, last.Raw)
			rest = slices.DeleteFunc(rest, func(c *x509.Certificate) bool {
				return c.Equal(last) || supersedes(last, c, now)
			})
			at = slices.IndexFunc(rest, func(c *x509.Certificate) bool {
				return bytes.Equal(c.RawSubject, last.RawIssuer) && last.CheckSignatureFrom(c) == nil
			})
		}
		all = append(all, identity)
	}
	return slices.DeleteFunc(slices.Clone(all), func(old tls.Certificate) bool {
		return slices.ContainsFunc(all, func(c tls.Certificate) bool {
			return supersedes(c.Leaf, old.Leaf, now)
		})
	}), nil
}

// supersedes reports whether old has expired and c is a later certificate for the same subject.
func supersedes(c, old *x509.Certificate, now time.Time) bool {
	return now.After(old.NotAfter) && c.NotAfter.After(old.NotAfter) &&
		bytes.Equal(c.RawSubject, old.RawSubject)
}

// indexOfKey returns the index of the first certificate for key, or -1.
func indexOfKey(all []*x509.Certificate, key crypto.Signer) int {
	public := key.Public().(interface{ Equal(crypto.PublicKey) bool })
	return slices.IndexFunc(all, func(c *x509.Certificate) bool { return public.Equal(c.PublicKey) })
}
