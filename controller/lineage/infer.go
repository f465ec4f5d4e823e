package lineage

import (
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// Evidence infers from a log's content how much of it is committed, for a directory that lacks the
// lineage file. It relies on two rules, which hold for Apache Kafka and for every Odradek release:
//
//   - A leader appends metadata records only after the first batch of its epoch is committed.
//   - A broker is unfenced only after it has applied its registration.
type Evidence struct {
	// End bounds the committed prefix: every batch that starts before this offset is committed.
	End kafka.Offset
	// epoch is the leader epoch of the last batch. firstBatchEnd is the end offset of that epoch's
	// first batch.
	epoch         kafka.LeaderEpoch
	firstBatchEnd kafka.Offset
}

// NewEvidence returns an Evidence that starts at a snapshot.
func NewEvidence(snapshot image.Provenance) *Evidence {
	return &Evidence{End: snapshot.LastOffset + 1, epoch: snapshot.LeaderEpoch}
}

// Add processes the next batch after the snapshot.
func (e *Evidence) Add(b batch.Batch) error {
	if b.IsControl() {
		if b.LeaderEpoch() > e.epoch {
			e.epoch, e.firstBatchEnd = b.LeaderEpoch(), b.NextOffset()
		}
		return nil
	}
	e.End = max(e.End, e.firstBatchEnd)
	records := b.Records(batch.Limits{})
	for records.Next() {
		entry, err := record.Parse(records.Record().Value)
		if err != nil {
			return err
		}
		if r, ok := entry.(*record.BrokerRegistrationChangeRecord); ok && r.Fenced == record.Clear {
			e.End = max(e.End, kafka.Offset(r.BrokerEpoch)+1)
		}
	}
	return records.Err()
}
