package main

import (
	"net"
	"path/filepath"
	"strings"
	"testing"
)

// Readiness is reported with Kafka's log lines and to systemd, and --cluster-id takes effect.
func TestReadiness(t *testing.T) {
	name := filepath.Join(t.TempDir(), "notify")
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: name, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	t.Setenv("NOTIFY_SOCKET", name)
	id := "MkU3OEVBNTcwNTJENDM2Qg"
	b := startTestBroker(t, "--container", "--cluster-id", id)
	b.awaitLog(t, `(Transitioning from RECOVERY to RUNNING)`)
	message := make([]byte, 100)
	n, err := socket.Read(message)
	if err != nil || string(message[:n]) != "READY=1" {
		t.Errorf("%q %v", message[:n], err)
	}
	out, _, _ := runCommandAt(b.address, true, "", "cluster", "describe")
	if !strings.Contains(out, id) {
		t.Errorf("wrong cluster ID: %s", out)
	}
	b.stop(t)
	if n, err = socket.Read(message); err != nil || string(message[:n]) != "STOPPING=1" {
		t.Errorf("%q %v", message[:n], err)
	}
}
