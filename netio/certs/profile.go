package certs

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/metadata/config"
)

// Profile is one set of ssl.* settings with its keys and certificates loaded. It is safe for
// concurrent use.
type Profile struct {
	sources sources
	// server is the configuration for accepted connections. Its ClientCAs is nil without a trust
	// store.
	server *tls.Config
	// warnings describe settings that are partly or wholly ignored.
	warnings []string
}

// Load reads the files named in settings. Its errors name the offending setting.
func Load(settings config.TLS) (*Profile, error) { return LoadWith(settings, readFile) }

// LoadWith is like Load, for a caller that restricts which files may be read.
func LoadWith(settings config.TLS, readFile func(path string) (string, error)) (*Profile, error) {
	s, err := readSources(settings, readFile)
	if err != nil {
		return nil, err
	}
	return newProfile(s)
}

func newProfile(s sources) (*Profile, error) {
	// Disable session tickets, so that every connection is verified against the current trust store.
	// Also disable the small TLS records at the start of a connection. They help only clients that
	// process a response before it is complete, such as browsers.
	p := &Profile{sources: s, server: &tls.Config{SessionTicketsDisabled: true,
		DynamicRecordSizingDisabled: true, Time: time.Now}}
	switch strings.ToLower(s.settings.ClientAuth) {
	case "required":
		p.server.ClientAuth = tls.RequireAndVerifyClientCert
	case "requested":
		p.server.ClientAuth = tls.VerifyClientCertIfGiven
	}
	if err := cmp.Or(p.loadIdentities(), p.loadTrust(), p.chooseCiphers()); err != nil {
		return nil, err
	}
	return p, nil
}

func (p *Profile) loadIdentities() (err error) {
	s := &p.sources
	name := cmp.Or(s.chain.name, s.key.name)
	if name == "" {
		return nil
	}
	k := &keystore{password: s.settings.KeystorePassword, withKeys: true,
		passwordSetting: config.SSLKeystorePassword, keyPassword: s.settings.KeyPassword}
	if err := cmp.Or(s.chain.addTo(k), s.key.addTo(k)); err != nil {
		return err
	}
	if p.server.Certificates, err = k.identities(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

func (p *Profile) loadTrust() error {
	s := &p.sources
	k := &keystore{password: s.settings.TruststorePassword,
		passwordSetting: config.SSLTruststorePassword}
	if err := s.trust.addTo(k); err != nil || s.trust.name == "" {
		return err
	}
	if len(k.certificates) == 0 {
		return errors.Join(errors.New(s.trust.name+": no certificate found"), errors.Join(k.skipped...))
	}
	for _, reason := range k.skipped {
		p.warn("%s: %v", s.trust.name, reason)
	}
	p.server.ClientCAs = x509.NewCertPool()
	for _, certificate := range k.certificates {
		p.server.ClientCAs.AddCert(certificate)
	}
	return nil
}

// chooseCiphers applies the configured cipher suites, and enables each configured protocol version
// that supports one of them.
func (p *Profile) chooseCiphers() error {
	const suitesOf13 = 3
	protocols, suites := splitList(p.sources.settings.Protocols),
		splitList(p.sources.settings.CipherSuites)
	known, count := tls.CipherSuites(), map[uint16]int{}
	for _, name := range suites {
		at := slices.IndexFunc(known, func(s *tls.CipherSuite) bool { return s.Name == name })
		if at < 0 {
			p.warn("%s in %s is unknown or insecure and is ignored", name, config.SSLCipherSuites)
			continue
		}
		p.server.CipherSuites = append(p.server.CipherSuites, known[at].ID)
		count[slices.Max(known[at].SupportedVersions)]++
	}
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		name := strings.Replace(tls.VersionName(version), " ", "v", 1)
		if (len(protocols) == 0 || slices.Contains(protocols, name)) &&
			(len(suites) == 0 || count[version] > 0) {
			p.server.MinVersion, p.server.MaxVersion = cmp.Or(p.server.MinVersion, version), version
		}
	}
	if p.server.MaxVersion == 0 {
		return fmt.Errorf("%s and %s leave neither TLSv1.2 nor TLSv1.3 with a cipher suite",
			config.SSLEnabledProtocols, config.SSLCipherSuites)
	}
	if n := count[tls.VersionTLS13]; p.server.MaxVersion == tls.VersionTLS13 && n%suitesOf13 != 0 {
		p.warn("%s cannot restrict the TLSv1.3 cipher suites: all three are enabled",
			config.SSLCipherSuites)
	}
	return nil
}

func (p *Profile) warn(format string, args ...any) {
	p.warnings = append(p.warnings, fmt.Sprintf(format, args...))
}

func splitList(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// Client returns the configuration for connecting to host. Without a trust store, it trusts the
// system's CAs.
func (p *Profile) Client(host string) *tls.Config {
	client := p.server.Clone()
	client.ServerName = host
	// Turn off the built-in verification, which always checks the host name along with the chain.
	// VerifyConnection does both checks instead, so that the host check can be disabled and follows
	// Java's rules.
	client.InsecureSkipVerify = true
	client.VerifyConnection = func(state tls.ConnectionState) error {
		chains, err := p.verify(state.PeerCertificates, x509.ExtKeyUsageServerAuth)
		if err == nil && !p.sources.settings.AnyHost {
			err = verifyHost(chains[0], host)
		}
		return err
	}
	return client
}

// verify checks a non-empty chain against the trust store.
func (p *Profile) verify(chain []*x509.Certificate, usage x509.ExtKeyUsage) (
	verified [][]*x509.Certificate, err error) {
	options := x509.VerifyOptions{Roots: p.server.ClientCAs, Intermediates: x509.NewCertPool(),
		KeyUsages: []x509.ExtKeyUsage{usage}, CurrentTime: p.server.Time()}
	for _, issuer := range chain[1:] {
		options.Intermediates.AddCert(issuer)
	}
	return chain[0].Verify(options)
}

func alternativeNames(c *x509.Certificate) []string {
	names := slices.Concat(c.DNSNames, c.EmailAddresses)
	for _, ip := range c.IPAddresses {
		names = append(names, ip.String())
	}
	for _, uri := range c.URIs {
		names = append(names, uri.String())
	}
	return names
}
