package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/netio/certs"
)

// writeCertificates makes an authority with ca.pem, node.pem, alice.pem and mallory.pem in a new
// directory.
func writeCertificates(t *testing.T) string {
	dir := t.TempDir()
	authority, err := certs.NewAuthority("ca", time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"ca": authority.Certificate}
	for _, name := range []string{"node", "alice", "mallory"} {
		one, err := authority.Issue(name, "127.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		files[name] = one.Key + one.Certificate
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name+".pem"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestCommandsWithTLS(t *testing.T) {
	old, next := writeCertificates(t), writeCertificates(t)
	settings := []string{"--listeners", "PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
		"--ssl.keystore.location", old + "/node.pem", "--ssl.truststore.location", old + "/ca.pem",
		"--listener.name.ssl.ssl.client.auth", "required",
		"--ssl.principal.mapping.rules", "RULE:CN=(alice)/$1/", "--metrics.listener", "127.0.0.1:0"}
	b := startTestBroker(t, settings...)
	expectText(t, httpStatusAndBody(t, b.awaitSaying(t, `metrics at (\S+)`)),
		`odradek_tls_certificate_expiry_timestamp_seconds{listener="SSL"}`)
	says := func(line, want string) {
		t.Helper()
		line = strings.NewReplacer("OLD", old, "NEXT", next,
			"SECURE", b.awaitSaying(t, `listens on SSL://(\S+)`)).Replace(line)
		if got := b.runLine(t, line); !strings.Contains(got, want) {
			t.Errorf("%s\nsaid %s\nwant %s", line, got, want)
		}
	}
	const list, trusting = "odradek topics list", " -b SECURE --tls-ca OLD/ca.pem"
	const alice = trusting + " --tls-cert OLD/alice.pem"
	says("odradek topics create orders"+alice, "orders")
	says(`printf 'hello\n' | odradek produce orders`+alice, "")
	says("odradek consume orders"+alice, "hello")
	says(list+" -b SECURE", "requires TLS")
	says(list+" --tls", "may have no TLS")
	says(list+" -b SECURE --tls-ca NEXT/ca.pem", "unknown authority")
	says(list+trusting, "certificate required")
	says(list+trusting+" --tls-cert OLD/mallory.pem", "may not accept this client's certificate")
	b.awaitSaying(t, `(matches "CN=mallory")`)

	const alter = "odradek configs alter broker 1 "
	says(alter+"ssl.keystore.location=x", "only per-listener")
	says(alter+"listener.name.ssl.ssl.keystore.location=OLD/gone", "no such file")
	says(alter+"listener.name.ssl.ssl.keystore.location=OLD/alice.pem", "subject changes")
	says(alter+"listener.name.ssl.ssl.truststore.location=NEXT/ca.pem", "broker")
	if t.Failed() {
		return
	}
	b.awaitSaying(t, `(certificates reloaded)`)
	for _, restart := range []bool{true, false} {
		says(list+alice, "unknown certificate authority")
		says(list+trusting+" --tls-cert NEXT/alice.pem", "orders")
		if b.stop(t); restart {
			b = startTestBrokerAt(t, b.dir, b.address, settings...)
		}
	}
}

func TestSecurityTry(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a b")
	says := func(want string, args ...string) {
		t.Helper()
		got := showRun(runProgramAt("", false, "", append([]string{"odradek"}, args...)...))
		if !strings.Contains(got, want) {
			t.Errorf("%q\nsaid %s\nwant %s", args, got, want)
		}
	}
	says("odradek serve --config '", "security", "try", dir)
	says("is not empty", "security", "try", dir)
	b := startTestBrokerAt(t, dir+"/data", "127.0.0.1:0,SASL_SSL://127.0.0.1:0,SSL://127.0.0.1:0",
		"--config", dir+"/server.properties", "--advertised.listeners", "")
	defer b.stop(t)
	login, mutual := b.awaitSaying(t, `on SASL_SSL://(\S+)`), b.awaitSaying(t, `on SSL://(\S+)`)
	says("orders", "topics", "create", "orders", "-b", login, "--tls-ca", dir+"/ca.pem",
		"--user", "admin", "--password-file", dir+"/password", "--mechanism", "scram-sha-512")
	lists := func(want, address, file string, more ...string) {
		t.Helper()
		says(want, append([]string{"topics", "list", "-b", address, "--command-config",
			filepath.Join(dir, file+".properties")}, more...)...)
	}
	lists("orders", login, "client")
	lists("orders", login, "librdkafka")
	lists("orders", mutual, "client-cert")
	lists("requires a login", login, "client-cert")
	lists("takes no login", mutual, "client", "--tls-cert", dir+"/client.pem")
	lists("refused the login", login, "client", "--password-file", dir+"/ca.pem")
	lists("among SCRAM-SHA-256, SCRAM-SHA-512", login, "client", "--mechanism", "PLAIN")
	lists("needs a password", login, "client", "--user", "bob")
	says("AUTHORIZATION_FAILED", "users", "list", "-b", mutual, "--tls-ca", dir+"/ca.pem",
		"--tls-cert", dir+"/server.pem")
}

func TestTheImagesSecretVariables(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/creds", []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := resolveSecrets([]string{"KAFKA_SSL_KEYSTORE_FILENAME=a.jks", "KAFKA_NODE_ID=1",
		"KAFKA_SSL_KEY_CREDENTIALS=creds", "KAFKA_SSL_KEY_PASSWORD=other"}, dir)
	want := []string{"KAFKA_SSL_KEYSTORE_LOCATION=" + dir + "/a.jks", "KAFKA_SSL_KEY_PASSWORD=secret",
		"KAFKA_NODE_ID=1"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := resolveSecrets([]string{"KAFKA_SSL_KEY_CREDENTIALS=gone"}, dir); err == nil {
		t.Error("a missing file was taken")
	}
}
