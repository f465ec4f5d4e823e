package table

import (
	"bytes"
	"testing"
)

func FuzzDeltaRoundTrip(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x02a\x00\x00\x00\x01"))
	f.Add([]byte("\x00\x00\x00\x00\x00\x00\x00\x00extra"))
	f.Add([]byte("\xff\xff\xff\xff"))
	f.Add([]byte{})
	codec := deltaCodec[[]byte]{borrowedBytes{}}
	f.Fuzz(func(t *testing.T, data []byte) {
		if delta, err := codec.Decode(data); err == nil {
			if got, err := codec.Append(nil, delta); err != nil || !bytes.Equal(got, data) {
				t.Errorf("%x encodes as %x, %v", data, got, err)
			}
		}
	})
}
