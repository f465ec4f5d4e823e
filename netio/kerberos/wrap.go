package kerberos

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/types"
)

// The flags of a wrap token. Source: RFC 4121, 4.2.2.
const (
	sentByAcceptor = 1 << iota
	sealed
	acceptorSubkey
)

// securityContext is one side of an established security context. It creates and verifies wrap
// tokens with integrity protection only, which is what SASL's negotiation uses (RFC 4752).
type securityContext struct {
	// Key is the acceptor's subkey, or else the initiator's subkey, or else the session key.
	Key types.EncryptionKey
	// AcceptorSubkey is set if Key came from the AP-REP.
	AcceptorSubkey bool
	// Acceptor is set on the broker's side.
	Acceptor bool
	// Sequence is this side's initial sequence number. Each side sends only one wrap token.
	Sequence uint64
}

// Wrap returns the wrap token for a payload.
func (c securityContext) Wrap(payload []byte) (token []byte, err error) {
	defer recoverMalformed(&err)
	enctype, err := crypto.GetEtype(c.Key.KeyType)
	if err != nil {
		return nil, err
	}
	t := gssapi.WrapToken{EC: uint16(enctype.GetHMACBitLength() / 8), SndSeqNum: c.Sequence,
		Payload: payload}
	if c.Acceptor {
		t.Flags |= sentByAcceptor
	}
	if c.AcceptorSubkey {
		t.Flags |= acceptorSubkey
	}
	if err := t.SetCheckSum(c.Key, sealUsage(c.Acceptor)); err != nil {
		return nil, err
	}
	return t.Marshal()
}

// Unwrap verifies the other side's wrap token, and returns its payload.
func (c securityContext) Unwrap(token []byte) (payload []byte, err error) {
	defer recoverMalformed(&err)
	var t gssapi.WrapToken
	if err := t.Unmarshal(token, !c.Acceptor); err != nil {
		return nil, fmt.Errorf("malformed wrap token: %w", err)
	}
	if t.Flags&sealed != 0 {
		return nil, errors.New("the wrap token is encrypted, which SASL does not allow")
	}
	// Windows rotates the bytes after the header to the right. Source: RFC 4121, 4.2.5.
	if body := token[gssapi.HdrLen:]; len(body) > 0 {
		count := int(t.RRC) % len(body)
		body = slices.Concat(body[count:], body[:count])
		t.Payload, t.CheckSum = body[:len(t.Payload)], body[len(t.Payload):]
	}
	// gokrb5's error would reveal the correct checksum.
	if ok, _ := t.Verify(c.Key, sealUsage(!c.Acceptor)); !ok {
		return nil, errors.New("the wrap token has a wrong checksum")
	}
	return t.Payload, nil
}

func sealUsage(acceptor bool) uint32 {
	if acceptor {
		return keyusage.GSSAPI_ACCEPTOR_SEAL
	}
	return keyusage.GSSAPI_INITIATOR_SEAL
}
