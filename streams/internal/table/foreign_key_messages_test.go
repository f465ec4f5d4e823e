package table

import (
	"bytes"
	"testing"
)

func FuzzForeignKeyMessagesRoundTrip(f *testing.F) {
	subscriber := foreignSubscriber{Partition: 3, Hash: valueHashOf([]byte("left"))}
	f.Add(foreignRequest{subscriber, actionSubscribe | actionRespond, []byte("key")}.Append(nil))
	f.Add(foreignResponse{subscriber, true, []byte("right"), true}.Append(nil))
	f.Add(bytes.Repeat([]byte{0xff}, headerBytes))
	f.Add([]byte{1})
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, err := parseForeignRequest(data); err == nil && !bytes.Equal(r.Append(nil), data) {
			t.Errorf("request %x encodes as %x", data, r.Append(nil))
		}
		if r, err := parseForeignResponse(data); err == nil && !bytes.Equal(r.Append(nil), data) {
			t.Errorf("response %x encodes as %x", data, r.Append(nil))
		}
	})
}
