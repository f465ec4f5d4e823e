package kerberos

import (
	"bytes"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"slices"
)

// tokenID is the kind of Kerberos message in a context establishment token. Source: RFC 4121, 4.1.
type tokenID uint16

// The token IDs.
const (
	tokenAPReq tokenID = 0x0100
	tokenAPRep tokenID = 0x0200
	tokenError tokenID = 0x0300
)

// mechanismOID is the DER encoding of 1.2.840.113554.1.2.2, the Kerberos V5 mechanism.
const mechanismOID = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"

// errMalformed is returned for input that cannot be decoded.
var errMalformed = errors.New("malformed Kerberos data")

// recoverMalformed, when deferred, turns a panic into errMalformed. gokrb5 panics on some malformed
// input.
func recoverMalformed(err *error) {
	if recover() != nil {
		*err = errMalformed
	}
}

// frameToken returns the context establishment token for a Kerberos message. Source: RFC 2743, 3.1.
//
//	60 | DER length | mechanism OID | token ID (2 bytes) | message
func frameToken(id tokenID, message []byte) []byte {
	inner := slices.Concat([]byte(mechanismOID), []byte{byte(id >> 8), byte(id)}, message)
	// Encoding a raw value cannot fail.
	token, _ := asn1.Marshal(asn1.RawValue{Class: asn1.ClassApplication, IsCompound: true,
		Bytes: inner})
	return token
}

// unframeToken is the inverse of frameToken. The message aliases the token.
func unframeToken(token []byte) (id tokenID, message []byte, err error) {
	var outer asn1.RawValue
	if rest, err := asn1.Unmarshal(token, &outer); err != nil || len(rest) > 0 || token[0] != 0x60 {
		return 0, nil, errors.New("malformed GSS-API token")
	}
	inner, ok := bytes.CutPrefix(outer.Bytes, []byte(mechanismOID))
	if !ok || len(inner) < 2 {
		return 0, nil, errors.New("malformed GSS-API token: its mechanism is not Kerberos V5")
	}
	return tokenID(binary.BigEndian.Uint16(inner)), inner[2:], nil
}
