package source

import (
	"slices"

	"odradek/connect"
	"odradek/connect/internal/exact"
	"odradek/connect/postgres/internal/source/replication"
)

// A sink whose copy lacks rows names the snapshot command, and learns from exact.Snapshot that it
// has been run. Debezium's format shows neither end of an incremental snapshot.

func (j *snapshotJob) announced() bool {
	return j.Requested && j.Condition == "" && j.Partition == 0
}

// announce marks the batch's record with the index first, if there is one, as the job's first.
func (s *source) announce(job *snapshotJob, first int) {
	if job.announced() && first < len(s.batch.Records) {
		r := &s.batch.Records[first]
		r.Headers = append(slices.Clip(r.Headers), connect.Header{Key: exact.Snapshot, Value: []byte{}})
	}
}

// announceChunk must follow the rows of a chunk, which begin at the index first.
func (s *source) announceChunk(t *table, first int) {
	run := t.run
	if run.Chunk.emptyTable {
		event := &replication.Message{Kind: replication.Truncate, LSN: s.position.lsn}
		_ = s.batch.Change(t.scan.events, event) // it decodes nothing, and so cannot fail
	}
	if run.Chunk.emptyTable || run.Rows == 0 {
		s.announce(run.snapshotJob, first)
	}
}
