package fetch

import (
	"testing"

	"odradek/core/env"
	"odradek/core/log"
)

// Pinning and unpinning are idempotent. A single local leg is sent immediately and needs no pin.
func TestFetchPinsFilesOnce(t *testing.T) {
	f := &pinCountingFile{}
	h := &Handler{}
	all := &fetch{handler: h, entries: make([]fetchEntry, 2), legs: make([]fetchLeg, 2)}
	for i := range all.legs {
		all.legs[i] = fetchLeg{fetch: all, handler: h, entries: []int{i}}
		all.entries[i].outcome.records = log.Range{File: f, Length: int64(i)}
	}
	leg := &all.legs[1]
	if leg.isOnlyLocalLeg() {
		t.Error("there is another leg")
	}
	leg.pin()
	leg.pin()
	all.legs[0].pin() // it has no records
	if f.pins != 1 {
		t.Errorf("%d pins", f.pins)
	}
	all.releaseRecords()
	all.releaseRecords()
	if f.pins != 0 {
		t.Errorf("%d pins are left", f.pins)
	}
	all.legs[0].entries = nil
	if !leg.isOnlyLocalLeg() {
		t.Error("there is no other leg")
	}
	leg.handler = &Handler{}
	if leg.isOnlyLocalLeg() {
		t.Error("a remote leg counts as local")
	}
}

// pinCountingFile is a file that counts its pins.
type pinCountingFile struct {
	env.File
	pins int
}

func (f *pinCountingFile) Pin() { f.pins++ }

func (f *pinCountingFile) Unpin() { f.pins-- }
