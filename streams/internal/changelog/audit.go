package changelog

import (
	"bytes"
	"errors"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/store"
)

// audit finds the deleted keys of a global store that is in doubt and whose topic changes too fast
// for two restores to agree. A second reader lists the topic's keys, while the store keeps
// following the topic's end and so misses no further tombstone. Compaction removes a key's records
// before its tombstone, so a key whose tombstone the store has missed is not on the list.
//
// The list is held in memory, which is why an audit is the last resort.
type audit struct {
	store   *Store
	reader  gateway.Reader
	started bool // false again whenever the store may have missed another tombstone

	ends    map[gateway.TopicPartition]int64 // how far to read the partitions that are left
	listed  map[string]bool                  // false if the key's last record is a tombstone
	written map[string]bool                  // the keys that the store has received since the start
}

// requestAudit starts or restarts the audit of a store, which is not restored until that ends.
func (r *Restorer) requestAudit(s *Store) {
	if r.audit == nil {
		r.Logger.Warn("compaction removes tombstones faster than a global table can be restored, so "+
			"its keys are checked in memory; raise the topic's delete.retention.ms",
			"store", s.Spec.Name, "topic", s.logs[0].Topic)
		r.audit, s.audited = &audit{store: s}, true
	}
	r.audit.started = false
}

func (r *Restorer) endAudit() {
	if r.audit.reader != nil {
		r.audit.reader.Close()
	}
	r.audit.store.audited, r.audit.store.repeats, r.audit = false, 0, nil
}

func (r *Restorer) startAudit() (err error) {
	a := r.audit
	if a.reader == nil {
		topicID := func(string) [16]byte { return a.store.logs[0].topicID }
		if a.reader, err = r.Gateway.NewReader(gateway.ReaderConfig{TopicID: topicID}); err != nil {
			return err
		}
	}
	a.started, a.ends = true, map[gateway.TopicPartition]int64{}
	a.listed, a.written = map[string]bool{}, map[string]bool{}
	for _, l := range a.store.logs {
		if l.checkpoint.Offset > l.logStartOffset {
			a.ends[l.TopicPartition] = l.checkpoint.Offset
			a.reader.Assign(l.TopicPartition, l.logStartOffset)
		}
	}
	return nil
}

// pollAudit lists the keys that arrive within timeout, and completes the audit after the last one.
func (r *Restorer) pollAudit(timeout time.Duration) error {
	a := r.audit
	if !a.started {
		return r.startAudit()
	}
	batches, err := a.reader.Poll(timeout)
	for _, batch := range batches {
		if errors.Is(batch.Err, gateway.ErrOffsetOutOfRange) {
			r.Unfollow(a.store)
			return nil
		} else if batch.Err != nil {
			return batch.Err
		}
		for _, record := range batch.Records {
			if record.Key != nil {
				record = a.store.Spec.InlineIDs(record)
				a.listed[string(a.store.Spec.StoredKey(record.Key))] = record.Value != nil
			}
		}
		// A key is also missing from the list if a record that the store has yet to read replaced it.
		l := r.logs[batch.TopicPartition]
		l.target = max(l.target, batch.LastStableOffset)
		if batch.Next >= a.ends[l.TopicPartition] {
			delete(a.ends, l.TopicPartition)
			a.reader.Unassign(l.TopicPartition)
		}
	}
	if err != nil || len(a.ends) > 0 {
		return err
	}
	return r.sweep()
}

// sweep deletes the keys that the audit has not found, and resolves the store's doubts.
func (r *Restorer) sweep() error {
	a, s := r.audit, r.audit.store
	var deleted []store.Record
	s.Range(nil, nil, func(key, _ []byte, _ int64) bool {
		if !a.listed[string(key)] && !a.written[string(key)] {
			deleted = append(deleted, store.Record{Key: bytes.Clone(key)})
		}
		return true
	})
	if err := r.write(s.logs[0], deleted); err != nil {
		return err
	}
	r.Applied(s, deleted)
	for _, l := range s.logs {
		if err := r.resolveDoubt(l); err != nil {
			return err
		}
	}
	r.endAudit()
	return nil
}
