package certs

import (
	"bytes"
	"crypto/tls"
)

// AnonymousClient is like Client, but for an ordinary client of the profile's own listener. The
// client presents no certificate. It accepts the listener's own certificate from the server without
// verifying its chain, because the listener's trust store need not contain that certificate's
// issuer.
func (p *Profile) AnonymousClient(host string) *tls.Config {
	client := p.Client(host)
	client.Certificates = nil
	verify := client.VerifyConnection
	client.VerifyConnection = func(state tls.ConnectionState) error {
		for _, own := range p.server.Certificates {
			if bytes.Equal(own.Certificate[0], state.PeerCertificates[0].Raw) {
				return nil
			}
		}
		return verify(state)
	}
	return client
}
