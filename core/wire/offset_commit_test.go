package wire

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// Parsing into a reused request gives the same result as kmsg, and does not modify strings that
// were retained from the previous request.
func TestParseOffsetCommitAgainstKmsg(t *testing.T) {
	api, _ := Lookup(KeyOffsetCommit)
	request := kmsg.NewPtrOffsetCommitRequest()
	for version := api.ServedFrom; version <= api.Max; version++ {
		rapid.Check(t, func(t *rapid.T) {
			drawn := kmsg.NewPtrOffsetCommitRequest()
			fillRandom(t, drawn)
			drawn.Version = version
			body := drawn.AppendTo(nil)
			want := kmsg.NewPtrOffsetCommitRequest()
			want.Version = version
			if err := want.ReadFrom(body); err != nil {
				t.Fatal(err)
			}
			kept := request.InstanceID
			before := textOrEmpty(kept)
			if err := ParseOffsetCommit(request, version, body); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(decodeTexts(want), request, asKmsg()); diff != "" {
				t.Fatalf("v%d: -kmsg +ours\n%s", version, diff)
			}
			if textOrEmpty(kept) != before {
				t.Fatal("a string of the last request was changed")
			}
			short := rapid.IntRange(0, len(body)-1).Draw(t, "short")
			other := kmsg.NewPtrOffsetCommitRequest()
			if err := ParseOffsetCommit(other, version, body[:short]); !errors.Is(err, ErrMalformed) {
				t.Fatalf("v%d: %d of %d bytes: %v", version, short, len(body), err)
			}
		})
	}
}

func TestParseOffsetCommitRejectsMalformed(t *testing.T) {
	withTopics := func(topics int, then string) []byte {
		body := append(unhex(t, "01 ffffffff 01 00"), appendUvarint(nil, uint32(topics+1))...)
		return append(body, then...)
	}
	for _, c := range []struct {
		name    string
		version int16
		body    []byte
		want    error
	}{
		{"null group", 7, unhex(t, "ffff ffffffff 0000 ffff 00000000"), ErrMalformed},
		{"null topics", 9, unhex(t, "01 ffffffff 01 00 00 00"), ErrMalformed},
		{"2 GiB of topics", 7, unhex(t, "0000 ffffffff 0000 ffff 7fffffff 0000"), ErrMalformed},
		{"too many topics", 9,
			withTopics(KmsgElementsMax+1, strings.Repeat("\x01\x01\x00", KmsgElementsMax+1)+"\x00"),
			ErrTooLarge},
		{"too many partitions", 9, append(append(withTopics(1, "\x01"),
			appendUvarint(nil, KmsgElementsMax+2)...), make([]byte, 18*(KmsgElementsMax+1)+2)...),
			ErrTooLarge},
	} {
		err := ParseOffsetCommit(kmsg.NewPtrOffsetCommitRequest(), c.version, c.body)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

// oneCommit returns the body of a request that commits one offset.
func oneCommit(version int16) []byte {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Version, q.Group, q.MemberID = version, "readers", "reader-1"
	partition := kmsg.OffsetCommitRequestTopicPartition{Offset: 5, Metadata: kmsg.StringPtr("x")}
	q.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "orders", TopicID: [16]byte{1},
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{partition}}}
	return q.AppendTo(nil)
}

func TestRepeatedCommitAllocatesNothing(t *testing.T) {
	for _, version := range []int16{2, 7, 9, 10} {
		body, q := oneCommit(version), kmsg.NewPtrOffsetCommitRequest()
		if got := testing.AllocsPerRun(100, func() {
			if err := ParseOffsetCommit(q, version, body); err != nil {
				t.Fatal(err)
			}
		}); got != 0 {
			t.Errorf("v%d: %v allocations", version, got)
		}
	}
}

func FuzzParseOffsetCommit(f *testing.F) {
	for _, version := range []int16{2, 7, 8, 9, 10} {
		f.Add(version, oneCommit(version))
	}
	f.Fuzz(func(t *testing.T, version int16, body []byte) {
		got := kmsg.NewPtrOffsetCommitRequest()
		if !lookup(KeyOffsetCommit).Serves(version) || ParseOffsetCommit(got, version, body) != nil {
			return
		}
		want := kmsg.NewPtrOffsetCommitRequest()
		want.Version = version
		if err := want.ReadFrom(body); err != nil {
			t.Fatalf("we read what kmsg does not: %v", err)
		}
		if diff := cmp.Diff(decodeTexts(want), got, asKmsg()); diff != "" {
			t.Fatalf("v%d: -kmsg +ours\n%s", version, diff)
		}
	})
}

func BenchmarkParseOffsetCommit(b *testing.B) {
	body, q := oneCommit(9), kmsg.NewPtrOffsetCommitRequest()
	b.ReportAllocs()
	for b.Loop() {
		if err := ParseOffsetCommit(q, 9, body); err != nil {
			b.Fatal(err)
		}
	}
}
