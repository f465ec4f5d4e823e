package main

import (
	"net"
	"path/filepath"
	"strings"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

func TestCommandsWithTLS(t *testing.T) {
	old, next := clitest.WriteCertificates(t), clitest.WriteCertificates(t)
	settings := []string{"--listeners", "PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
		"--ssl.keystore.location", old + "/node.pem", "--ssl.truststore.location", old + "/ca.pem",
		"--listener.name.ssl.ssl.client.auth", "required",
		"--ssl.principal.mapping.rules", "RULE:CN=(alice)/$1/", "--metrics.listener", "127.0.0.1:0"}
	b := startTestBroker(t, settings...)
	clitest.ExpectText(t, httpStatusAndBody(t, b.awaitLog(t, `metrics at (\S+)`)),
		`odradek_tls_certificate_expiry_timestamp_seconds{listener="SSL"}`)
	expect := func(line, want string) {
		t.Helper()
		line = strings.NewReplacer("OLD", old, "NEXT", next,
			"SECURE", b.awaitLog(t, `listens on SSL://(\S+)`)).Replace(line)
		if got := b.runLine(t, line); !strings.Contains(got, want) {
			t.Errorf("%s\ngot %s\nwant %s", line, got, want)
		}
	}
	const list, trusting = "odradek topics list", " -b SECURE --tls-ca OLD/ca.pem"
	const alice = trusting + " --tls-cert OLD/alice.pem"
	expect("odradek topics create orders"+alice, "orders")
	expect(`printf 'hello\n' | odradek produce orders`+alice, "")
	expect("odradek consume orders"+alice, "hello")
	expect(list+" -b SECURE", "requires TLS")
	expect(list+" --tls", "may not use TLS")
	expect(list+" -b SECURE --tls-ca NEXT/ca.pem", "unknown authority")
	expect(list+trusting, "certificate required")
	expect(list+trusting+" --tls-cert OLD/mallory.pem", "may have rejected the client certificate")
	b.awaitLog(t, `(matches "CN=mallory")`)

	const alter = "odradek configs alter broker 1 "
	expect(alter+"ssl.keystore.location=x", "only per-listener")
	expect(alter+"listener.name.ssl.ssl.keystore.location=OLD/gone", "no such file")
	expect(alter+"listener.name.ssl.ssl.keystore.location=OLD/alice.pem", "subject changes")
	expect(alter+"listener.name.ssl.ssl.truststore.location=NEXT/ca.pem", "broker")
	if t.Failed() {
		return
	}
	b.awaitLog(t, `INFO .*(certificates reloaded)`)
	abandoned := suite.Must(net.Dial("tcp", b.awaitLog(t, `listens on SSL://(\S+)`)))
	suite.Must(abandoned.Write([]byte{22, 3, 1, 0, 100, 1})) // the start of a ClientHello
	suite.NoError(t, abandoned.Close())
	b.awaitLog(t, `INFO .*(the client closed the connection)`)
	for _, restart := range []bool{true, false} {
		expect(list+alice, "unknown certificate authority")
		expect(list+trusting+" --tls-cert NEXT/alice.pem", "orders")
		if b.stop(t); restart {
			b = startTestBrokerAt(t, b.dir, b.address, settings...)
		}
	}
}

func TestSecurityTry(t *testing.T) {
	suite.LongOnly(t)
	dir := filepath.Join(t.TempDir(), "a b")
	expect := func(want string, args ...string) {
		t.Helper()
		got := showRun(runProgramAt("", false, "", append([]string{"odradek"}, args...)...))
		if !strings.Contains(got, want) {
			t.Errorf("%q\ngot %s\nwant %s", args, got, want)
		}
	}
	expect("odradek serve --config '", "security", "try", dir)
	expect("is not empty", "security", "try", dir)
	b := startTestBrokerAt(t, dir+"/data", "127.0.0.1:0,SASL_SSL://127.0.0.1:0,SSL://127.0.0.1:0",
		"--config", dir+"/server.properties", "--advertised.listeners", "")
	defer b.stop(t)
	login, mutual := b.awaitLog(t, `on SASL_SSL://(\S+)`), b.awaitLog(t, `on SSL://(\S+)`)
	expect("orders", "topics", "create", "orders", "-b", login, "--tls-ca", dir+"/ca.pem",
		"--user", "admin", "--password-file", dir+"/password", "--mechanism", "scram-sha-512")
	lists := func(want, address, file string, more ...string) {
		t.Helper()
		expect(want, append([]string{"topics", "list", "-b", address, "--command-config",
			filepath.Join(dir, file+".properties")}, more...)...)
	}
	lists("orders", login, "client")
	lists("orders", login, "librdkafka")
	lists("orders", mutual, "client-cert")
	lists("requires SASL authentication", login, "client-cert")
	lists("not a SASL listener", mutual, "client", "--tls-cert", dir+"/client.pem")
	lists("rejected the credentials", login, "client", "--password-file", dir+"/ca.pem")
	lists("one of SCRAM-SHA-256, SCRAM-SHA-512", login, "client", "--mechanism", "PLAIN")
	lists("requires a password", login, "client", "--user", "bob")
	expect("AUTHORIZATION_FAILED", "users", "list", "-b", mutual, "--tls-ca", dir+"/ca.pem",
		"--tls-cert", dir+"/server.pem")
}
