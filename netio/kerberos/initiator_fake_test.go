package kerberos

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Fatalf("got %v, want %s", err, want)
	}
}

// fakeKDC serves all realms over TCP. Its tickets last an hour on a clock that the client shares.
type fakeKDC struct {
	dir, address string
	ahead        atomic.Int64 // of the real clock
	down         atomic.Bool

	mu       sync.Mutex
	keys     *keytab.Keytab
	requests []string // the servers requested
}

func startFakeKDC(t *testing.T, principals ...string) *fakeKDC {
	listener := suite.Must(net.Listen("tcp", "127.0.0.1:0"))
	k := &fakeKDC{dir: t.TempDir(), address: listener.Addr().String(), keys: keytab.New()}
	for _, name := range append(principals, "alice@A", "krbtgt/A@A", "kafka/broker@A") {
		k.setKey(name, 1)
	}
	k.exportKeys()
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			k.serve(conn)
		}
	})
	t.Cleanup(func() {
		listener.Close()
		serving.Wait()
	})
	return k
}

func (k *fakeKDC) now() time.Time { return time.Now().Add(time.Duration(k.ahead.Load())).UTC() }

func (k *fakeKDC) advance(d time.Duration) { k.ahead.Add(int64(d)) }

// setKey replaces the key of a principal.
func (k *fakeKDC) setKey(principal string, version uint8) {
	k.mu.Lock()
	defer k.mu.Unlock()
	name, realm, _ := strings.Cut(principal, "@")
	for i, entry := range slices.Backward(k.keys.Entries) {
		if entry.Principal.String() == principal {
			k.keys.Entries = slices.Delete(k.keys.Entries, i, i+1)
		}
	}
	suite.MustSucceed(k.keys.AddEntry(name, realm, "", time.Now(), version, etypeID.RC4_HMAC))
	secret := sha256.Sum256(fmt.Append(nil, principal, version))
	k.keys.Entries[len(k.keys.Entries)-1].Key = types.EncryptionKey{
		KeyType: etypeID.AES256_CTS_HMAC_SHA1_96, KeyValue: secret[:]}
}

func (k *fakeKDC) keytab() string { return filepath.Join(k.dir, "keytab") }

// exportKeys writes the keytab of the client and of the brokers.
func (k *fakeKDC) exportKeys() {
	k.mu.Lock()
	defer k.mu.Unlock()
	suite.MustSucceed(os.WriteFile(k.keytab(), suite.Must(k.keys.Marshal()), 0o600))
}

// takeRequests returns the servers requested since the last call.
func (k *fakeKDC) takeRequests() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	defer func() { k.requests = nil }()
	return strings.Join(k.requests, " ")
}

// client returns a client for alice@A. The settings precede the default krb5.conf.
func (k *fakeKDC) client(settings string) *Client {
	text := settings + "\n[libdefaults]\ndefault_realm=A\nudp_preference_limit=1\n[realms]\n"
	for _, realm := range []string{"A", "B", "C"} {
		text += realm + "={\nkdc=" + k.address + "\n}\n"
	}
	path := filepath.Join(k.dir, "krb5.conf")
	suite.MustSucceed(os.WriteFile(path, []byte(text), 0o600))
	c := suite.Must(NewClient(config.KerberosLogin{Principal: "alice", Keytab: k.keytab(),
		ServiceName: "kafka", ConfigFile: path}))
	c.now, c.resolver = k.now, fakeDNS{}
	return c
}

func (k *fakeKDC) serve(conn net.Conn) {
	defer conn.Close()
	var size uint32
	if binary.Read(conn, binary.BigEndian, &size) != nil {
		return
	}
	request := make([]byte, size)
	if _, err := io.ReadFull(conn, request); err != nil || k.down.Load() {
		return
	}
	reply := k.reply(request)
	_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(reply))), reply...))
}

