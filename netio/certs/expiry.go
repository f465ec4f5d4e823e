package certs

import (
	"crypto/x509"
	"time"
)

// Expiry is the expiry time of a listener's certificates.
type Expiry struct {
	Listener string
	// NotAfter is the earliest expiry time in the listener's chains, issuers included.
	NotAfter time.Time
}

// Expiries returns the expiry time of each TLS listener, in listener order. It reflects reloads but
// reads no files.
func (s *Store) Expiries() (all []Expiry) {
	for _, l := range s.listeners {
		identities := l.profile.Load().server.Certificates
		expiry := Expiry{Listener: l.name, NotAfter: identities[0].Leaf.NotAfter}
		for _, identity := range identities {
			for _, der := range identity.Certificate {
				if c, err := x509.ParseCertificate(der); err == nil && c.NotAfter.Before(expiry.NotAfter) {
					expiry.NotAfter = c.NotAfter
				}
			}
		}
		all = append(all, expiry)
	}
	return all
}
