package kerberos

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/dev/testkit/suite"
)

const aes128, aes256, aes128sha2, aes256sha2, des3, rc4 = 17, 18, 19, 20, 16, 23

// newKey derives a key from a text.
func newKey(enctype int32, text string) types.EncryptionKey {
	sum := sha256.Sum256([]byte(text))
	sizes := map[int32]int{aes128: 16, aes256: 32, aes128sha2: 16, aes256sha2: 32, des3: 24, rc4: 16}
	return types.EncryptionKey{KeyType: enctype, KeyValue: sum[:sizes[enctype]]}
}

// serviceKey returns the key of a principal in the realm R.
func serviceKey(name string, version uint32, enctype int32) key {
	return key{name, "R", version, newKey(enctype, fmt.Sprint(name, version))}
}

// fixture is a listener with its files.
type fixture struct {
	*acceptorService
	replays *replayCache
}

func newFixture(t testing.TB, principal, libdefaults string, keys ...key) *fixture {
	dir := t.TempDir()
	f := &fixture{newAcceptorService(&config.Kerberos{Listener: "L", Principal: principal,
		ServiceName: "kafka", Keytab: filepath.Join(dir, "keytab"),
		ConfigFile: filepath.Join(dir, "krb5.conf")}), newReplayCache(replaysMax)}
	f.replays.started = time.Now().Add(-time.Hour)
	write(f.settings.ConfigFile, []byte("[libdefaults]\n"+libdefaults))
	write(f.settings.Keytab, encodeKeytab(keys...))
	return f
}

func (f *fixture) send(token []byte) (*sasl.Ticket, error) {
	return f.accept(token, time.Now(), f.replays)
}

func write(path string, data []byte) { suite.MustSucceed(os.WriteFile(path, data, 0o600)) }

func encodeKeytab(keys ...key) []byte {
	counted := func(to []byte, text string) []byte {
		return append(binary.BigEndian.AppendUint16(to, uint16(len(text))), text...)
	}
	file := []byte{5, 2}
	for _, k := range keys {
		components := strings.Split(k.name, "/")
		entry := counted([]byte{0, byte(len(components))}, k.realm)
		for _, component := range components {
			entry = counted(entry, component)
		}
		entry = append(entry, 0, 0, 0, 1, 0, 0, 0, 1, byte(k.version), 0, byte(k.KeyType))
		entry = counted(entry, string(k.KeyValue))
		file = append(binary.BigEndian.AppendUint32(file, uint32(len(entry))), entry...)
	}
	return file
}

// request holds the parts of an AP-REQ, for a test to change.
type request struct {
	service key
	ticket  messages.EncTicketPart
	proof   types.Authenticator
}

// newRequest returns a valid request of alice@R without mutual authentication.
func newRequest(service key) *request {
	now, alice := time.Now().UTC(), types.NewPrincipalName(1, "alice")
	return &request{service,
		messages.EncTicketPart{Flags: types.NewKrbFlags(), Key: newKey(aes256, "session"), CRealm: "R",
			CName: alice, AuthTime: now, EndTime: now.Add(time.Hour)},
		types.Authenticator{AVNO: 5, CRealm: "R", CName: alice, CTime: now, Cusec: 1234, SeqNumber: 9,
			Cksum: types.Checksum{CksumType: 0x8003, Checksum: []byte{0: 16, 23: 0}}}}
}

func (r *request) mutual() { r.proof.Cksum.Checksum[20] = 2 }

func (r *request) token() []byte {
	plain := asn1tools.AddASNAppTag(suite.Must(asn1.Marshal(r.ticket)), asnAppTag.EncTicketPart)
	ticket := messages.Ticket{TktVNO: 5, Realm: r.service.realm,
		SName: types.NewPrincipalName(2, r.service.name),
		EncPart: suite.Must(crypto.GetEncryptedData(plain, r.service.EncryptionKey,
			keyusage.KDC_REP_TICKET, int(r.service.version)))}
	message := suite.Must(messages.NewAPReq(ticket, r.ticket.Key, r.proof))
	return frameToken(tokenAPReq, suite.Must(message.Marshal()))
}

// context returns the client's security context, given the broker's reply.
func (r *request) context(t *testing.T, reply []byte) securityContext {
	if reply == nil && r.proof.SubKey.KeyType != 0 {
		return securityContext{Key: r.proof.SubKey}
	} else if reply == nil {
		return securityContext{Key: r.ticket.Key}
	}
	var message messages.APRep
	var part messages.EncAPRepPart
	_, body, _ := unframeToken(reply)
	suite.MustSucceed(message.Unmarshal(body))
	suite.MustSucceed(part.Unmarshal(suite.Must(crypto.DecryptEncPart(message.EncPart, r.ticket.Key,
		keyusage.AP_REP_ENCPART))))
	if part.CTime.Unix() != r.proof.CTime.Unix() || part.Cusec != r.proof.Cusec {
		t.Errorf("the AP-REP has the time %s and %d µs", part.CTime, part.Cusec)
	}
	return securityContext{Key: part.Subkey, AcceptorSubkey: true}
}

// expect checks that err contains want, or is nil if want is empty.
func expect(t *testing.T, what string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("%s: got %v, want %q", what, err, want)
	}
}
