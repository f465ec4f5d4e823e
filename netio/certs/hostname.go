package certs

import (
	"crypto/x509"
	"fmt"
	"net"
	"path"
	"slices"
	"strings"
)

// verifyHost checks that a verified chain is valid for host, using Java's rules. The common name is
// used if the certificate has no DNS subject alternative name (SAN), and a wildcard may match part
// of the first label. An IP address requires a SAN.
func verifyHost(chain []*x509.Certificate, host string) error {
	leaf := chain[0]
	err := leaf.VerifyHostname(host)
	if err == nil || host == "" || net.ParseIP(host) != nil {
		return err
	}
	names := leaf.DNSNames
	if len(names) == 0 {
		names = []string{leaf.Subject.CommonName}
		err = fmt.Errorf("x509: certificate is valid for %q, not %s", names[0], host)
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if !slices.ContainsFunc(names, func(name string) bool { return matchesHost(name, host) }) {
		return err
	}
	// The host matched only by Java's rules. x509's Verify does not check such a name against the
	// issuers' name constraints, so check them here.
	within := func(domain string) bool {
		domain = strings.ToLower(domain)
		return domain == "" || host == domain ||
			strings.HasSuffix(host, "."+strings.TrimPrefix(domain, "."))
	}
	for _, issuer := range chain[1:] {
		permitted := issuer.PermittedDNSDomains
		if len(permitted) > 0 && !slices.ContainsFunc(permitted, within) ||
			slices.ContainsFunc(issuer.ExcludedDNSDomains, within) {
			return fmt.Errorf("x509: %s may not issue certificates for %s", issuer.Subject, host)
		}
	}
	return nil
}

func matchesHost(name, host string) bool {
	pattern, domain, _ := strings.Cut(strings.ToLower(name), ".")
	label, hostDomain, _ := strings.Cut(host, ".")
	if domain == "" || strings.ContainsAny(pattern, `?[\`) {
		return strings.EqualFold(name, host)
	}
	matched, _ := path.Match(pattern, label) // cannot fail: * is the only special character left
	return matched && domain == hostDomain
}
