package tiering

import (
	"math/rand/v2"
	"testing"

	"odradek/core/remote"
)

func TestMergesBoundSegmentsAndUploads(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	l := &limits{segmentBytes: remote.SegmentBytes, mergedMin: mergedMin}
	for name, size := range map[string]func() int64{
		"equal":  func() int64 { return 200 },
		"skewed": func() int64 { return 100 << random.IntN(14) },
	} {
		var entries []remote.Entry
		var written, uploaded int64
		for range 100_000 {
			if count := mergeCount(entries, l, func(remote.Entry) bool { return true }); count > 0 {
				kept := len(entries) - count
				merged := (&remote.Manifest{Entries: entries[kept:]}).Total()
				entries = append(entries[:kept], merged)
				uploaded += merged.Bytes
			}
			e := remote.Entry{Bytes: size()}
			entries = append(entries, e)
			written += e.Bytes
			uploaded += e.Bytes
		}
		if uploaded > 9*written || int64(len(entries)) > 40+written>>20 {
			t.Errorf("%s: %d bytes take %d segments and %d uploaded bytes", name, written, len(entries),
				uploaded)
		}
	}
}
