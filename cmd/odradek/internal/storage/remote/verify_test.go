package remote

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/internal/tiered"
	"odradek/internal/tiered/remote"
)

func TestRemedyKeepsLocalRecords(t *testing.T) {
	for _, c := range []struct {
		localStart kafka.Offset
		err        error
		want       string
	}{
		{30, env.ErrNotExist, "--before 20`"},
		{15, env.ErrNotExist, "from offset 15, which are still local"},
		{10, env.ErrNotExist, "none is needed"},
		{10, remote.ErrCorrupt, "delete the object"},
		{kafka.NoOffset, remote.ErrCorrupt, "--bootstrap"},
	} {
		got := remedyFor("t", tiered.Verdict{LocalStart: c.localStart},
			tiered.Fault{Base: 10, End: 20, Err: c.err})
		if !strings.Contains(got, c.want) || strings.Contains(got, "--before") == (c.localStart == 10) {
			t.Errorf("%+v: %s", c, got)
		}
	}
	for localStart, want := range map[kafka.Offset]string{0: "disable tiering", -1: "--accept-loss"} {
		got := remedyFor("t", tiered.Verdict{LocalStart: localStart, Mirror: true},
			tiered.Fault{Base: 10, End: 20, Err: env.ErrNotExist})
		if !strings.Contains(got, want) || strings.Contains(got, "delete-records") {
			t.Errorf("a mirror with the local start %d: %s", localStart, got)
		}
	}
	page := tiered.Fault{Base: 10, End: 20, Err: env.ErrNotExist, Page: true}
	if got := remedyFor("t", tiered.Verdict{}, page); !strings.Contains(got, "disable tiering") {
		t.Errorf("a page: %s", got)
	}
	for _, localStart := range []kafka.Offset{kafka.NoOffset, 0, 15, 30} {
		got := remedyFor("t", tiered.Verdict{LocalStart: localStart}, page)
		if !strings.Contains(got, "`odradek remote restore t --accept-loss`") {
			t.Errorf("a page with the local start %d: %s", localStart, got)
		}
	}
}

func TestOffloadedRecordsMustBeInTheManifest(t *testing.T) {
	// The leader has offloaded the offsets 10 to 19.
	for manifest, want := range map[[2]kafka.Offset]string{
		{10, 20}: "", {0, 30}: "", {0, 0}: "10-20 ", {0, 5}: "10-20 ",
		{25, 30}: "10-20 ", {12, 18}: "10-12 18-20 ",
	} {
		v, got := tiered.Verdict{Start: manifest[0], End: manifest[1]}, ""
		v.Cover(10, 20)
		for _, f := range v.Faults {
			got += fmt.Sprintf("%d-%d ", f.Base, f.End)
		}
		if got != want {
			t.Errorf("manifest %v: faults %q; want %q", manifest, got, want)
		}
	}
	for err, want := range map[error]int{remote.ErrCorrupt: 2, remote.ErrFormat: 1} {
		v := tiered.Verdict{Start: -1, End: -1, Faults: []tiered.Fault{{Base: -1, End: -1, Err: err}}}
		if v.Cover(10, 20); len(v.Faults) != want {
			t.Errorf("manifest with %v: faults %v", err, v.Faults)
		}
	}
}
