package wire

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The expected strings are Java 17's results.
func TestDecodeTextAsJava(t *testing.T) {
	const bad = "\uFFFD"
	for _, c := range []struct{ raw, want string }{
		{"", ""},
		{"orders", "orders"},
		{"caf\u00e9 \u20ac \U0001F600", "caf\u00e9 \u20ac \U0001F600"},
		{"caf\xe9", "caf" + bad},
		{"na\xefve", "na" + bad + "ve"},
		{"\xe9\xe9", bad + bad},
		{"\x80\xbf", bad + bad},
		{"\xc0\x80", bad + bad}, // overlong encoding of zero
		{"\xc2", bad},
		{"\xc2A", bad + "A"},
		{"\xe0\x80\x80", bad + bad + bad},
		{"\xe0\xa0", bad},
		{"\xe2\x82A", bad + "A"},
		{"\xe2\x82\xe2\x82\xac", bad + "\u20ac"},
		{"\xed\xa0\x80", bad}, // a surrogate
		{"\xed\xa0", bad},
		{"\xed\xa0A", bad + "A"},
		{"\xed\xa0\xbd\xed\xb8\x80", bad + bad}, // a character as two surrogates
		{"\xf0\x80\x80\x80", bad + bad + bad + bad},
		{"\xf0\x9f\x98", bad},
		{"\xf0\x9f\x98A", bad + "A"},
		{"\xf0\x9fA", bad + "A"},
		{"\xf4\x90\x80\x80", bad + bad + bad + bad}, // above U+10FFFF
		{"\xf5\x80\xff", bad + bad + bad},
		{bad, bad},
	} {
		if got := string(DecodeText([]byte(c.raw))); got != c.want {
			t.Errorf("%+q is read as %+q, want %+q", c.raw, got, c.want)
		}
	}
}

func TestIsASCIIChecksEveryByte(t *testing.T) {
	for length := range 40 {
		raw := bytes.Repeat([]byte{0x7f}, length)
		if !isASCII(raw) {
			t.Errorf("%d bytes of 0x7f", length)
		}
		for at := range raw {
			raw[at] = 0x80
			if isASCII(raw) {
				t.Errorf("byte %d of %d is not seen", at, length)
			}
			raw[at] = 0x7f
		}
	}
}

func TestDecodedTextFitsARecord(t *testing.T) {
	for _, raw := range []string{strings.Repeat("\xe9", TextBytesMax),
		"a" + strings.Repeat("\xe9", TextBytesMax-1), strings.Repeat("a\xe9", TextBytesMax/2)} {
		text := DecodeText([]byte(raw))
		if len(text) > TextBytesMax || len(text) < TextBytesMax-2 || !utf8.Valid(text) {
			t.Errorf("%d bytes from %d, valid: %v", len(text), len(raw), utf8.Valid(text))
		}
	}
}

// Replacement characters can triple a string's length. A name that exceeds the limit is rejected,
// because it could not be encoded in a record or a response. A client ID is truncated, and offset
// metadata is left for the coordinator to reject.
func TestStringsTooLongAfterDecoding(t *testing.T) {
	long := strings.Repeat("\xe9", TextBytesMax/3+1)
	heartbeat := kmsg.NewPtrHeartbeatRequest()
	heartbeat.Group = long
	for _, version := range []int16{0, 4} {
		heartbeat.Version = version
		_, err := ParseKmsg(KeyHeartbeat, version, heartbeat.AppendTo(nil))
		if !errors.Is(err, ErrMalformed) {
			t.Errorf("a group in v%d: %v", version, err)
		}
	}
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Version, commit.Topics = 9, []kmsg.OffsetCommitRequestTopic{{Topic: "t",
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Metadata: &long}}}}
	if err := ParseOffsetCommit(commit, 9, commit.AppendTo(nil)); err != nil {
		t.Errorf("metadata: %v", err)
	}
	frame := append(unhex(t, "0003 0001 00000007"), appendText(nil, false, long)...)
	header, body, err := ParseRequestHeader(append(frame, 1))
	if err != nil || !bytes.Equal(body, []byte{1}) || len(header.ClientID) != TextBytesMax-1 {
		t.Errorf("a client id: %d bytes, body %x, %v", len(header.ClientID), body, err)
	}
}
