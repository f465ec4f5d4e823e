package clitest

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/netio/certs"
)

// WriteCertificates returns a temporary directory with a new CA certificate, ca.pem, and three
// certificates with keys that it issued: node.pem, alice.pem and mallory.pem.
func WriteCertificates(t *testing.T) string {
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

// ExpectText fails the test unless got contains all parts.
func ExpectText(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("no %q in:\n%s", part, got)
		}
	}
}

// SilentListener accepts connections and never responds.
func SilentListener(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}
