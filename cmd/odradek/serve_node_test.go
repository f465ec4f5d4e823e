package main

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"odradek/cmd/internal/cli"
)

// If a partition directory has no partition.metadata, the broker does not serve its records, and
// warns about the directory at startup.
func TestServeNamesStrayDirectories(t *testing.T) {
	dir := t.TempDir()
	stray := filepath.Join(dir, "orders-0")
	if err := os.Mkdir(stray, 0o700); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(stray, "00000000000000000000.log")
	if err := os.WriteFile(name, []byte("records"), 0o600); err != nil {
		t.Fatal(err)
	}
	b := startTestBrokerAt(t, dir, "127.0.0.1:0")
	if got := b.awaitLog(t, `directory (\S+) is ignored`); got != "orders-0" {
		t.Errorf("the warning names %s", got)
	}
	b.stop(t)
}

func TestDynamicSettingsSurviveARestart(t *testing.T) {
	b := startTestBroker(t)
	if _, output, status := runCommandAt(b.address, false, "", "configs", "alter", "broker", "1",
		"max.connections=1"); status != cli.ExitOK {
		t.Fatal(output)
	}
	b.stop(t)
	b = restartTestBroker(t, b)
	defer b.stop(t)
	var last net.Conn
	for range 2 {
		conn, err := net.Dial("tcp", b.address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		last = conn
	}
	if n, err := last.Read(make([]byte, 1)); n > 0 || err == nil {
		t.Errorf("a second connection was accepted")
	}
}
