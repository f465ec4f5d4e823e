package certs

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"strings"
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

func TestStoresThatKafkaReads(t *testing.T) {
	t.Chdir("testdata")
	chain := contents("chain.pem")
	for _, c := range []struct {
		settings config.TLS
		keys     int
	}{
		{config.TLS{Keystore: "chain.pem", KeyFile: "pkcs1.pem", Truststore: "trust.jks"}, 1},
		{config.TLS{Keystore: "chain.pem", KeyFile: "pkcs1.pem", Truststore: "bundle.pem"}, 1},
		{config.TLS{Keystore: "chain.pem", KeyFile: "pbes1.pem", KeyPassword: "key-secret"}, 4},
		{config.TLS{Keystore: "unicode.jks", KeystorePassword: "secret§", KeyPassword: "secret€"}, 1},
		{config.TLS{Keystore: "unicode.jks", KeystorePassword: "secret\xa7", KeyPassword: "secret€"}, 1},
		{config.TLS{Keystore: "two.p12", KeystorePassword: "secret"}, 2},
		{config.TLS{InlineChain: string(inUTF16("\ufeff" + chain)), KeyFile: "pkcs1.pem"}, 1},
		{config.TLS{InlineChain: strings.ReplaceAll(chain, "\n", "\r"), KeyFile: "pkcs1.pem"}, 1},
	} {
		p, err := loadListener(c.settings)
		if err != nil || len(p.server.Certificates) != c.keys {
			t.Errorf("%+v: %v", c.settings, err)
		} else if c.settings.Truststore == "bundle.pem" && len(p.warnings) != 1 {
			t.Errorf("only the unsupported curve is to be skipped: %q", p.warnings)
		}
	}
	for want, settings := range map[string]config.TLS{
		"check ssl.key.password":  {Keystore: "pbes1.pem", KeyPassword: "wrong"},
		"ssl.keystore.password":   {Keystore: "keys.jks", KeyPassword: "key-secret"},
		"is PEM text, not a path": {Keystore: contents("pkcs1.pem")},
	} {
		_, err := loadListener(settings)
		expect(t, err, want)
	}
}

func TestExpiredCertificatesAreNotChosen(t *testing.T) {
	ca := newAuthority()
	node := suite.Must(ca.Issue("a", "a"))
	expire := func(i *Issued) string {
		old := *i.parsed
		old.NotAfter = time.Now().Add(-time.Minute)
		return encodePEM("CERTIFICATE",
			suite.Must(x509.CreateCertificate(rand.Reader, &old, ca.parsed, i.signer.Public(), ca.signer)))
	}
	former := suite.Must(ca.Issue("a", "a"))
	p := suite.Must(loadListener(config.TLS{InlineTrust: ca.Certificate, InlineChain: former.Key +
		expire(former) + node.Key + expire(node) + expire(ca) + node.Certificate + ca.Certificate}))
	expect(t, handshake(p.server, p.Client("a")), "")
	l := &listener{name: "SSL"}
	l.profile.Store(p)
	got := (&Store{listeners: []*listener{l}}).Expiries()
	if !got[0].NotAfter.Equal(node.parsed.NotAfter) {
		t.Error(got)
	}
}

func TestHostNames(t *testing.T) {
	issuer := &x509.Certificate{PermittedDNSDomains: []string{"test"},
		ExcludedDNSDomains: []string{"no.test"}}
	for _, c := range []struct{ common, alternative, host, want string }{
		{"a.test", "", "A.test.", ""},
		{"*.x.test", "", "a.x.test", ""},
		{"other", "node-*.test", "node-1.test", ""},
		{"other", "node-*.test", "client.test", "not client"},
		{"*.test", "", "a.x.test", "not a.x"},
		{"*", "", "test", "not test"},
		{"?.test", "", "a.test", "not a.test"},
		{"a.test", "b.test", "a.test", "x509"},
		{"127.0.0.2", "", "127.0.0.2", "x509"},
		{"a.example", "", "a.example", "may not issue"},
		{"*.test", "", "no.test", "may not issue"},
	} {
		leaf := &x509.Certificate{Subject: pkix.Name{CommonName: c.common},
			DNSNames: strings.Fields(c.alternative), IPAddresses: []net.IP{net.IPv6loopback}}
		expect(t, verifyHost([]*x509.Certificate{leaf, issuer}, c.host), c.want)
	}
}
