package record_test

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// goldens returns the records of the golden file.
func goldens(t testing.TB) (keys, values [][]byte) {
	raw, err := os.ReadFile("testdata/kafka-4.3.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(raw)) {
		switch word, rest, _ := strings.Cut(strings.TrimSpace(line), " "); word {
		case "key":
			keys = append(keys, unhexOf(rest))
		case "value":
			values = append(values, unhexOf(rest))
		}
	}
	return keys, values
}

func unhexOf(text string) []byte {
	var t testing.T
	return unhex(&t, text)
}

func TestInvalidRecords(t *testing.T) {
	const long = "\xff\xff\xff\xff\x0f"
	for _, c := range []struct {
		name       string
		key, value string
		want       error
	}{
		{"no key", "", "-", record.ErrMalformed},
		{"half a kind", "\x00", "-", record.ErrMalformed},
		{"a kind below zero", "\xff\xff\x00\x01g", "-", record.ErrUnknown},
		{"a future kind", "\x00\x63", "-", record.ErrUnknown},
		{"a key that ends early", "\x00\x02\x00\x05ab", "-", record.ErrMalformed},
		{"a group called null", "\x00\x02\xff\xff", "-", record.ErrMalformed},
		{"a length below null", "\x00\x02\x80\x00", "-", record.ErrMalformed},
		{"an empty value", "\x00\x03\x00\x01g", "", record.ErrMalformed},
		{"a future version", "\x00\x03\x00\x01g", "\x00\x01\x00\x00\x00\x01\x00", record.ErrMalformed},
		{"a version below zero", "\x00\x03\x00\x01g", "\xff\xff\x00\x00\x00\x01\x00",
			record.ErrMalformed},
		{"missing tags", "\x00\x03\x00\x01g", "\x00\x00\x00\x00\x00\x01", record.ErrMalformed},
		{"a tag that is too long", "\x00\x03\x00\x01g", "\x00\x00\x00\x00\x00\x01\x01\x00" + long,
			record.ErrMalformed},
		{"a tag that is too short", "\x00\x03\x00\x01g", "\x00\x00\x00\x00\x00\x01\x01\x00\x01\x00",
			record.ErrMalformed},
		{"a varint without an end", "\x00\x10\x00\x00\x00\x00", "\x00\x00" + strings.Repeat("\xff", 11),
			record.ErrMalformed},
		{"four billion topics", "\x00\x10\x00\x00\x00\x00", "\x00\x00" + long, record.ErrMalformed},
		{"a null array", "\x00\x10\x00\x00\x00\x00", "\x00\x00\x00", record.ErrMalformed},
		{"two billion members", "\x00\x02\x00\x01g",
			"\x00\x00\x00\x00\x00\x00\x00\x01\xff\xff\xff\xff\x7f\xff\xff\xff", record.ErrMalformed},
	} {
		value := []byte(c.value)
		if c.value == "-" {
			value = nil
		}
		r, err := record.Parse([]byte(c.key), value)
		if !errors.Is(err, c.want) || r != nil {
			t.Errorf("%s: %v, %v, want %v", c.name, r, err, c.want)
		}
	}
}

// Parse replaces invalid UTF-8 in the same way as request decoding does, so that a record and a
// request yield the same group name. The parsed record can be encoded again.
func TestStringsAreDecoded(t *testing.T) {
	long := strings.Repeat("\xe9", record.StringBytesMax)
	r, err := record.Parse([]byte("\x00\x01\x00\x04caf\xe9\x00\x01t\x00\x00\x00\x00"),
		[]byte("\x00\x03\x00\x00\x00\x00\x00\x00\x00\x05\xff\xff\xff\xff\x7f\xff"+long+
			"\x00\x00\x00\x00\x00\x00\x00\x00"))
	if err != nil {
		t.Fatal(err)
	}
	commit := r.(*record.OffsetCommit)
	if commit.Group != "caf\uFFFD" || !strings.HasPrefix(commit.Value.Metadata, "\uFFFD\uFFFD") {
		t.Errorf("read as %q, metadata %.20q", commit.Group, commit.Value.Metadata)
	}
	if _, err := record.Parse(commit.AppendKey(nil), commit.AppendValue(nil)); err != nil {
		t.Errorf("written again: %v", err)
	}
}

