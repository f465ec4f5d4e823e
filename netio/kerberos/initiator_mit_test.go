package kerberos

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

func clientOf(kdc *testserver.KDCServer, login config.KerberosLogin) *Client {
	login.ServiceName, login.ConfigFile = "kafka", kdc.Config
	c := suite.Must(NewClient(login))
	c.resolver = fakeDNS{}
	return c
}

func TestKeytabsWithMITKDC(t *testing.T) {
	t.Parallel()
	kdc := testserver.KDC(t)
	broker := suite.Must(kdc.NewKeytab("kafka/broker"))
	try := func(name, keytab, host, brokerKeytab string) error {
		c := clientOf(kdc, config.KerberosLogin{Principal: name, Keytab: keytab})
		return authenticate(t.Context(), c.Mechanism(), host, brokerKeytab)
	}
	for _, enctype := range []string{"aes128-sha1", "aes256-sha1", "aes128-sha2", "aes256-sha2"} {
		service := suite.Must(kdc.NewKeytab("kafka/"+enctype, "-e", enctype+":normal"))
		suite.Must(kdc.Admin("setstr", "kafka/"+enctype, "session_enctypes", enctype))
		keytab := suite.Must(kdc.NewKeytab(enctype, "-e", enctype+":special")) // a random salt
		expectError(t, try(enctype, keytab, enctype, service), "<nil>")
	}
	weak := suite.Must(kdc.NewKeytab("weak", "-e", "rc4-hmac:normal"))
	_, err := NewClient(config.KerberosLogin{Principal: "weak", Keytab: weak, ServiceName: "kafka",
		ConfigFile: kdc.Config})
	expectError(t, err, "export AES keys")

	keytab := suite.Must(kdc.NewKeytab("alice"))
	expectError(t, try("alice", keytab, "other", ""), "kafka/other@"+kdc.Realm)
	suite.Must(kdc.Admin("modprinc", "-kvno", "255", "alice"))
	suite.Must(kdc.Admin("cpw", "-randkey", "alice"))
	c := clientOf(kdc, config.KerberosLogin{Principal: "alice", Keytab: keytab})
	_, err = c.logIn(t.Context())
	expectError(t, err, "export the keytab again")
	kdc.Kill() // The same keys are not sent again.
	_, err = c.logIn(t.Context())
	expectError(t, err, "export the keytab again")
	suite.MustSucceed(kdc.Restart())
	suite.MustSucceed(kdc.RotateKeytab(keytab, "alice"))
	suite.Must(c.logIn(t.Context()))
	suite.Must(kdc.Admin("modprinc", "-requires_preauth", "alice"))
	suite.Must(kdc.Admin("modprinc", "-requires_preauth", "kafka/broker"))
	expectError(t, try("alice", keytab, "broker", broker), "<nil>")
	suite.Must(kdc.Admin("modprinc", "-allow_tix", "alice"))
	expectError(t, try("alice", keytab, "broker", broker), "is locked")
	suite.Must(kdc.Admin("delprinc", "-force", "alice"))
	expectError(t, try("alice", keytab, "broker", broker), "does not know the principal")
}

func TestTicketCachesWithMITKDC(t *testing.T) {
	t.Parallel()
	kdc := testserver.KDC(t, "udp_preference_limit = 1")
	broker, dir := suite.Must(kdc.NewKeytab("kafka/broker")), t.TempDir()
	for _, name := range []string{"alice", "bob"} {
		suite.MustSucceed(kdc.Kinit(filepath.Join(dir, "tkt"+name), suite.Must(kdc.NewKeytab(name)), name,
			"-l", "1h", "-r", "1d"))
	}
	suite.MustSucceed(os.WriteFile(filepath.Join(dir, "primary"), []byte("tktbob\n"), 0o600))
	for _, test := range []struct{ cache, principal, want string }{
		{dir + "/tktalice", "", "alice"},
		{"DIR::" + dir + "/tktalice", "", "alice"},
		{"DIR:" + dir, "", "bob"},
		{"DIR:" + dir, "alice", "alice"},
	} {
		c := clientOf(kdc, config.KerberosLogin{UseTicketCache: true, TicketCache: test.cache,
			Principal: test.principal})
		expectError(t, authenticate(t.Context(), c.Mechanism(), "broker", broker), "<nil>")
		if c.Principal() != test.want+"@"+kdc.Realm {
			t.Errorf("%v: got %s", test, c.Principal())
		}
		first := c.tgt
		c.now = func() time.Time { return time.Now().Add(40 * time.Minute) }
		expectError(t, c.refreshTGT(t.Context()), "<nil>")
		if c.tgt == first || !c.tgt.renewTill.Equal(first.renewTill) {
			t.Errorf("%v: the TGT was not renewed", test)
		}
		suite.Must(c.fetch(t.Context(), "broker"))
	}
}
