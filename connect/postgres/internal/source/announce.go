package source

import (
	"slices"

	"odradek/connect"
	"odradek/connect/internal/exact"
)

// A sink whose copy lacks rows names the snapshot command, and learns from exact.Snapshot that it
// has been run. Debezium's format shows neither end of an incremental snapshot.

// announce marks the batch's record with the index first, if there is one, as the job's first.
// It leaves a fresh table to announceSlot, because a sink reads only one of the headers.
func (s *source) announce(t *table, job *snapshotJob, first int) {
	whole := job.Condition == "" && job.Partition == 0
	if job.Requested && whole && !t.Fresh && first < len(s.batch.Records) {
		s.markSnapshot(first, "")
	}
}

// announceSlot marks a table's first record from a new slot with the table's name. Only a sink
// knows whether it has rows from an earlier slot, whose deletes since then have no events.
func (s *source) announceSlot(t *table, first int) {
	if t.Fresh && first < len(s.batch.Records) {
		s.markSnapshot(first, t.Name.Schema+"."+t.Name.Table)
		t.Fresh = false
		s.touched[t.Name] = true
	}
}

func (s *source) markSnapshot(record int, value string) {
	r := &s.batch.Records[record]
	header := connect.Header{Key: exact.Snapshot, Value: []byte(value)}
	r.Headers = append(slices.Clip(r.Headers), header)
}
