package certs

import (
	"bytes"
	"crypto/tls"
)

// AnonymousClient is like Client, for an ordinary client of the listener that the profile belongs
// to. It never presents the listener's certificate. It also accepts a server that presents that
// same certificate, because a listener need not have its own issuer in a trust store.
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
