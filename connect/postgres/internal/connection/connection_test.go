package connection

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

func TestEnvironmentHasNoEffect(t *testing.T) {
	home := t.TempDir()
	suite.NoError(t, os.WriteFile(filepath.Join(home, ".pgpass"), []byte("*:*:*:*:worker"), 0o600),
		os.WriteFile(filepath.Join(home, ".pg_service.conf"), []byte("[worker]\nrole=worker"), 0o600))
	t.Setenv("HOME", home)
	for name := range strings.FieldsSeq(`HOST PORT DATABASE USER PASSWORD SERVICE OPTIONS SSLMODE
		SSLKEY SSLCERT SSLROOTCERT SSLCERTMODE SSLNEGOTIATION TARGETSESSIONATTRS CONNECT_TIMEOUT TZ
		MINPROTOCOLVERSION MAXPROTOCOLVERSION CHANNELBINDING REQUIREAUTH APPNAME`) {
		t.Setenv("PG"+name, "worker")
	}
	o := Options{Host: "db.invalid", Port: 1, Database: "d", User: "u"}
	c, err := o.config(connect.Access{})
	suite.NoError(t, err)
	if c.Host != o.Host || c.User != "u" || c.Password != "" ||
		c.TLSConfig.GetClientCertificate != nil {
		t.Errorf("got %+v", c)
	}
	for name, value := range c.RuntimeParams {
		if value == "worker" {
			t.Errorf("inherited %s", name)
		}
	}
	for _, o.Host = range []string{"", home, `C:\socket`, "db.invalid," + home} {
		if o.Validate() == nil {
			t.Errorf("accepted the host %q", o.Host)
		}
	}
}

func TestTLS(t *testing.T) {
	server, dir := testserver.Postgres(t), t.TempDir()
	web := httptest.NewTLSServer(nil) // for its self-signed certificate, valid for 127.0.0.1
	web.Close()
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw})
	key, err := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	access, accessErr := connect.NewAccess([]string{dir}, nil)
	root := filepath.Join(dir, "root.pem")
	outside, writeErr := server.WriteFile("server.pem",
		append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), certificate...))
	suite.NoError(t, err, accessErr, writeErr, os.WriteFile(root, certificate, 0o600))
	expect := func(mode, root, want string) {
		t.Helper()
		conn, err := Open(t.Context(), Options{Host: "127.0.0.1", Port: server.Port, Database: "postgres",
			User: server.User, Password: server.Password, SSLMode: mode, SSLRootCert: root}, access)
		if err == nil {
			results, queryErr := conn.Exec(t.Context(),
				"SELECT 'ssl=' || ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()").ReadAll()
			suite.NoError(t, queryErr, Close(conn))
			err = errors.New(string(results[0].Rows[0][0]))
		}
		if !strings.Contains(err.Error(), want) {
			t.Errorf("sslmode %q: %v, want %s", mode, err, want)
		}
	}
	expect("", "", "ssl=false")
	expect("require", "", "server refused TLS")
	suite.NoError(t, server.Restart("ssl=on", "ssl_cert_file="+outside, "ssl_key_file="+outside))
	expect("", "", "ssl=true")
	expect("disable", "", "ssl=false")
	expect("verify-full", root, "ssl=true")
	expect("verify-full", "", "x509")
	expect("verify-full", "system", "x509")
	expect("require", "system", "requires sslmode verify-full")
	expect("verify-full", outside, "--allow-dir")
	expect("verify-ca", root, "ssl=true")
}

func TestHostNamesMatchAsInLibpq(t *testing.T) {
	for _, c := range []struct {
		host, common, dns, address string
		want                       bool
	}{
		{"db.test", "DB.test", "", "", true},
		{"db.test", "other.test", "", "", false},
		{"db.test", "*.test", "", "127.0.0.1", true},
		{"a.db.test", "*.test", "", "", false},
		{"db.test", "db.test", "other.test", "", false},
		{"127.0.0.1", "127.0.0.1", "db.test", "", true},
		{"127.0.0.1", "", "127.0.0.1", "", true},
		{"127.0.0.1", "127.0.0.1", "", "127.0.0.2", false},
	} {
		certificate := &x509.Certificate{Raw: []byte{0}, DNSNames: strings.Fields(c.dns),
			NotAfter: time.Now().AddDate(1, 0, 0)}
		if certificate.Subject.CommonName = c.common; c.address != "" {
			certificate.IPAddresses = []net.IP{net.ParseIP(c.address)}
		}
		roots, chain := x509.NewCertPool(), []*x509.Certificate{certificate}
		o := Options{Host: c.host, SSLMode: "verify-full"}
		if o.verify(chain, roots) == nil {
			t.Errorf("%+v: accepted an untrusted certificate", c)
		}
		roots.AddCert(certificate)
		if err := o.verify(chain, roots); (err == nil) != c.want {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
