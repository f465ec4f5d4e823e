package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"time"
)

// clockSkew is how far a new certificate's NotBefore is backdated.
const clockSkew = time.Hour

// Issued is a generated certificate and its key, for testing TLS.
type Issued struct {
	// Certificate and Key are PEM-encoded. The key is unencrypted PKCS#8.
	Certificate, Key string

	parsed *x509.Certificate
	signer *ecdsa.PrivateKey
}

// NewAuthority creates a certificate authority. Its certificates expire when it does.
func NewAuthority(name string, expires time.Time) (*Issued, error) {
	return issue(&x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: expires,
		IsCA: true, KeyUsage: x509.KeyUsageCertSign}, nil)
}

// Issue creates a client certificate. If hosts are given, it creates a node certificate, which is
// valid for both server and client authentication.
func (authority *Issued) Issue(name string, hosts ...string) (*Issued, error) {
	c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: authority.parsed.NotAfter,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	if len(hosts) > 0 {
		c.ExtKeyUsage = append(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			c.IPAddresses = append(c.IPAddresses, ip)
		} else {
			c.DNSNames = append(c.DNSNames, host)
		}
	}
	return issue(c, authority)
}

// issue generates a key and signs c. The certificate is self-signed if authority is nil.
func issue(c *x509.Certificate, authority *Issued) (*Issued, error) {
	signer, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	if authority == nil {
		authority = &Issued{parsed: c, signer: signer}
	}
	c.NotBefore, c.BasicConstraintsValid = time.Now().Add(-clockSkew), true
	der, err := x509.CreateCertificate(rand.Reader, c, authority.parsed, signer.Public(),
		authority.signer)
	if err != nil {
		return nil, err
	}
	key, err := x509.MarshalPKCS8PrivateKey(signer)
	if err != nil {
		return nil, err
	}
	parsed, err := x509.ParseCertificate(der)
	return &Issued{Certificate: encodePEM("CERTIFICATE", der), Key: encodePEM("PRIVATE KEY", key),
		parsed: parsed, signer: signer}, err
}

func encodePEM(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}
