package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"odradek/core/metadata/config"
)

// newListenerProfile is like newProfile, but also requires a certificate, and a trust store if
// clients are authenticated.
func newListenerProfile(s sources) (*Profile, error) {
	p, err := newProfile(s)
	switch {
	case err != nil:
		return nil, err
	case len(p.server.Certificates) == 0:
		return nil, fmt.Errorf("TLS needs a certificate and its key: set %s, or generate test files "+
			"with `odradek security try DIR`", config.SSLKeystoreLocation)
	case p.server.ClientAuth != tls.NoClientCert && p.server.ClientCAs == nil:
		return nil, fmt.Errorf("%s is %s: set %s to the CAs that issue client certificates",
			config.SSLClientAuth, s.settings.ClientAuth, config.SSLTruststoreLocation)
	}
	return p, nil
}

// checkDates returns an error if a key store certificate has expired or is not yet valid.
func (p *Profile) checkDates(now time.Time) error {
	for _, identity := range p.server.Certificates {
		if c := identity.Leaf; now.Before(c.NotBefore) || now.After(c.NotAfter) {
			return fmt.Errorf("the certificate of %s is valid only from %s to %s", c.Subject,
				c.NotBefore.Format(time.RFC3339), c.NotAfter.Format(time.RFC3339))
		}
	}
	return nil
}

// checkReplaces returns an error if replacing old with p would lock out existing clients or nodes.
// Source: KIP-226, KIP-978.
func (p *Profile) checkReplaces(old *Profile, betweenNodes bool) error {
	if err := p.checkDates(time.Now()); err != nil && p.sources.chain != old.sources.chain {
		return err
	}
	var subjects, names []string
	for _, identity := range p.server.Certificates {
		subjects = append(subjects, identity.Leaf.Subject.String())
		names = append(names, alternativeNames(identity.Leaf)...)
	}
	settings := &p.sources.settings
	for _, identity := range old.server.Certificates {
		subject := identity.Leaf.Subject.String()
		if !settings.AllowSubjectChanges && !slices.Contains(subjects, subject) {
			return fmt.Errorf("the subject changes from %s to %s, which needs a restart or %s=true",
				subject, subjects[0], config.SSLAllowDNChanges)
		}
		for _, name := range alternativeNames(identity.Leaf) {
			if !settings.AllowNameChanges && !slices.Contains(names, name) {
				return fmt.Errorf("the new certificate lacks the name %s, which needs a restart or "+
					"%s=true", name, config.SSLAllowSANChanges)
			}
		}
	}
	if !betweenNodes || old.checkTrustsItself() != nil {
		return nil
	}
	if err := p.checkTrustsItself(); err != nil {
		return fmt.Errorf("nodes with this trust store would reject this node's certificate: %w", err)
	}
	return nil
}

func (p *Profile) checkTrustsItself() error {
	chain, err := x509.ParseCertificates(bytes.Join(p.server.Certificates[0].Certificate, nil))
	if err == nil {
		_, err = p.verify(chain, x509.ExtKeyUsageServerAuth)
	}
	if err == nil && p.server.ClientAuth != tls.NoClientCert {
		_, err = p.verify(chain, x509.ExtKeyUsageClientAuth)
	}
	return err
}
