package wire

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestUvarint(t *testing.T) {
	cases := []struct {
		bytes string
		want  uint32
		end   int
		ok    bool
	}{
		{"00", 0, 1, true},
		{"7f ff", 127, 1, true},
		{"8001", 128, 2, true},
		{"8000", 0, 2, true}, // zero in two bytes: not minimal, but legal
		{"ffffffff0f", 1<<32 - 1, 5, true},
		{"8080808010", 0, 5, false}, // overflows 32 bits
		{"808080808000", 0, 6, false},
		{"80", 0, 1, false},
		{"", 0, 0, false},
	}
	for _, c := range cases {
		r := reader{data: unhex(t, c.bytes)}
		got := r.uvarint()
		if got != c.want || r.failed == c.ok || c.ok && r.at != c.end {
			t.Errorf("%s: %d, at %d, failed %v", c.bytes, got, r.at, r.failed)
		}
		if written := appendUvarint(nil, got); c.ok && len(written) != uvarintBytes(got) {
			t.Errorf("%d: %d bytes, not %d", got, len(written), uvarintBytes(got))
		}
	}
}

// Every parser limits compact strings to the classic maximum, because request strings end up in
// records and responses.
func TestOverlongStringsAreRejected(t *testing.T) {
	longest := strings.Repeat("x", TextBytesMax)
	encode := func(q kmsg.Request, text string) []byte { // kmsg cannot encode a longer string
		return bytes.Replace(q.AppendTo(nil),
			appendText(nil, true, longest), appendText(nil, true, text), 1)
	}
	parsers := map[string]func(text string) error{
		"kmsg": func(text string) error {
			q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
			q.Version, q.RackID = 1, &longest
			_, err := ParseKmsg(q.Key(), q.Version, encode(q, text))
			return err
		},
		"OffsetCommit": func(text string) error {
			q := kmsg.NewPtrOffsetCommitRequest()
			q.Version, q.InstanceID = 9, &longest
			return ParseOffsetCommit(kmsg.NewPtrOffsetCommitRequest(), q.Version, encode(q, text))
		},
		"Produce": func(text string) error {
			q := kmsg.NewPtrProduceRequest()
			q.Version, q.Topics = 9, []kmsg.ProduceRequestTopic{{Topic: longest}}
			return new(ProduceRequest).Parse(q.Version, encode(q, text))
		},
		"Fetch": func(text string) error {
			q := kmsg.NewPtrFetchRequest()
			q.Version, q.Rack = 12, longest
			return new(FetchRequest).Parse(q.Version, encode(q, text))
		},
	}
	for name, parse := range parsers {
		if err := parse(longest); err != nil {
			t.Errorf("%s: as long as may be: %v", name, err)
		}
		if err := parse(longest + "x"); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: a byte more: %v", name, err)
		}
	}
}
