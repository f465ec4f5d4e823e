package batch

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/snappy"
	"pgregory.net/rapid"
)

// allAtOnce is a window size that fits every batch of these tests.
const allAtOnce = 1 << 30

// drawLong generates a compressed batch with up to a few hundred kilobytes of records. Some batches
// are valid; the others have corrupt records, corrupt compressed data or a wrong header.
func drawLong(t *rapid.T) Batch {
	builder := NewBuilder()
	for i := range rapid.IntRange(1, 6).Draw(t, "records") {
		delta := int32(i + rapid.SampledFrom([]int{0, 0, 0, 0, 0, 1}).Draw(t, "gap"))
		late := rapid.SampledFrom([]int{0, 0, 0, 0, 1, 300, -300, 1 << 30}).Draw(t, "late")
		builder.AppendAt(delta, casesNow+kafka.Timestamp(late), Record{Key: drawField(t, "key"),
			Value: drawField(t, "value"), Headers: []Header{{"h", drawField(t, "header")}}})
	}
	// 0 to 4 select a defect; 5 to 7 leave the batch intact
	wrong := rapid.IntRange(0, 7).Draw(t, "wrong")
	plain, h := builder.plain, builder.header
	h.lastOffsetDelta = h.recordCount - 1
	if wrong == 0 {
		corrupt(t, plain)
	}
	codec := Codec(rapid.IntRange(int(Gzip), int(Zstd)).Draw(t, "codec"))
	h.attributes |= Attributes(codec)
	packed := Compress(codec, DefaultLevel, plain)
	if codec == Snappy && rapid.Bool().Draw(t, "bare") {
		packed = snappy.Encode(nil, plain)
	}
	switch wrong {
	case 1:
		corrupt(t, packed)
	case 2:
		packed = packed[:rapid.IntRange(0, len(packed)).Draw(t, "length")]
	case 3:
		packed = append(packed, rapid.SliceOfN(rapid.Byte(), 1, 9).Draw(t, "more")...)
	case 4:
		h.recordCount++
		h.lastOffsetDelta++
	}
	return assemble(h, append(make([]byte, HeaderSize), packed...))
}

// corrupt changes one byte of b, with a bias towards the first and last 30 bytes.
func corrupt(t *rapid.T, b []byte) {
	at := rapid.IntRange(0, len(b)-1).Draw(t, "at")
	switch rapid.IntRange(0, 2).Draw(t, "end") {
	case 0:
		at = min(at%30, len(b)-1)
	case 1:
		at = len(b) - 1 - at%30
	}
	b[max(at, 0)] ^= byte(rapid.IntRange(1, 255).Draw(t, "flip"))
}

// drawField generates a key or value, which may be longer than the window.
func drawField(t *rapid.T, label string) []byte {
	switch rapid.IntRange(0, 5).Draw(t, label) {
	case 0:
		return nil
	case 1:
		unit := rapid.SliceOfN(rapid.Byte(), 1, 5).Draw(t, "unit")
		return bytes.Repeat(unit, rapid.IntRange(1, 2*sourceStep).Draw(t, "times")/len(unit)+1)
	}
	return rapid.SliceOfN(rapid.Byte(), 0, 9).Draw(t, "bytes")
}

func drawWindow(t *rapid.T) *Codecs {
	windows := []int{1, 40, 5000, sourceStep, 300_000}
	return &Codecs{window: rapid.SampledFrom(windows).Draw(t, "window")}
}

// The window size affects neither the verdict nor the resulting batch.
func TestValidateIsIndependentOfWindowSize(t *testing.T) {
	outcomes := map[string]int{}
	rapid.Check(t, func(t *rapid.T) {
		b := drawLong(t)
		r := rules(func(r *Rules) { r.MaxMessageBytes = 1 << 30 })
		r.Compression = Compression(rapid.IntRange(0, 5).Draw(t, "compression"))
		r.CompactedTopic = rapid.IntRange(0, 4).Draw(t, "compacted") == 0
		if rapid.IntRange(0, 3).Draw(t, "small") == 0 {
			r.MaxMessageBytes = len(b) + 100
		}
		r.Codecs = &Codecs{window: allAtOnce}
		want := Validate(bytes.Clone(b), r)
		r.Codecs = drawWindow(t)
		got := Validate(bytes.Clone(b), r)
		outcomes[fmt.Sprint(want.Error, " ", want.Rebuilt)]++
		if want.Rebuilt && got.Rebuilt {
			// Streaming compression may encode the same records differently.
			sameHeader(t, got.Batch, want.Batch)
			sameList(t, recordsOf(got.Batch, allAtOnce), recordsOf(want.Batch, allAtOnce))
			got.Batch, want.Batch = nil, nil
		}
		got.Reason, want.Reason = "", "" // with several faults, either may be found first
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatal(diff)
		}
	})
	t.Log(outcomes)
	if len(outcomes) < 4 {
		t.Errorf("the batches are all alike: %v", outcomes)
	}
}

