package webconsole

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/metadata/config"
)

func TestSelectListener(t *testing.T) {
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
		if l, err := selectListener(node, tlsOf); err == nil {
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
	cluster := l.cluster([]string{"advertised.invalid:1"})
	if _, err := cluster.Dial(t.Context(), "tcp", cluster.Seeds[0]); err == nil {
		t.Fatal("an unrelated certificate was trusted")
	}
	if err := os.Rename(served, keystore); err != nil { // rotate the certificate
		t.Fatal(err)
	}
	conn, err := cluster.Dial(t.Context(), "tcp", cluster.Seeds[0])
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if <-presented != 0 {
		t.Error("the console presented the node's certificate")
	}
}

func TestInvalidFlags(t *testing.T) {
	const listen = "--console 127.0.0.1:0 --console-"
	taken := clitest.SilentListener(t).Addr().String()
	for args, want := range map[string]string{
		"--console localhost":             "expected HOST:PORT",
		"--console " + taken:              "address already in use",
		"--console-read-only":             "requires --console HOST:PORT",
		listen + "https-key k.pem":        "requires --console-https-cert",
		listen + "https-cert none.pem":    "no such file",
		listen + "allow-host https://a":   "invalid name",
		listen + "connect-user alice":     "require --console-connect-url",
		listen + "connect-url a:b@c.test": "with --console-connect-user",
	} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		e := Embed(&console.Console{}, flags)
		if err := flags.Parse(strings.Fields(args)); err != nil {
			t.Fatal(err)
		}
		clitest.ExpectText(t, fmt.Sprint(e.Listen(t.Context())), want)
		e.Close()
	}
}

func TestBarePortAndWindowsPEM(t *testing.T) {
	path := filepath.Join(clitest.WriteCertificates(t), "node.pem")
	pem, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	pem = []byte("\ufeff" + strings.ReplaceAll(string(pem), "\n", "\r\n"))
	if err := os.WriteFile(path, pem, 0o600); err != nil {
		t.Fatal(err)
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	e := Embed(&console.Console{}, flags)
	if err := flags.Parse([]string{"--console", "0", "--console-https-cert", path}); err != nil {
		t.Fatal(err)
	}
	if err := e.Listen(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	clitest.ExpectText(t, e.URL(), "https://127.0.0.1:")
}

func TestInvalidProxyFlagsAreNamed(t *testing.T) {
	for flag, o := range map[string]*options{
		"--console-public-url":    {publicURL: "ops.example/kafka"},
		"--console-trusted-proxy": {trustedProxies: []string{"10.0.0.0/8", "nginx"}},
	} {
		o.prefix = "console-"
		if err := o.parseProxy(&o.config); err == nil || !strings.Contains(err.Error(), flag) {
			t.Errorf("%s: got %v", flag, err)
		}
	}
}
