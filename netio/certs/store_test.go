package certs

import (
	"errors"
	"os"
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

func newAuthority() *Issued { return suite.Must(NewAuthority("ca", time.Now().Add(time.Hour))) }

func issued(authority *Issued, name string, hosts ...string) string {
	one := suite.Must(authority.Issue(name, hosts...))
	return one.Key + one.Certificate
}

func TestReload(t *testing.T) {
	t.Chdir(t.TempDir())
	ca := newAuthority()
	write := func(path, text string) { expect(t, os.WriteFile(path, []byte(text), 0o600), "") }
	write("ca.pem", ca.Certificate)
	write("node.pem", issued(ca, "node", "a"))
	static, _, err := config.Load(config.Sources{File: "listeners=SSL://a:1\n" +
		"ssl.keystore.location=node.pem\nssl.truststore.location=ca.pem"})
	layers := config.StaticLayers(suite.Must(static, err))
	node := suite.Must(layers.Node())
	node.Cluster = &config.Cluster{Brokers: "SSL"}
	var logged error
	s := suite.Must(Open(&node, layers, func(message error) { logged = errors.Join(logged, message) }))
	poll := func(want string) {
		t.Helper()
		before := suite.Must(s.Server("SSL"))
		logged = nil
		s.poll()
		expect(t, logged, want)
		if changed := suite.Must(s.Server("SSL")) != before; changed != (want == "reloaded") {
			t.Errorf("%q: changed is %v", want, changed)
		}
	}
	if s.poll(); suite.Must(s.Server("SSL")) != nil {
		t.Error("clients are served before Start")
	}
	s.Start()
	s.poll()
	expired := suite.Must(NewAuthority("ca", time.Now().Add(-time.Minute)))
	for _, c := range [][2]string{
		{"", "the store is empty"},
		{issued(ca, "node", "a")[:400], "truncated"},
		{issued(ca, "other", "a"), "subject changes"},
		{issued(ca, "node", "b"), "lacks the name a"},
		{issued(expired, "node", "a"), "valid only"},
		{issued(newAuthority(), "node", "a"), "would reject"},
		{issued(ca, "node", "a", "b"), "reloaded"},
	} {
		write("node.pem", c[0])
		poll("") // a change is applied only when a second poll sees it too
		poll(c[1])
		poll("")
	}
	expect(t, os.Remove("ca.pem"), "")
	poll("no such file")
	expect(t, handshake(suite.Must(s.Server("SSL")), suite.Must(s.Client("SSL", "b"))), "")
}
