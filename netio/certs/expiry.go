package certs

import (
	"crypto/x509"
	"time"
)

// Expiry is when the certificates that a listener presents stop being valid.
type Expiry struct {
	Listener string
	// NotAfter is the earliest expiry time in the listener's chains, issuers included.
	NotAfter time.Time
}

// Expiries returns the current expiry time of each TLS listener, in the order of the listeners. It
// follows reloads, and reads no file.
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
