package record_test

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/coordinator/group/record"
	"odradek/dev/testkit/script"
)

// TestKafkaEncoding decodes and re-encodes the records in testdata. The test generates the lines
// that start with "says" or "ours". The others come from Kafka.
func TestKafkaEncoding(t *testing.T) {
	format := script.Format{Prefixes: []string{"says ", "ours "}}
	script.Run(t, "testdata/kafka-4.3.txt", format, func(t *testing.T, commands script.Commands) {
		var key []byte
		old, records := false, 0
		for c := range commands {
			if n := len(c.Comments); n > 0 {
				old = strings.HasPrefix(c.Comments[n-1], "# old: ")
			}
			switch c.Name {
			case "key":
				key = unhex(t, c.Arg(0))
			case "value":
				records++
				c.Printf("%s", roundTrip(t, key, unhex(t, c.Arg(0)), old))
			default:
				c.Fatalf("unknown command")
			}
		}
		if records < 30 {
			t.Fatalf("only %d records", records)
		}
	})
}

// roundTrip decodes a record, encodes it again and compares the bytes. They may differ only if the
// value is re-encoded in another version, or if old is set (the test data marks the record "#
// old:").
func roundTrip(t *testing.T, key, value []byte, old bool) string {
	t.Helper()
	r, err := record.Parse(key, value)
	if err != nil {
		if !errors.Is(err, record.ErrUnknown) {
			t.Fatalf("%x: %v", key, err)
		}
		return fmt.Sprintln("says", err)
	}
	decoded, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	out := fmt.Sprintf("says %s %s\n", strings.TrimPrefix(fmt.Sprintf("%T", r), "*record."), decoded)
	if ours := r.AppendKey(nil); string(ours) != string(key) {
		t.Errorf("the key is written as %x, not %x", ours, key)
	}
	ours := r.AppendValue(nil)
	if (ours == nil) != (value == nil) {
		t.Errorf("%s: tombstone %v, was %v", decoded, ours == nil, value == nil)
	}
	if string(ours) == string(value) {
		return out
	}
	if version(ours) == version(value) && !old {
		t.Errorf("the value is written as %x, not %x", ours, value)
	}
	second, err := record.Parse(key, ours)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(r, second); diff != "" {
		t.Error("another version says something else: ", diff)
	}
	return out + fmt.Sprintf("ours %x\n", ours)
}

func version(value []byte) int { return int(value[0])<<8 | int(value[1]) }

func unhex(t *testing.T, text string) []byte {
	t.Helper()
	if text == "-" {
		return nil
	}
	raw, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}