// Every truncation of a value is an error, and trailing bytes are ignored.
func TestTruncatedValues(t *testing.T) {
	keys, values := goldens(t)
	for i, value := range values {
		if len(value) == 0 {
			continue
		}
		for cut := range len(value) {
			if _, err := record.Parse(keys[i], value[:cut]); !errors.Is(err, record.ErrMalformed) {
				t.Fatalf("%x cut to %d bytes: %v", value, cut, err)
			}
		}
		if _, err := record.Parse(keys[i], append(bytes.Clone(value), "behind"...)); err != nil {
			t.Fatalf("with something behind: %v", err)
		}
	}
}

// Overwriting the input does not change a parsed record.
func TestParseCopiesInput(t *testing.T) {
	keys, values := goldens(t)
	for i := range keys {
		r, err := record.Parse(keys[i], values[i])
		if err != nil {
			continue
		}
		second, _ := record.Parse(keys[i], values[i])
		clear(keys[i])
		clear(values[i])
		if diff := cmp.Diff(r, second, cmp.AllowUnexported(kmsg.Tags{})); diff != "" {
			t.Fatal(diff)
		}
	}
}

// TestKmsgAgrees compares the encoding with kmsg's.
func TestKmsgAgrees(t *testing.T) {
	leader, protocol, instance := "m", "range", "i"
	ours := &record.GroupMetadata{Group: "g", Value: &record.GroupMetadataValue{
		ProtocolType: "consumer", Generation: 4, Protocol: &protocol, Leader: &leader,
		CurrentStateTimestamp: 77, Members: []record.GroupMember{{MemberID: "m",
			GroupInstanceID: &instance, ClientID: "c", ClientHost: "/h", RebalanceTimeout: 5,
			SessionTimeout: 6, Subscription: []byte("s"), Assignment: []byte("a")}}}}
	var group kmsg.GroupMetadataValue
	if err := group.ReadFrom(ours.AppendValue(nil)); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(group.AppendTo(nil), ours.AppendValue(nil)) ||
		group.Members[0].ClientHost != "/h" {
		t.Errorf("a group is %+v", group)
	}
	key := kmsg.NewOffsetCommitKey()
	key.Version, key.Group, key.Topic, key.Partition = 1, "g", "t", 3
	commit := &record.OffsetCommit{Group: "g", Topic: "t", Partition: 3,
		Value: &record.OffsetCommitValue{Offset: 9, Metadata: "x", CommitTimestamp: 5,
			ExpireTimestamp: 8, TopicID: kafka.TopicID{1}}}
	if !bytes.Equal(key.AppendTo(nil), commit.AppendKey(nil)) {
		t.Errorf("the key of a commit is %x", commit.AppendKey(nil))
	}
	var value kmsg.OffsetCommitValue
	if err := value.ReadFrom(commit.AppendValue(nil)); err != nil || value.ExpireTimestamp != 8 ||
		value.Metadata != "x" || kafka.Offset(value.Offset) != 9 {
		t.Errorf("a commit is %+v, %v", value, err)
	}
}

// Parse never panics, and every record that it accepts round-trips.
func FuzzParse(f *testing.F) {
	keys, values := goldens(f)
	for i := range keys {
		f.Add(keys[i], values[i], values[i] == nil)
	}
	f.Fuzz(func(t *testing.T, key, value []byte, tombstone bool) {
		if tombstone {
			value = nil
		} else if value == nil {
			value = []byte{}
		}
		r, err := record.Parse(key, value)
		if err != nil {
			if !errors.Is(err, record.ErrMalformed) && !errors.Is(err, record.ErrUnknown) {
				t.Fatal(err)
			}
			return
		}
		second, err := record.Parse(r.AppendKey(nil), r.AppendValue(nil))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(r, second, cmp.AllowUnexported(kmsg.Tags{})); diff != "" {
			t.Fatal(diff)
		}
	})
}
