package kerberos

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

func TestStartupWithoutKeytab(t *testing.T) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // no polls
	f := newFixture(t, "kafka/h", "")
	settings := &config.SASL{Mechanisms: []string{config.MechanismGSSAPI}, Kerberos: f.settings}
	node := &config.Node{Listeners: []config.Listener{{Name: "L", SASL: settings}}}
	var warnings error
	warn := func(err error) { warnings = errors.Join(warnings, err) }
	_, err := StartAcceptor(ctx, &running, node, warn)
	expect(t, "only GSSAPI", err, "listener L: read keytab")

	settings.Mechanisms = append(settings.Mechanisms, config.MechanismPlain)
	a := suite.Must(StartAcceptor(ctx, &running, node, warn))
	expect(t, "with another mechanism", warnings, "rejected until the file is repaired")
	write(f.settings.Keytab, encodeKeytab(broker))
	r := newRequest(broker)
	r.mutual()
	_, err = a.Accept(f.settings, r.token(), kafka.Timestamp(time.Now().UnixMilli()))
	expect(t, "after the repair", err, "")
}

func TestRotation(t *testing.T) {
	next := serviceKey("kafka/h", 3, aes256)
	f := newFixture(t, "kafka/h", "", broker)
	try := func(what string, k key, want string) {
		t.Helper()
		_, err := f.send(newRequest(k).token())
		expect(t, what, err, want)
	}
	expect(t, "the first poll", f.poll(), "")
	both := encodeKeytab(broker, next)
	write(f.settings.Keytab, both[:len(both)-1])
	try("a half-written key", next, "truncated; the client may retry")
	expect(t, "a half-written keytab", f.poll(), "truncated")
	expect(t, "the same problem again", f.poll(), "")
	suite.MustSucceed(os.Remove(f.settings.Keytab))
	expect(t, "a missing keytab", f.poll(), "no such file")
	try("the last good key", broker, "")

	write(f.settings.Keytab, encodeKeytab(next))
	try("a new key before any poll", next, "")
	expect(t, "a poll", f.poll(), "")
	try("a key that one poll has missed", broker, "")
	expect(t, "a poll", f.poll(), "")
	try("a removed key", broker, "unknown key version 2; the keytab has the versions [3]")

	f.reading <- struct{}{}
	try("a known key while a read hangs", next, "")
	try("an unknown key while a read hangs", broker, "slow; the client may retry")
}

func TestAnyPrincipal(t *testing.T) {
	balancer, http := serviceKey("kafka/lb", 1, aes128), serviceKey("http/h", 1, aes256)
	f := newFixture(t, "*", "", broker, balancer, http)
	disguised := http
	disguised.name = broker.name
	for want, keys := range map[string][]key{"": {broker, balancer}, "wrong service": {http},
		"unknown key version": {disguised}} {
		for _, k := range keys {
			_, err := f.send(newRequest(k).token())
			expect(t, k.name, err, want)
		}
	}
}

func TestCheck(t *testing.T) {
	foreign := broker
	foreign.realm = "S"
	for _, c := range []struct {
		principal, libdefaults string
		keys                   []key
		want                   string
	}{
		{"kafka/h", "default_realm = S", []key{broker, foreign}, ""},
		{"kafka/h", "default_realm = S", []key{broker}, "only for kafka/h@R"},
		{"kafka/x@R", "", []key{broker}, "no key for principal kafka/x@R"},
		{"*", "", []key{broker, foreign}, "set default_realm"},
		{"*", "", nil, "has no keys"},
		{"*", "", []key{serviceKey("kafka/h", 1, rc4)}, "give the principal AES keys"},
		{"*", "permitted_enctypes = aes128-cts", []key{broker}, "see permitted_enctypes"},
		{"*", "default_tkt_enctypes = rc4-hmac\ndefault_tgs_enctypes = rc4-hmac\nticket_lifetime = ?",
			[]key{broker}, ""},
	} {
		f := newFixture(t, c.principal, c.libdefaults, c.keys...)
		expect(t, c.principal+" "+c.libdefaults, CheckAcceptor(f.settings), c.want)
	}
}
