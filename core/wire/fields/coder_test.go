package fields_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"odradek/core/wire/fields"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// message has a field of each type.
type message struct {
	Bool    bool
	Int8    int8
	Port    uint16
	Int32   int32
	Int64   int64
	ID      [16]byte
	Text    string
	Rack    *string
	Blob    []byte
	Texts   []string
	Numbers []int32
	// Hint and Inner are tagged fields.
	Hint  int64
	Inner *inner
}

type inner struct{ Text string }

func (m *message) fields(c *fields.Coder) {
	c.Bool(&m.Bool)
	fields.Int8(c, &m.Int8)
	fields.Int16(c, &m.Port)
	fields.Int32(c, &m.Int32)
	fields.Int64(c, &m.Int64)
	fields.UUID(c, &m.ID)
	c.Text(&m.Text)
	c.NullableText(&m.Rack)
	c.Blob(&m.Blob)
	c.Texts(&m.Texts)
	fields.NullableArray(c, &m.Numbers, 4, fields.Int32)
	c.Tags(fields.Tag(2, m.Hint != 0, &m.Hint, fields.Int64),
		fields.Tag(5, m.Inner != nil, &m.Inner, innerOrNull))
}

func innerOrNull(c *fields.Coder, value **inner) {
	fields.NullableStruct(c, value, func(c *fields.Coder, i *inner) {
		c.Text(&i.Text)
		c.Tags()
	})
}

func write(m *message, compact bool) []byte {
	c := fields.Writer([]byte("before"))
	c.Compact = compact
	m.fields(&c)
	return c.Bytes()[len("before"):]
}

func read(bytes []byte, compact bool) (*message, error) {
	c, m := fields.Reader(bytes), &message{}
	c.Compact = compact
	m.fields(&c)
	if c.Err() == nil && len(c.Bytes()) > 0 {
		return m, fmt.Errorf("%d bytes are left", len(c.Bytes()))
	}
	return m, c.Err()
}

// A message round-trips in both encodings, and fails to decode if it is truncated.
func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := rapid.Make[message]().Draw(t, "message")
		compact := rapid.Bool().Draw(t, "compact")
		if !compact {
			m.Hint, m.Inner = 0, nil
		}
		if len(m.Blob) == 0 {
			m.Blob = nil
		}
		if len(m.Texts) == 0 {
			m.Texts = nil
		}
		written := write(&m, compact)
		got, err := read(written, compact)
		if err != nil {
			t.Fatal(err)
		}
		if len(got.Blob) == 0 {
			got.Blob = nil
		}
		if diff := cmp.Diff(&m, got); diff != "" {
			t.Fatal(diff)
		}
		cut := rapid.IntRange(0, len(written)-1).Draw(t, "cut")
		if got, err := read(written[:cut], compact); err == nil {
			t.Fatalf("%d of %d bytes are %+v", cut, len(written), got)
		}
	})
}

// The encoding matches Kafka's protocol guide.
func TestBytes(t *testing.T) {
	m := &message{Bool: true, Port: 9092, Text: "ab", Texts: []string{"c"}, Hint: 1}
	head := "\x01\x00\x23\x84" + strings.Repeat("\x00", 4+8+16)
	for compact, want := range map[bool]string{
		false: head + "\x00\x02ab" + "\xff\xff" + "\x00\x00\x00\x00" +
			"\x00\x00\x00\x01\x00\x01c" + "\xff\xff\xff\xff",
		true: head + "\x03ab" + "\x00" + "\x01" + "\x02\x02c" + "\x00" +
			"\x01\x02\x08\x00\x00\x00\x00\x00\x00\x00\x01",
	} {
		if diff := cmp.Diff(want, string(write(m, compact))); diff != "" {
			t.Errorf("compact %t: %s", compact, diff)
		}
	}
}

// Malformed tagged fields are rejected, and unknown ones are skipped.
func TestTaggedFieldValidation(t *testing.T) {
	plain := string(write(&message{}, true))
	plain = plain[:len(plain)-1]
	for _, c := range []struct {
		name, tags string
		good       bool
	}{
		{"none", "\x00", true},
		{"an unknown one", "\x01\x09\x02xy", true},
		{"null in one", "\x01\x05\x01\x00", true},
		{"one twice", "\x02\x09\x00\x09\x00", false},
		{"descending", "\x02\x09\x00\x07\x00", false},
		{"too short", "\x01\x02\x01\x00", false},
		{"too long", "\x01\x02\x09\x00\x00\x00\x00\x00\x00\x00\x01\x00", false},
		{"beyond the end", "\x01\x09\x7f", false},
		{"four billion", "\xff\xff\xff\xff\x0f", false},
	} {
		if m, err := read([]byte(plain+c.tags), true); (err == nil) != c.good {
			t.Errorf("%s: %+v, %v", c.name, m, err)
		}
	}
}

// The controller encodes records that share memory with the metadata image, which all shards read.
// The race detector reports a writer that stores to a field, even if the value is the same.
func TestConcurrentWritersShareAMessage(t *testing.T) {
	rack := "rack"
	m := message{Bool: true, Text: "text", Rack: &rack, Blob: []byte{1}, Texts: []string{"a"},
		Numbers: []int32{1}, Hint: 1, Inner: &inner{Text: "inner"}}
	want := write(&m, true)
	var writers sync.WaitGroup
	for range 2 {
		writers.Go(func() {
			if diff := cmp.Diff(want, write(&m, true)); diff != "" {
				t.Error(diff)
			}
		})
	}
	writers.Wait()
}
