package servers

import (
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
)

func TestListenerForVisitors(t *testing.T) {
	protocols := map[string]config.Protocol{"tls": config.SSL, "mtls": config.SSL,
		"optional": config.SSL, "sasl": config.SASLPlaintext, "sasl+tls": config.SASLSSL,
		"sasl+mtls": config.SASLSSL}
	clientAuth := map[string]string{"mtls": "required", "sasl+mtls": "required",
		"optional": "requested"}
	tlsOf := func(name string) config.TLS { return config.TLS{ClientAuth: clientAuth[name]} }
	for _, c := range []struct {
		listeners, interBroker string
		acls                   bool
		want                   string
	}{
		{"external internal", "internal", false, "internal"},
		{"internal external", "internal", true, "external"},
		{"internal tls", "internal", false, "tls"},
		{"internal optional", "internal", true, "optional"},
		{"internal sasl", "internal", true, "sasl"},
		{"external sasl", "sasl", false, "sasl"},
		{"sasl+tls sasl", "sasl+tls", true, "sasl"},
		{"mtls sasl sasl+tls", "mtls", true, "sasl+tls"},
		{"internal mtls", "internal", true, ""},
		{"internal sasl+mtls", "internal", false, ""},
		{"", "", false, ""},
	} {
		node := &config.Node{Cluster: &config.Cluster{Brokers: c.interBroker}}
		if c.acls {
			node.Authorization = &config.Authorization{}
		}
		for name := range strings.FieldsSeq(c.listeners) {
			node.Listeners = append(node.Listeners, config.Listener{Name: name, Protocol: protocols[name]})
		}
		got := ""
		if l := listenerForVisitors(node, tlsOf); l != nil {
			got = node.Listeners[l.index].Name
		}
		if got != c.want {
			t.Errorf("%+v: selected %q", c, got)
		}
	}
}

func TestDialTrustsTheNodeWithoutUsingItsIdentity(t *testing.T) {
	served := filepath.Join(clitest.WriteCertificates(t), "node.pem")
	keystore := filepath.Join(clitest.WriteCertificates(t), "node.pem")
	pair, err := tls.LoadX509KeyPair(served, served)
	if err != nil {
		t.Fatal(err)
	}
	server, err := tls.Listen("tcp", "127.0.0.1:0",
		&tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequestClientCert})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	presented := make(chan int, 1)
	go func() {
		for conn, err := server.Accept(); err == nil; conn, err = server.Accept() {
			if encrypted := conn.(*tls.Conn); encrypted.Handshake() == nil {
				presented <- len(encrypted.ConnectionState().PeerCertificates)
			}
			conn.Close()
		}
	}()
	l := &nodeListener{tls: config.TLS{Keystore: keystore}, Listener: config.Listener{
		Host: "127.0.0.1", Port: uint16(server.Addr().(*net.TCPAddr).Port), Protocol: config.SSL}}
	seeds, dial := l.Connect([]string{"advertised.invalid:1"})
	if _, err := dial(t.Context(), "tcp", seeds[0]); err == nil {
		t.Fatal("an unrelated certificate was trusted")
	}
	if err := os.Rename(served, keystore); err != nil { // rotate the certificate
		t.Fatal(err)
	}
	conn, err := dial(t.Context(), "tcp", seeds[0])
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if <-presented != 0 {
		t.Error("the visitor presented the node's certificate")
	}
}
