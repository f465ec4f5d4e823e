package certs

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"

	"odradek/core/metadata/config"
)

// What tells the formats apart.
const (
	pemBegin = "-----BEGIN "
	jksMagic = "\xfe\xed\xfe\xed"
	// derSequence begins a PKCS#12 file, and a single certificate.
	derSequence = 0x30
)

// keystore collects the contents of a key store or trust store.
type keystore struct {
	// password opens the file; passwordSetting is its name, for errors.
	password, passwordSetting string
	// withKeys is set for a key store, whose keys keyPassword decrypts.
	withKeys    bool
	keyPassword string

	keys         []crypto.Signer
	certificates []*x509.Certificate
}

// parse adds the contents of a file, in whichever format it has.
func (k *keystore) parse(data []byte) (err error) {
	defer func() { // block ciphers panic on a wrong length, and a damaged file must not end a node
		if cause := recover(); cause != nil {
			err = fmt.Errorf("it is damaged: %v", cause)
		}
	}()
	switch {
	case len(data) == 0:
		return errors.New("it is empty")
	case bytes.HasPrefix(data, []byte(jksMagic)):
		return k.parseJKS(data)
	case bytes.Contains(data, []byte(pemBegin)):
		return k.parsePEM(string(data))
	case data[0] != derSequence:
		return errors.New("it is not in PEM, PKCS#12 or JKS format")
	case k.addCertificate(data) == nil:
		return nil
	}
	return k.parsePKCS12(data)
}

// parsePEM also takes blocks on one line, which is what a properties file makes of them.
func (k *keystore) parsePEM(text string) error {
	for _, part := range strings.Split(strings.ReplaceAll(text, `\n`, "\n"), pemBegin)[1:] {
		kind, rest, _ := strings.Cut(part, "-----")
		end := "-----END " + kind + "-----"
		body, _, whole := strings.Cut(rest, end)
		block, _ := pem.Decode([]byte(pemBegin + kind + "-----\n" + strings.TrimSpace(body) + "\n" + end))
		var err error
		switch {
		case !whole || block == nil:
			err = errors.New("a PEM block is cut short or damaged")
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
	key, err := pkcs8.ParsePKCS8PrivateKey(block.Bytes, []byte(password))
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
		return trustErr
	case err != nil:
		return err
	}
	k.certificates = append(append(k.certificates, leaf), others...)
	return k.addKey(key, nil)
}

func (k *keystore) parseJKS(data []byte) error {
	store := jks.New(jks.WithOrderedAliases(), jks.WithCaseExactAliases())
	if err := store.Load(bytes.NewReader(data), []byte(k.password)); err != nil {
		return fmt.Errorf("%s is missing or wrong, or the file is damaged (%w)", k.passwordSetting, err)
	}
	for _, alias := range store.Aliases() {
		if err := k.addJKSEntry(store, alias); err != nil {
			return fmt.Errorf("entry %q: %w", alias, err)
		}
	}
	return nil
}

func (k *keystore) addJKSEntry(store jks.KeyStore, alias string) error {
	if trusted, err := store.GetTrustedCertificateEntry(alias); err == nil {
		return k.addCertificate(trusted.Certificate.Content)
	}
	chain, err := store.GetPrivateKeyEntryCertificateChain(alias)
	if err != nil || len(chain) == 0 {
		return err
	}
	if !k.withKeys { // Java trusts a key's own certificate, and not its issuers
		return k.addCertificate(chain[0].Content)
	}
	for _, certificate := range chain {
		if err := k.addCertificate(certificate.Content); err != nil {
			return err
		}
	}
	entry, err := store.GetPrivateKeyEntry(alias, []byte(cmp.Or(k.keyPassword, k.password)))
	if err != nil {
		return fmt.Errorf("%s is missing or wrong (%w)", config.SSLKeyPassword, err)
	}
	return k.addKey(x509.ParsePKCS8PrivateKey(entry.PrivateKey))
}

func (k *keystore) addCertificate(der []byte) error {
	certificate, err := x509.ParseCertificate(der)
	if err == nil {
		k.certificates = append(k.certificates, certificate)
	}
	return err
}

// addKey takes the results of a function that parses a key.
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

// identities pairs each key with its certificate and that one's issuers, in whichever order the
// store has them.
func (k *keystore) identities() (all []tls.Certificate, err error) {
	if len(k.keys) == 0 {
		return nil, errors.New("there is no private key: add it, or name its file in " +
			config.SSLKeyLocation)
	}
	for _, key := range k.keys {
		public := key.Public().(interface{ Equal(crypto.PublicKey) bool })
		rest := slices.Clone(k.certificates)
		at := slices.IndexFunc(rest, func(c *x509.Certificate) bool { return public.Equal(c.PublicKey) })
		if at < 0 {
			return nil, errors.New("no certificate matches the private key")
		}
		identity := tls.Certificate{PrivateKey: key, Leaf: rest[at]}
		for at >= 0 {
			last := rest[at]
			identity.Certificate = append(identity.Certificate, last.Raw)
			rest = slices.DeleteFunc(rest, last.Equal)
			at = slices.IndexFunc(rest, func(c *x509.Certificate) bool {
				return bytes.Equal(c.RawSubject, last.RawIssuer) && last.CheckSignatureFrom(c) == nil
			})
		}
		all = append(all, identity)
	}
	return all, nil
}
