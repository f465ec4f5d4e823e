package foreignkey

import (
	"bytes"
	"testing"
)

func FuzzMessagesRoundTrip(f *testing.F) {
	subscriber := Subscriber{Partition: 3, Hash: HashOf([]byte("left"))}
	f.Add(Request{subscriber, Subscribe | Respond, []byte("key")}.Append(nil))
	f.Add(Response{subscriber, true, []byte("right"), true}.Append(nil))
	f.Add(bytes.Repeat([]byte{0xff}, headerBytes))
	f.Add([]byte{1})
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, err := ParseRequest(data); err == nil && !bytes.Equal(r.Append(nil), data) {
			t.Errorf("request %x encodes as %x", data, r.Append(nil))
		}
		if r, err := ParseResponse(data); err == nil && !bytes.Equal(r.Append(nil), data) {
			t.Errorf("response %x encodes as %x", data, r.Append(nil))
		}
	})
}
