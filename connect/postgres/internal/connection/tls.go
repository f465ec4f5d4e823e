package connection

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
)

// systemRoots is the value of sslrootcert that selects the system's certificate authorities.
const systemRoots = "system"

// Files reads the files that a connector is allowed to read. connect.Access implements it.
type Files interface {
	ReadFile(path string) ([]byte, error)
}

func (o Options) tlsConfig(files Files) (*tls.Config, error) {
	// VerifyConnection replaces Go's verification, which ignores the common name.
	config := &tls.Config{ServerName: o.Host, InsecureSkipVerify: true}
	if o.SSLRootCert != "" && o.SSLRootCert != systemRoots {
		roots, err := files.ReadFile(o.SSLRootCert)
		if err != nil {
			return nil, fmt.Errorf("read sslrootcert: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(toPEM(roots, "CERTIFICATE")) {
			return nil, fmt.Errorf("sslrootcert %s contains no PEM or DER certificate", o.SSLRootCert)
		}
	}
	if strings.HasPrefix(o.SSLMode, "verify-") || o.SSLMode == "require" && o.SSLRootCert != "" {
		config.VerifyConnection = func(state tls.ConnectionState) error {
			return o.verify(state.PeerCertificates, config.RootCAs)
		}
	}
	if o.SSLCert == "" {
		return config, nil
	}
	chain, chainErr := files.ReadFile(o.SSLCert)
	key, keyErr := files.ReadFile(o.SSLKey)
	if err := errors.Join(chainErr, keyErr); err != nil {
		return nil, fmt.Errorf("read sslcert and sslkey: %w", err)
	}
	certificate, err := tls.X509KeyPair(toPEM(chain, "CERTIFICATE"), toPEM(key, "PRIVATE KEY"))
	if err != nil {
		return nil, fmt.Errorf("load sslcert and sslkey: %w; both must be PEM or DER, "+
			"and an encrypted key must be decrypted with openssl pkey", err)
	}
	// Like libpq, send the certificate even if the server does not list its issuer.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return &certificate, nil
	}
	return config, nil
}

// toPEM converts DER, which the JDBC driver uses.
func toPEM(content []byte, kind string) []byte {
	if block, _ := pem.Decode(content); block != nil {
		return content
	}
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content})
}

// verify checks the server's certificates against roots, or against the system's if roots is nil.
func (o Options) verify(chain []*x509.Certificate, roots *x509.CertPool) error {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, certificate := range chain[1:] {
		options.Intermediates.AddCert(certificate)
	}
	if _, err := chain[0].Verify(options); err != nil || o.SSLMode != "verify-full" {
		return err
	}
	return verifyHost(chain[0], o.Host)
}

// verifyHost follows libpq: the common name counts unless the certificate has an alternative name
// of the host's kind, and an address may also be given as a DNS name.
func verifyHost(c *x509.Certificate, host string) error {
	if c.VerifyHostname(host) == nil {
		return nil
	}
	names, isAddress := slices.Clone(c.DNSNames), net.ParseIP(host) != nil
	if isAddress && len(c.IPAddresses) == 0 || !isAddress && len(c.DNSNames) == 0 {
		names = append(names, c.Subject.CommonName)
	}
	_, domain, _ := strings.Cut(host, ".")
	for _, name := range names {
		if strings.EqualFold(name, host) ||
			!isAddress && domain != "" && strings.EqualFold(name, "*."+domain) {
			return nil
		}
	}
	for _, address := range c.IPAddresses {
		names = append(names, address.String())
	}
	return fmt.Errorf("the server's certificate is for %q, not for %s; connect by one of these names",
		names, host)
}
