package kerberos

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/core/metadata/config"
)

// noSecurityLayer is the only protection that Kafka uses. Source: RFC 4752, 3.3.
const noSecurityLayer = 1

// Mechanism returns the SASL mechanism. Its Authenticate takes a host with an optional port, and
// may wait for the KDC until ctx ends. Its sessions never block. Failures are of type *ClientError.
func (c *Client) Mechanism() sasl.Mechanism { return mechanism{c} }

type mechanism struct{ client *Client }

func (mechanism) Name() string { return config.MechanismGSSAPI }

func (m mechanism) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	held, err := m.client.ticketFor(ctx, hostOf(address))
	if err != nil {
		return nil, nil, &ClientError{err}
	}
	s := &session{client: m.client, service: held}
	token, err := contained(s.start)
	if err != nil {
		return nil, nil, &ClientError{err}
	}
	m.client.mu.Lock()
	defer m.client.mu.Unlock()
	held.offeredAt = cmp.Or(held.offeredAt, m.client.now())
	return s, token, nil
}

func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// session is one SASL exchange:
//
//	client: AP-REQ    broker: AP-REP
//	client: empty     broker: its security layers, wrapped
//	client: the chosen layer, wrapped
type session struct {
	client  *Client
	service *hostTicket
	sent    types.Authenticator
	// established is set once the broker has proved that it has the service's key.
	established *securityContext
}

func (s *session) start() (token []byte, err error) {
	t := s.service.ticket
	if s.sent, err = types.NewAuthenticator(t.client.realm, t.client.PrincipalName); err != nil {
		return nil, err
	}
	// The subkey is always AES, because older types have other wrap tokens. Its size is that of the
	// session key, because gokrb5 reports a wrong one for aes256-sha2.
	keyType, size := t.key.KeyType, len(t.key.KeyValue)
	if !isStrong(keyType) {
		keyType, size = etypeID.AES256_CTS_HMAC_SHA1_96, 32
	}
	if err := s.sent.GenerateSeqNumberAndSubKey(keyType, size); err != nil {
		return nil, err
	}
	// The checksum holds empty channel bindings and the flags. Source: RFC 4121, 4.1.1.
	checksum := binary.LittleEndian.AppendUint32([]byte{0: 16, 19: 0},
		gssapi.ContextFlagMutual|gssapi.ContextFlagSequence|gssapi.ContextFlagInteg)
	s.sent.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: checksum}
	request, err := t.present(s.sent, flags.APOptionMutualRequired)
	return frameToken(tokenAPReq, request), err
}

func (s *session) Challenge(token []byte) (done bool, response []byte, err error) {
	step := s.verifyBroker
	if done = s.established != nil; done {
		step = s.chooseLayer
	}
	if response, err = contained(func() ([]byte, error) { return step(token) }); err != nil {
		return false, nil, &ClientError{fmt.Errorf("authenticate the broker as %s: %w",
			s.service.server, err)}
	}
	return done, response, nil
}

// verifyBroker checks that the AP-REP repeats this session's time under the ticket's session key.
func (s *session) verifyBroker(token []byte) ([]byte, error) {
	id, message, err := unframeToken(token)
	if err != nil {
		return nil, err
	}
	if err := rejectionIn(message); err != nil {
		return nil, err
	}
	var reply messages.APRep
	if id != tokenAPRep || reply.Unmarshal(message) != nil {
		return nil, errors.New("its response is not an AP-REP")
	}
	var proof messages.EncAPRepPart
	plain, err := crypto.DecryptEncPart(reply.EncPart, s.service.key, keyusage.AP_REP_ENCPART)
	if err != nil || proof.Unmarshal(plain) != nil ||
		proof.CTime.Unix() != s.sent.CTime.Unix() || proof.Cusec != s.sent.Cusec {
		return nil, errors.New("it did not prove that it has the key, and may be an impostor")
	}
	established := securityContext{Key: s.sent.SubKey, Sequence: uint64(s.sent.SeqNumber)}
	if len(proof.Subkey.KeyValue) > 0 {
		if !isStrong(proof.Subkey.KeyType) {
			return nil, errors.New("it chose the weak encryption type " +
				enctypeName(proof.Subkey.KeyType))
		}
		established.Key, established.AcceptorSubkey = proof.Subkey, true
	}
	s.established = &established
	s.client.mu.Lock()
	defer s.client.mu.Unlock()
	s.service.offeredAt = time.Time{}
	return []byte{}, nil
}

func (s *session) chooseLayer(token []byte) ([]byte, error) {
	offer, err := s.established.Unwrap(token)
	if err != nil {
		return nil, err
	}
	if len(offer) != 4 || offer[0]&noSecurityLayer == 0 {
		return nil, errors.New("it requires a SASL security layer, which Kafka does not use")
	}
	return s.established.Wrap([]byte{noSecurityLayer, 0, 0, 0})
}
