package bench

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"time"

	"odradek/netio/certs"
)

// cipherSuite is the suite that Go prefers on a CPU with AES instructions. The nodes are restricted
// to it, because Java would select AES-256.
const cipherSuite = tls.TLS_AES_128_GCM_SHA256

// credentials are a certificate for the loopback address, which all nodes of a run share.
type credentials struct {
	// arguments configure the nodes' TLS listeners.
	arguments []string
	roots     *x509.CertPool
}

// newCredentials writes a keystore and a truststore to dir.
func newCredentials(dir string) (*credentials, error) {
	authority, err := certs.NewAuthority("odradek bench", time.Now().AddDate(0, 1, 0))
	if err != nil {
		return nil, err
	}
	node, err := authority.Issue("node", "127.0.0.1", "localhost")
	if err != nil {
		return nil, err
	}
	keystore := filepath.Join(dir, "keystore.pem")
	truststore := filepath.Join(dir, "truststore.pem")
	c := &credentials{roots: x509.NewCertPool(), arguments: []string{
		"--ssl.keystore.type=PEM", "--ssl.keystore.location=" + keystore,
		"--ssl.truststore.type=PEM", "--ssl.truststore.location=" + truststore,
		"--ssl.cipher.suites=" + tls.CipherSuiteName(cipherSuite),
	}}
	c.roots.AppendCertsFromPEM([]byte(authority.Certificate))
	return c, cmp.Or(os.WriteFile(keystore, []byte(node.Key+node.Certificate), 0o600),
		os.WriteFile(truststore, []byte(authority.Certificate), 0o600))
}

// clientConfig returns a configuration that reports the suite of each handshake.
func (c *credentials) clientConfig(negotiated func(suite uint16)) *tls.Config {
	report := func(state tls.ConnectionState) error {
		negotiated(state.CipherSuite)
		return nil
	}
	return &tls.Config{RootCAs: c.roots, VerifyConnection: report}
}
