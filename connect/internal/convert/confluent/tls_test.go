package confluent

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/internal/convert"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/netio/certs"
	"odradek/schema/registry/registrytest"
)

// stores has files from keytool and OpenSSL. Their certificate is not valid for 127.0.0.1.
const stores = "../../../../netio/certs/testdata"

// serveTLS starts a registry that requires TLS 1.3 and a client certificate from one of the CAs.
func (f *fixture) serveTLS(identity config.TLS, authorities string) string {
	profile, err := certs.Load(identity)
	suite.NoError(f, err)
	server := httptest.NewUnstartedServer(registrytest.Handler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{Certificates: profile.Client("").Certificates,
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAndVerifyClientCert,
		ClientCAs: x509.NewCertPool()}
	server.TLS.ClientCAs.AppendCertsFromPEM([]byte(authorities))
	server.StartTLS()
	f.Cleanup(server.Close)
	return server.URL
}

// writeTLS writes a record with ssl.* settings, and returns the class and the text of the error.
func (f *fixture) writeTLS(access connect.Access, url string, settings []string) string {
	values := map[string]string{urlSetting: url}
	for _, pair := range settings {
		name, value, _ := strings.Cut(pair, "=")
		values[clientPrefix+"ssl."+name] = value
	}
	config, err := connect.NewConfig(Classes[0].Settings, values)
	suite.NoError(f, err)
	c, err := Classes[0].NewRemote(config, convert.Role{})
	suite.NoError(f, err)
	defer c.Close()
	if err := c.Open(access); err != nil {
		return "error: open: " + err.Error()
	} else if _, err = c.Append(f.Context(), nil, "t", text); err != nil {
		return fmt.Sprintf("error: %v (%s)", err, classOf(err))
	}
	return "written"
}

func TestTLS(t *testing.T) {
	f, dir, outside := &fixture{TB: t}, t.TempDir(), t.TempDir()
	ca, err := certs.NewAuthority("ca", time.Now().Add(time.Hour))
	suite.NoError(f, err)
	node, err := ca.Issue("node", "127.0.0.1")
	suite.NoError(f, err)
	root, err := os.ReadFile(stores + "/root.pem")
	suite.NoError(f, err)
	suite.NoError(f, os.CopyFS(dir, os.DirFS(stores)))
	suite.NoError(f, os.WriteFile(dir+"/ca.pem", []byte(ca.Certificate), 0o600))
	suite.NoError(f, os.WriteFile(outside+"/ca.pem", []byte(ca.Certificate), 0o600))
	suite.NoError(f, os.Symlink(outside+"/ca.pem", dir+"/link.pem"))
	suite.NoError(f, os.WriteFile(dir+"/node.pem", []byte(node.Key+node.Certificate), 0o600))
	access, err := connect.NewAccess([]string{dir}, []string{"127.0.0.1"})
	suite.NoError(f, err)
	both := ca.Certificate + string(root)
	named := f.serveTLS(config.TLS{Keystore: dir + "/node.pem"}, both)
	misnamed := f.serveTLS(config.TLS{Keystore: dir + "/keys.p12", KeystorePassword: "secret"}, both)
	const (
		trust, key = "truststore.location=@ca.pem ", "keystore.location=@node.pem "
		anyHost    = "endpoint.identification.algorithm= "
		jks        = "truststore.type=JKS truststore.location=@trust.jks truststore.password=secret "
	)
	for _, c := range []struct{ url, settings, want string }{
		{named, trust + key + "truststore.type=PEM keystore.type=pem protocol=TLSv1.3", "written"},
		{named, "truststore.certificates=$CA keystore.certificate.chain=$CERT keystore.key=$KEY",
			"written"},
		{named, trust + "keystore.type=PKCS12 keystore.location=@keys.p12 keystore.password=secret",
			"written"},
		{named, trust + "keystore.location=@keys.jks keystore.password=secret key.password=key-secret",
			"written"},
		{strings.TrimPrefix(named, "https://"), trust + key, "written"},
		{misnamed, key + anyHost + jks, "written"},
		{misnamed, key + anyHost + "truststore.location=@trust.p12 truststore.password=secret",
			"written"},
		{misnamed, key + jks, "error: IP SANs (outage)"},
		{misnamed, key + jks + "endpoint.identification.algorithm=HTTPS", "error: IP SANs (outage)"},
		{named, key + jks, "error: unknown authority (outage)"},
		{named, key + jks + anyHost, "error: unknown authority (outage)"},
		{named, key, "error: unknown authority (outage)"},
		{named, trust, "error: (outage)"}, // the server's alert can be lost in a reset
		{named, trust + key + "enabled.protocols=TLSv1.2", "error: protocol version not supported"},
		{named, trust + "keystore.location=@keys.p12 keystore.password=other",
			"error: ssl.keystore.password is missing or wrong"},
		{named, key + "truststore.location=@missing.pem", "error: no such file"},
		{named, key + "truststore.location=@link.pem", "error: --allow-dir"},
		{named, trust + "keystore.location=" + stores + "/keys.p12", "error: --allow-dir"},
	} {
		settings := strings.Fields(c.settings)
		for i := range settings {
			settings[i] = strings.NewReplacer("@", dir+"/",
				"$CA", ca.Certificate, "$CERT", node.Certificate, "$KEY", node.Key).Replace(settings[i])
		}
		if got := f.writeTLS(access, c.url, settings); !matches(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.settings, got, c.want)
		}
	}
}