func (k *fakeKDC) reply(request []byte) []byte {
	k.mu.Lock()
	defer k.mu.Unlock()
	var login messages.ASReq
	var further messages.TGSReq
	isLogin := login.Unmarshal(request) == nil
	body := login.ReqBody
	if !isLogin {
		suite.MustSucceed(further.Unmarshal(request))
		body = further.ReqBody
	}
	k.requests = append(k.requests, principal{body.SName, body.Realm}.String())
	reject := func(code int32) []byte {
		message := messages.NewKRBError(body.SName, body.Realm, code, "")
		return suite.Must(message.Marshal())
	}
	const aes = etypeID.AES256_CTS_HMAC_SHA1_96
	client, usage := principal{body.CName, body.Realm}, uint32(keyusage.AS_REP_ENCPART)
	key, _, _ := k.keys.GetEncryptionKey(body.CName, body.Realm, 0, aes)
	now := k.now()
	end := now.Add(time.Hour)
	if !isLogin {
		proof, err := openAPReq(further.PAData[0].PADataValue, k.keys)
		if err != nil {
			return reject(errorcode.KRB_AP_ERR_BAD_INTEGRITY)
		}
		tgt := proof.Ticket.DecryptedEncPart
		client, usage = principal{tgt.CName, tgt.CRealm}, keyusage.TGS_REP_ENCPART_SESSION_KEY
		key, end = tgt.Key, tgt.EndTime
	}
	sealed, session, err := messages.NewTicket(client.PrincipalName, client.realm, body.SName,
		body.Realm, types.NewKrbFlags(), k.keys, aes, 0, now, now, end, end)
	if err != nil {
		return reject(errorcode.KDC_ERR_S_PRINCIPAL_UNKNOWN)
	}
	secret := messages.EncKDCRepPart{Key: session, Nonce: body.Nonce, Flags: types.NewKrbFlags(),
		AuthTime: now, EndTime: end, SRealm: body.Realm, SName: body.SName}
	reply := messages.KDCRepFields{PVNO: 5, MsgType: msgtype.KRB_AS_REP, CRealm: client.realm,
		CName: client.PrincipalName, Ticket: sealed,
		EncPart: suite.Must(crypto.GetEncryptedData(suite.Must(secret.Marshal()), key, usage, 0))}
	if isLogin {
		return suite.Must((&messages.ASRep{KDCRepFields: reply}).Marshal())
	}
	reply.MsgType = msgtype.KRB_TGS_REP
	return suite.Must((&messages.TGSRep{KDCRepFields: reply}).Marshal())
}

func openAPReq(message []byte, keys *keytab.Keytab) (r messages.APReq, err error) {
	suite.MustSucceed(r.Unmarshal(message))
	if err := r.Ticket.DecryptEncPart(keys, nil); err != nil {
		return r, errors.New("the ticket is for another key")
	}
	suite.MustSucceed(r.DecryptAuthenticator(r.Ticket.DecryptedEncPart.Key))
	if r.Authenticator.CRealm != r.Ticket.DecryptedEncPart.CRealm {
		return r, errors.New("the authenticator names another realm")
	}
	return r, nil
}

// brokerReply returns a broker's AP-REP for a token, and its security context.
func brokerReply(token []byte, keytabPath string) ([]byte, securityContext, error) {
	_, message, err := unframeToken(token)
	suite.MustSucceed(err)
	r, err := openAPReq(message, suite.Must(readKeytab(keytabPath)))
	if err != nil {
		return nil, securityContext{}, err
	}
	proof := suite.Must(asn1.Marshal(
		messages.EncAPRepPart{CTime: r.Authenticator.CTime, Cusec: r.Authenticator.Cusec}))
	sealed := suite.Must(crypto.GetEncryptedData(asn1tools.AddASNAppTag(proof, asnAppTag.EncAPRepPart),
		r.Ticket.DecryptedEncPart.Key, keyusage.AP_REP_ENCPART, 0))
	apRep := messages.APRep{PVNO: 5, MsgType: msgtype.KRB_AP_REP, EncPart: sealed}
	reply := suite.Must(asn1.Marshal(apRep))
	return frameToken(tokenAPRep, asn1tools.AddASNAppTag(reply, asnAppTag.APREP)),
		securityContext{Key: r.Authenticator.SubKey, Acceptor: true}, nil
}

// authenticate runs a whole SASL exchange with a broker that has the keytab.
func authenticate(ctx context.Context, m sasl.Mechanism, host, keytabPath string) error {
	session, token, err := m.Authenticate(ctx, host+":9092")
	if err != nil {
		return err
	}
	reply, broker, err := brokerReply(token, keytabPath)
	if err != nil {
		return err
	}
	if done, token, err := session.Challenge(reply); err != nil || done || len(token) > 0 {
		return fmt.Errorf("after the AP-REP: %t, %x, %w", done, token, err)
	}
	done, token, err := session.Challenge(suite.Must(broker.Wrap([]byte{7, 1, 0, 0})))
	if err != nil || !done || string(suite.Must(broker.Unwrap(token))) != "\x01\x00\x00\x00" {
		return fmt.Errorf("after the offer: %t, %x, %w", done, token, err)
	}
	return nil
}

// fakeDNS maps names to addresses, addresses to names, and SRV names to HOST:PORT.
type fakeDNS map[string]string

func (d fakeDNS) LookupHost(_ context.Context, host string) ([]string, error) {
	return strings.Fields(d[host]), nil
}

func (d fakeDNS) LookupAddr(ctx context.Context, address string) ([]string, error) {
	return d.LookupHost(ctx, address)
}

func (d fakeDNS) LookupSRV(_ context.Context, service, proto, name string) (
	_ string, records []*net.SRV, _ error,
) {
	for address := range strings.FieldsSeq(d["_"+service+"._"+proto+"."+name]) {
		at := suite.Must(net.ResolveTCPAddr("tcp", address))
		records = append(records, &net.SRV{Target: at.IP.String(), Port: uint16(at.Port)})
	}
	return "", records, nil
}
