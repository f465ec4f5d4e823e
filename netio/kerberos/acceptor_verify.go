package kerberos

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"odradek/core/sasl"
)

// tokenBytesMax limits a token, which is parsed before it can be verified. Active Directory's
// tickets list the user's groups and take up to 64 KiB, and a client may forward a second one.
const tokenBytesMax = 256 << 10

// accept verifies an AP-REQ. Source: RFC 4120, 3.2.3; RFC 4121, 4.1.1.
func (s *acceptorService) accept(token []byte, now time.Time, replays *replayCache) (_ *sasl.Ticket,
	err error) {
	defer recoverMalformed(&err)
	request, err := parseRequest(token)
	if err != nil {
		return nil, err
	}
	keys, err := s.decrypt(&request.Ticket)
	if err != nil {
		return nil, err
	}
	part := &request.Ticket.DecryptedEncPart
	client := part.CName.PrincipalNameString() + "@" + part.CRealm
	result := &sasl.Ticket{Components: part.CName.NameString, Realm: part.CRealm,
		DefaultRealm: keys.defaultRealm}
	if err = keys.checkTicket(part, now); err == nil {
		err = keys.checkAuthenticator(request, now)
	}
	if err == nil {
		result.Context, result.Reply, err = establish(request)
	}
	if err == nil {
		err = replays.admit(authenticator{client: client, cipher: request.EncryptedAuthenticator.Cipher,
			sent: sentAt(&request.Authenticator), challenged: result.Reply != nil}, now, keys.skew)
	}
	if err != nil {
		return nil, fmt.Errorf("principal %.200q: %w", client, err)
	}
	return result, nil
}

func parseRequest(token []byte) (*messages.APReq, error) {
	if len(token) > tokenBytesMax {
		return nil, fmt.Errorf("the token has %d bytes; the limit is %d", len(token), tokenBytesMax)
	}
	id, message, err := unframeToken(token)
	if err != nil {
		return nil, err
	}
	var request messages.APReq
	if id != tokenAPReq || request.Unmarshal(message) != nil || request.PVNO != iana.PVNO {
		return nil, errors.New("malformed GSS-API token: it holds no valid AP-REQ")
	}
	return &request, nil
}

// checkTicket checks a decrypted ticket. Like Java, it ignores the addresses, which a proxy would
// change, and the authorization data, such as Active Directory's PAC.
func (r *keyring) checkTicket(part *messages.EncTicketPart, now time.Time) error {
	start := part.StartTime
	if start.IsZero() {
		start = part.AuthTime
	}
	switch {
	case now.Sub(part.EndTime) > r.skew:
		return fmt.Errorf("the ticket expired at %s", part.EndTime.UTC().Format(time.RFC3339))
	case start.Sub(now) > r.skew:
		return fmt.Errorf("the ticket is not yet valid: it starts at %s; check the clocks; %w",
			start.UTC().Format(time.RFC3339), sasl.ErrRetriable)
	case part.Flags.At(flags.Invalid) == 1:
		return fmt.Errorf("the ticket is not yet valid: it is postdated and needs kinit -v; %w",
			sasl.ErrRetriable)
	// Kafka accepts the next two kinds of tickets, but they do not prove an identity.
	case slices.Equal(part.CName.NameString, []string{"WELLKNOWN", "ANONYMOUS"}):
		return errors.New("the ticket is anonymous")
	case len(part.Transited.Contents) > 0 && part.Flags.At(flags.TransitedPolicyChecked) == 0:
		return fmt.Errorf("the ticket passed through the realms %.200q, which the KDC has not approved;"+
			" add them to the KDC's [capaths]", part.Transited.Contents)
	}
	return r.permit("session key", part.Key.KeyType)
}

// checkAuthenticator decrypts and checks the client's proof that it holds the session key.
func (r *keyring) checkAuthenticator(request *messages.APReq, now time.Time) error {
	part, a := &request.Ticket.DecryptedEncPart, &request.Authenticator
	if request.DecryptAuthenticator(part.Key) != nil {
		return errors.New("the authenticator is malformed or belongs to another ticket")
	}
	switch offset := sentAt(a).Sub(now); {
	case !a.CName.Equal(part.CName) || a.CRealm != part.CRealm:
		return errors.New("the authenticator names another client than the ticket")
	case a.Cksum.CksumType != chksumtype.GSSAPI || len(a.Cksum.Checksum) < 24:
		return errors.New("the authenticator is malformed: it has no GSS-API checksum")
	case offset.Abs() > r.skew:
		return fmt.Errorf("clock skew too great: the client's clock differs by %s, and clockskew in"+
			" krb5.conf allows %s; synchronize the clocks", offset.Round(time.Second), r.skew)
	case len(a.SubKey.KeyValue) > 0:
		return r.permit("subkey", a.SubKey.KeyType)
	}
	return nil
}

func sentAt(a *types.Authenticator) time.Time {
	return a.CTime.Add(time.Duration(a.Cusec) * time.Microsecond)
}

// establish returns the security context, and the AP-REP if the client requested one. An AP-REP has
// a new subkey, so the client's last message cannot be a replay.
func establish(request *messages.APReq) (c securityContext, reply []byte, err error) {
	sessionKey, a := request.Ticket.DecryptedEncPart.Key, &request.Authenticator
	c = securityContext{Key: sessionKey, Acceptor: true, Sequence: uint64(uint32(a.SeqNumber))}
	if len(a.SubKey.KeyValue) > 0 {
		c.Key = a.SubKey
	}
	// The AP-REQ's options have the same flag, but are not authenticated.
	mutual := binary.LittleEndian.Uint32(a.Cksum.Checksum[20:])&gssapi.ContextFlagMutual != 0
	enctype, size := c.Key.KeyType, len(c.Key.KeyValue)
	switch {
	case isStrong(enctype) && !mutual:
		return c, nil, nil
	case !mutual: // these types have their own wrap tokens (RFC 1964, RFC 4757), which gokrb5 lacks
		return c, nil, fmt.Errorf("a session key of the weak encryption type %s requires mutual"+
			" authentication; enable AES for the client", enctypeName(enctype))
	case !isStrong(enctype):
		enctype, size = etypeID.AES256_CTS_HMAC_SHA1_96, 32
	}
	random := make([]byte, 4+size)
	rand.Read(random)
	c.Key, c.AcceptorSubkey = types.EncryptionKey{KeyType: enctype, KeyValue: random[4:]}, true
	c.Sequence = uint64(binary.BigEndian.Uint32(random)>>2 | 1) // positive as an int32, and encoded
	reply, err = encodeReply(messages.EncAPRepPart{CTime: a.CTime, Cusec: a.Cusec, Subkey: c.Key,
		SequenceNumber: int64(c.Sequence)}, sessionKey)
	return c, reply, err
}

func encodeReply(part messages.EncAPRepPart, sessionKey types.EncryptionKey) ([]byte, error) {
	plain, err := asn1.Marshal(part)
	if err != nil {
		return nil, err
	}
	encrypted, err := crypto.GetEncryptedData(asn1tools.AddASNAppTag(plain, asnAppTag.EncAPRepPart),
		sessionKey, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		return nil, err
	}
	message, err := asn1.Marshal(messages.APRep{PVNO: iana.PVNO, MsgType: msgtype.KRB_AP_REP,
		EncPart: encrypted})
	if err != nil {
		return nil, err
	}
	return frameToken(tokenAPRep, asn1tools.AddASNAppTag(message, asnAppTag.APREP)), nil
}
