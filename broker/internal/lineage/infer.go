package lineage

import (
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// Evidence infers from a log's content how much of it is committed, for a directory without the
// file. Two rules hold for Apache Kafka and for every release:
//
//   - A leader appends metadata records only after the first batch of its epoch is committed.
//   - A broker is unfenced only after it has applied its registration.
type Evidence struct {
	// End is an offset: every batch that begins before it is committed.
	End kafka.Offset
	// epoch is that of the last batch, and begun the end of its first one.
	epoch kafka.LeaderEpoch
	begun kafka.Offset
}

// NewEvidence returns the evidence of a snapshot.
func NewEvidence(snapshot image.Provenance) *Evidence {
	return &Evidence{End: snapshot.LastOffset + 1, epoch: snapshot.LeaderEpoch}
}

// Add takes the next batch after the snapshot.
func (e *Evidence) Add(b batch.Batch) error {
	if b.IsControl() {
		if b.LeaderEpoch() > e.epoch {
			e.epoch, e.begun = b.LeaderEpoch(), b.NextOffset()
		}
		return nil
	}
	e.End = max(e.End, e.begun)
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
