package certs

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

func contents(path string) string { return string(suite.Must(os.ReadFile(path))) }

// expect checks that err contains want, or is nil if want is empty.
func expect(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

// handshake returns the client's error, or else the server's.
func handshake(server, client *tls.Config) error {
	l := suite.Must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	accepted := make(chan error)
	go func() {
		raw := suite.Must(l.Accept())
		defer raw.Close()
		accepted <- tls.Server(raw, server).Handshake()
		_, _ = io.Copy(io.Discard, raw)
	}()
	raw := suite.Must(net.Dial("tcp", l.Addr().String()))
	defer raw.Close()
	err := tls.Client(raw, client).Handshake()
	return cmp.Or(err, <-accepted)
}

func TestFormats(t *testing.T) {
	t.Chdir("testdata")
	oneLine := func(path string) string { return strings.ReplaceAll(contents(path), "\n", " ") }
	for _, settings := range []config.TLS{
		{Keystore: "chain.pem", KeyFile: "pkcs1.pem", Truststore: "root.pem"},
		{InlineChain: oneLine("chain.pem"), InlineKey: oneLine("encrypted.pem"),
			InlineTrust: oneLine("root.pem")},
		{Keystore: "keys.p12", Truststore: "trust.p12"},
		{Keystore: "keys.jks", Truststore: "trust.jks"},
	} {
		settings.KeystorePassword, settings.TruststorePassword = "secret", "secret"
		settings.KeyPassword, settings.ClientAuth = "key-secret", "required"
		p := suite.Must(loadListener(settings))
		issued := func() time.Time { return p.server.Certificates[0].Leaf.NotBefore }
		p.server.Time = issued // verify at the time of issue, so the certificates never expire
		expect(t, handshake(p.server, p.Client("broker")), "")
		expect(t, handshake(p.server, p.Client("other")), "x509")
	}
}

func TestErrorsNameTheSetting(t *testing.T) {
	t.Chdir("testdata")
	whole := contents("pkcs1.pem") + contents("chain.pem")
	for want, settings := range map[string]config.TLS{
		"set ssl.keystore.location":       {},
		"location gone: no such file":     {Keystore: "gone"},
		"not a regular file":              {Keystore: "."},
		"not in PEM, PKCS#12 or JKS":      {Keystore: "make.sh"},
		"no private key":                  {Keystore: "chain.pem"},
		"no certificate matches":          {Keystore: "root.pem", KeyFile: "pkcs1.pem"},
		"set ssl.key.password":            {Keystore: "encrypted.pem"},
		"check ssl.key.password":          {Keystore: "encrypted.pem", KeyPassword: "x"},
		"p12: ssl.keystore.password is":   {Keystore: "keys.p12"},
		"jks: ssl.truststore.password is": {Truststore: "trust.jks", TruststorePassword: "x"},
		"ssl.key.password is missing":     {Keystore: "keys.jks", KeystorePassword: "secret"},
		"both set":                        {Keystore: "keys.p12", InlineChain: whole},
		"truncated":                       {InlineChain: whole[:len(whole)-40]},
		"pkcs1.pem: no certificate found": {Truststore: "pkcs1.pem"},
		"set ssl.truststore.location":     {InlineChain: whole, ClientAuth: "requested"},
		"leave neither":                   {Protocols: "TLSv1.2", CipherSuites: "RC4"},
	} {
		_, err := loadListener(settings)
		expect(t, err, want)
	}
}

func TestPeerVerification(t *testing.T) {
	ca, other := newAuthority(), newAuthority()
	both := issued(ca, "a", "a") + issued(ca, "b", "b")
	const cipher = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
	type settings = config.TLS
	for _, c := range []struct {
		server, client settings
		host, want     string
	}{
		{host: "a"},
		{host: "b"},
		{host: "c", want: "not c"},
		{host: "c", client: settings{AnyHost: true}},
		{client: settings{AnyHost: true, InlineTrust: other.Certificate}, want: "unknown authority"},
		{server: settings{InlineChain: issued(ca, "a")}, want: "key usage"},
		{server: settings{InlineChain: issued(ca, "a", "b")}, want: "not a"},
		{server: settings{ClientAuth: "requested"}},
		{server: settings{ClientAuth: "REQUIRED"}, want: "provide a certificate"},
		{server: settings{ClientAuth: "requested"}, client: settings{InlineChain: issued(other, "c")},
			want: "unknown authority"},
		{server: settings{Protocols: "TLSv1.3"}, client: settings{Protocols: "TLSv1.2"}, want: "version"},
		{server: settings{CipherSuites: cipher}},
		{server: settings{CipherSuites: cipher}, client: settings{Protocols: "TLSv1.3"}, want: "version"},
	} {
		c.server.InlineChain, c.server.InlineTrust = cmp.Or(c.server.InlineChain, both), ca.Certificate
		c.client.InlineTrust = cmp.Or(c.client.InlineTrust, ca.Certificate)
		client := suite.Must(Load(c.client)).Client(cmp.Or(c.host, "a"))
		expect(t, handshake(suite.Must(loadListener(c.server)).server, client), c.want)
	}
}
