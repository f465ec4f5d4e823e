package kerberos

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/types"
)

var wrapKey = types.EncryptionKey{KeyType: 17, KeyValue: []byte("0123456789abcdef")}

func TestWrapTokens(t *testing.T) {
	broker := securityContext{Key: wrapKey, Acceptor: true, Sequence: 7}
	client := securityContext{Key: wrapKey}
	token, err := broker.Wrap([]byte("data"))
	if err != nil {
		t.Fatal(err)
	}
	rotated := slices.Concat(token[:7], []byte{12}, token[8:16], token[20:], token[16:20])
	for _, valid := range [][]byte{token, rotated} {
		if payload, err := client.Unwrap(valid); string(payload) != "data" {
			t.Errorf("%x: got %q, %v", valid, payload, err)
		}
	}
	if _, err := broker.Unwrap(token); err == nil {
		t.Error("the sender accepts its own token")
	}
	for i := range token {
		changed := slices.Clone(token)
		changed[i]++
		if _, err := client.Unwrap(changed); err == nil && i != 6 { // 256 rotations change nothing
			t.Errorf("a change of byte %d is not detected", i)
		}
	}
}

func FuzzTokens(f *testing.F) {
	wrapped, _ := securityContext{Key: wrapKey, Acceptor: true}.Wrap([]byte("data"))
	f.Add(wrapped)
	f.Add(frameToken(tokenAPReq, make([]byte, 300)))
	f.Fuzz(func(t *testing.T, token []byte) {
		id, message, err := unframeToken(token)
		if err == nil && !bytes.Equal(frameToken(id, message), token) {
			t.Error("the framing is not canonical")
		}
		if payload, err := (securityContext{Key: wrapKey}).Unwrap(token); err == nil &&
			string(payload) != "data" {
			t.Errorf("the forged payload %q is accepted", payload)
		}
	})
}

func TestTruncatedKeytabIsRejected(t *testing.T) {
	table := keytab.New()
	for version := range uint8(2) {
		if err := table.AddEntry("a/b", "REALM", "secret", time.Now(), version+1, 23); err != nil {
			t.Fatal(err)
		}
	}
	data, _ := table.Marshal()
	for size := range len(data) + 1 {
		_, err := parseKeytab(data[:size])
		if whole := size == len(data) || size == len(data)/2+1; whole != (err == nil) ||
			err != nil && strings.Contains(err.Error(), "REALM") {
			t.Errorf("%d of %d bytes: %v", size, len(data), err)
		}
	}
	deleted := slices.Concat(data[:2], []byte{0xff, 0xff, 0xff, 0xfe, 0, 0}, data[2:])
	if keys, err := parseKeytab(deleted); err != nil || len(keys.Entries) != 2 {
		t.Errorf("with a deleted entry: %v", err)
	}
}
