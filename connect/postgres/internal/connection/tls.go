package connection

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
)

// Files reads the files that a connector is allowed to read. connect.Access implements it.
type Files interface {
	ReadFile(path string) ([]byte, error)
}

func (o Options) tlsConfig(files Files) (*tls.Config, error) {
	config := &tls.Config{ServerName: o.Host, InsecureSkipVerify: o.SSLMode != "verify-full"}
	if o.SSLRootCert != "" {
		roots, err := files.ReadFile(o.SSLRootCert)
		if err != nil {
			return nil, fmt.Errorf("read sslrootcert: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(roots) {
			return nil, fmt.Errorf("sslrootcert %s contains no PEM certificate", o.SSLRootCert)
		}
		if o.SSLMode == "require" || o.SSLMode == "verify-ca" {
			config.VerifyConnection = verifyChain(config.RootCAs)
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
	if block, _ := pem.Decode(key); block == nil { // the JDBC driver's keys are DER
		key = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
	}
	certificate, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return nil, fmt.Errorf("load sslcert (PEM) and sslkey (unencrypted PEM or DER): %w", err)
	}
	config.Certificates = []tls.Certificate{certificate}
	return config, nil
}

// verifyChain checks the server's certificate against roots, but not its host name.
func verifyChain(roots *x509.CertPool) func(tls.ConnectionState) error {
	return func(state tls.ConnectionState) error {
		options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
		for _, certificate := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(certificate)
		}
		_, err := state.PeerCertificates[0].Verify(options)
		return err
	}
}
