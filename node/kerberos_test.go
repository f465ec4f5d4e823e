package node

import (
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/netio/kerberos"
)

func TestKerberosClients(t *testing.T) {
	const service = "kafka/127.0.0.1"
	kdc, log := testserver.KDC(t), &suite.Log{}
	t.Setenv("KRB5_CONFIG", kdc.Config)
	keytab, alice := suite.Must(kdc.NewKeytab(service)), suite.Must(kdc.NewKeytab("alice/admin"))
	login := func() sasl.Mechanism {
		return suite.Must(kerberos.NewClient(config.KerberosLogin{Principal: "alice/admin", Keytab: alice,
			ServiceName: "kafka"})).Mechanism()
	}
	c := testConfig(t, "listeners=A://127.0.0.1:0,B://127.0.0.1:0", "delegation.token.secret.key=s",
		"listener.security.protocol.map=A:SASL_PLAINTEXT,B:SASL_PLAINTEXT",
		`sasl.jaas.config=Krb5LoginModule required useKeyTab=true keyTab="`+keytab+`" principal="`+
			service+`";`)
	c.Logger = slog.New(slog.NewTextHandler(log, nil))
	n, early := start(t, c), login()

	// After a version 0 handshake, the last message has no response.
	conn := dialGSSAPI(t, n.Addrs()[0])
	session, first, err := early.Authenticate(t.Context(), n.Addrs()[0])
	message := first
	for done := false; !done && err == nil; {
		done, message, err = session.Challenge(suite.Must(exchangeFrames(conn, message)))
	}
	suite.MustSucceed(err)
	suite.Must(conn.Write(withLength(message)))
	request := new(kmsg.RequestFormatter).AppendRequest(nil, &kmsg.MetadataRequest{}, 7)
	response := suite.Must(exchangeFrames(conn, request[4:]))
	if len(response) < 4 || response[3] != 7 {
		t.Errorf("the response to Metadata is %x", response)
	}

	_, err = exchangeFrames(dialGSSAPI(t, n.Addrs()[1]), first)
	if !errors.Is(err, io.EOF) {
		t.Errorf("a replay at another listener: %v", err)
	}

	suite.MustSucceed(kdc.RotateKeytab(keytab, service))
	for _, mechanism := range []sasl.Mechanism{login(), early} {
		client := suite.Must(kgo.NewClient(kgo.SeedBrokers(n.Addrs()[0]), kgo.SASL(mechanism)))
		token, err := kadm.NewClient(client).CreateDelegationToken(t.Context(),
			kadm.CreateDelegationToken{})
		if client.Close(); err != nil || token.Owner.Name != "alice" {
			t.Errorf("after a key rotation: the token's owner is %v: %v", token.Owner, err)
		}
	}
	closeNode(t, n)
	if !strings.Contains(log.String(), "the authenticator is a replay") {
		t.Errorf("the log does not name the cause:\n%s", log)
	}
}

// dialGSSAPI returns a connection after a SaslHandshake of version 0.
func dialGSSAPI(t *testing.T, address string) net.Conn {
	conn := suite.Must(net.Dial("tcp", address))
	t.Cleanup(func() { conn.Close() })
	suite.MustSucceed(conn.SetDeadline(time.Now().Add(time.Minute)))
	handshake := &kmsg.SASLHandshakeRequest{Mechanism: config.MechanismGSSAPI}
	suite.Must(exchangeFrames(conn, new(kmsg.RequestFormatter).AppendRequest(nil, handshake, 1)[4:]))
	return conn
}

func withLength(payload []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(payload))), payload...)
}

func exchangeFrames(conn net.Conn, payload []byte) ([]byte, error) {
	suite.Must(conn.Write(withLength(payload)))
	var size uint32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	response := make([]byte, size)
	_, err := io.ReadFull(conn, response)
	return response, err
}