func sameHeader(t *rapid.T, got, want Batch) {
	a, b := got.header(), want.header()
	if a != b || got.Check() != nil {
		t.Fatalf("header %+v instead of %+v", a, b)
	}
}

func sameList(t *rapid.T, got, want []string) {
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatal(diff)
	}
}

// recordsOf lists a batch's records, followed by whether the iteration succeeded.
func recordsOf(b Batch, window int) (list []string) {
	records := b.Records(Limits{Codecs: &Codecs{window: window}})
	for records.Next() {
		r := records.Record()
		line := fmt.Sprintf("%d %d %s %s", r.OffsetDelta, r.TimestampDelta, brief(r.Key),
			brief(r.Value))
		for _, h := range r.Headers { // a corrupted record may still parse, with another header count
			line += " " + brief(h.Value)
		}
		list = append(list, line)
	}
	return append(list, fmt.Sprint("sound: ", records.Err() == nil))
}

// brief returns a short fingerprint of a field.
func brief(field []byte) string {
	return fmt.Sprintf("%t-%d-%x", field == nil, len(field), sha256.Sum256(field))
}

// outlinesOf is like recordsOf, but lists outlines.
func outlinesOf(b Batch, codecs *Codecs, each func(*Outline)) (list []string, o Outlines) {
	var block [3]Outline
	o = b.Outlines(codecs, DefaultDecompressedMax)
	for some := o.Next(block[:]); len(some) > 0; some = o.Next(block[:]) {
		for i := range some {
			list = append(list, fmt.Sprintf("%d %d %s %t at %d to %d", some[i].OffsetDelta,
				some[i].TimestampDelta, brief(some[i].Key), some[i].Tombstone, some[i].from, some[i].to))
			each(&some[i])
		}
	}
	return append(list, fmt.Sprint("sound: ", o.Err() == nil)), o
}

// Records, Outlines, Thin and Find return the same results for every window size.
func TestRecordsAreIndependentOfWindowSize(t *testing.T) {
	suite.QuickChecks(t, 20)
	rapid.Check(t, func(t *rapid.T) {
		b := drawLong(t)
		codecs := drawWindow(t)
		want := recordsOf(b, allAtOnce)
		got := recordsOf(b, codecs.window)
		if sound := want[len(want)-1]; sound != got[len(got)-1] {
			t.Fatalf("all at once: %s; through a window: %s", sound, got[len(got)-1])
		}
		if want[len(want)-1] != "sound: true" {
			return // a small window may yield records before it reaches the corruption
		}
		sameList(t, got, want)

		var all, some Selection
		selectOdd := func(s *Selection) func(*Outline) {
			return func(o *Outline) {
				if o.OffsetDelta%2 == 1 {
					s.Keep(o)
				}
			}
		}
		whole := &Codecs{window: allAtOnce}
		list, one := outlinesOf(b, whole, selectOdd(&all))
		parts, other := outlinesOf(b, codecs, selectOdd(&some))
		sameList(t, parts, list)
		if some.Count() > 0 {
			horizons := []kafka.Timestamp{kafka.NoTimestamp, casesNow + 77}
			horizon := rapid.SampledFrom(horizons).Draw(t, "horizon")
			wanted := whole.Thin(nil, b, &one, &all, horizon)
			thinned := codecs.Thin(nil, b, &other, &some, horizon)
			sameHeader(t, thinned, wanted)
			sameList(t, recordsOf(thinned, allAtOnce), recordsOf(wanted, allAtOnce))
		}

		wanted := kafka.Offset(rapid.IntRange(0, 7).Draw(t, "offset"))
		match := func(o kafka.Offset, _ kafka.Timestamp) bool { return o >= wanted }
		offset, at, err := b.Find(whole, match) // fails if the offsets contradict the header
		if o, a, e := b.Find(codecs, match); o != offset || a != at || (e == nil) != (err == nil) {
			t.Fatalf("found %d at %d, %v; instead of %d at %d, %v", o, a, e, offset, at, err)
		}
	})
}
