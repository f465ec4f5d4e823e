package storage

import (
	"fmt"
	"strings"
	"testing"

	"odradek/client/admin/tiered"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
)

func TestRemedyKeepsIntactRecords(t *testing.T) {
	for _, c := range []struct {
		localStart kafka.Offset
		err        error
		want       string
	}{
		{30, env.ErrNotExist, "loses only"},
		{15, env.ErrNotExist, "loses only"},
		{10, remote.ErrCorrupt, "copies the records"},
		{kafka.NoOffset, remote.ErrCorrupt, "--accept-loss"},
		{30, env.ErrArchived, "retrieve"},
		{kafka.NoOffset, env.ErrArchived, "retrieve"},
	} {
		got := remedyFor("t", tiered.Verdict{LocalStart: c.localStart},
			tiered.Fault{Base: 10, End: 20, Err: c.err})
		repairs := strings.Contains(got, "`odradek remote repair t`")
		if !strings.Contains(got, c.want) || repairs == (c.err == env.ErrArchived) {
			t.Errorf("%+v: %s", c, got)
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
