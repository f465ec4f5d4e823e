package manifest

import (
	"fmt"
	"time"

	"odradek/client/gateway"
)

const (
	// tailRecords is how many records Refresh reads first. The latest revision is nearly always among
	// them.
	tailRecords = 16
	// writeTimeout bounds Append.
	writeTimeout = 10 * time.Second
)

// ErrFormat means that the manifest cannot be read.
const ErrFormat gateway.PermanentError = "unreadable manifest"

// Log reads and appends the revisions in partition 0 of an application's LogTopic.
//
// Appending is a compare-and-swap without a lock. A writer reads up to the end of the log, and
// writes that offset into its manifest as the revision. If another writer was faster, the record
// lands at a later offset, and all readers ignore it. Each record has a unique key, so that
// compaction keeps them all.
//
// The log costs a topic per application. Offset metadata could not replace it, because it expires
// with the offsets and holds only 4 kB.
type Log struct {
	Gateway     gateway.Gateway
	Application string
	Writer      string // distinguishes concurrent writers

	// ID is the log's topic, and Latest the last revision that was read from it, or nil.
	ID     ID
	Latest *Manifest
	end    int64 // the offset up to which the log has been read

	omitted   map[string][]uint32 // the Omission.ID by topic
	sightings Sightings
	skipped   bool // Refresh has passed records, which omitted and sightings may lack
}

func (l *Log) partition() gateway.TopicPartition {
	return gateway.TopicPartition{Topic: LogTopic(l.Application)}
}

// Refresh reads the revisions that were appended since the last call. The argument id is the
// topic's current ID. The result may be stale if a deposed leader responds, but never goes back.
func (l *Log) Refresh(id ID) error {
	if id != l.ID {
		l.ID, l.Latest, l.end = id, nil, 0
		l.omitted = nil
		l.sightings = Sightings{}
	}
	ends, err := l.Gateway.ListOffsets(gateway.HighWatermark, []gateway.TopicPartition{l.partition()})
	if err != nil || ends[0] <= l.end {
		return err
	}
	starts, err := l.Gateway.ListOffsets(gateway.LogStartOffset,
		[]gateway.TopicPartition{l.partition()})
	if err != nil {
		return err
	}
	from, end := max(starts[0], l.end), ends[0]
	tail := max(from, end-tailRecords)
	latest, err := l.read(tail, end)
	if latest == nil && err == nil {
		latest, err = l.read(from, tail)
	} else if from < tail {
		l.skipped = true
	}
	if err != nil {
		return err
	} else if latest != nil && latest.FormatVersion > formatVersion {
		return fmt.Errorf("%w: topic %q has format %d, and this version reads up to %d; upgrade it",
			ErrFormat, l.partition().Topic, latest.FormatVersion, partsVersion)
	} else if latest != nil {
		l.Latest = latest
	}
	l.end = end
	return nil
}

// read returns the last revision in the range [from, end), or nil.
func (l *Log) read(from, end int64) (latest *Manifest, err error) {
	ranges := []gateway.Range{{TopicPartition: l.partition(), Start: from, End: end}}
	var value []byte
	err = Scan(l.Gateway, ranges, func(r gateway.Record) bool {
		if m := decode(r.Value); m == nil {
			l.addFacts(r)
		} else if m.Revision == r.Offset {
			latest = m
			value = append(value[:0], r.Value...)
		}
		return true
	})
	if err == nil && latest != nil && latest.FormatVersion == partsVersion {
		return l.readParts(value)
	}
	return latest, err
}

// addFacts notes a record that is not a revision.
func (l *Log) addFacts(r gateway.Record) {
	l.addOmissions(r.Value)
	l.sightings.add(r.Value)
}

// readSkipped notes the records that Refresh has passed.
func (l *Log) readSkipped() error {
	if !l.skipped {
		return nil
	}
	err := l.scanAll(l.addFacts)
	l.skipped = err != nil
	return err
}

// scanAll visits all records up to the last Refresh.
func (l *Log) scanAll(visit func(gateway.Record)) error {
	partitions := []gateway.TopicPartition{l.partition()}
	starts, err := l.Gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return err
	}
	ranges := []gateway.Range{{TopicPartition: l.partition(), Start: starts[0], End: l.end}}
	return Scan(l.Gateway, ranges, func(r gateway.Record) bool {
		visit(r)
		return true
	})
}

// Append tries to make m the successor of Latest, and reports whether it has succeeded. If it has
// not, it refreshes the log. After an error, the manifest may have been appended.
func (l *Log) Append(m *Manifest) (won bool, err error) {
	next := *m
	next.Revision = l.end
	next.Time = l.Gateway.Now().UnixMilli()
	encoded := next.encode()
	if len(encoded) > recordBytesMax {
		return l.appendInParts(&next, encoded)
	}
	return l.swap(&next, encoded)
}

// swap writes the record of a revision, and reports whether it has the revision's offset.
func (l *Log) swap(next *Manifest, value []byte) (won bool, err error) {
	offset, err := l.write(value, l.Gateway.Now())
	if err != nil {
		return false, err
	}
	if offset == next.Revision {
		l.Latest, l.end = next, next.Revision+1
		return true, nil
	}
	return false, l.Refresh(l.ID)
}

// write appends a record with a unique key, and returns its offset.
func (l *Log) write(value []byte, now time.Time) (offset int64, err error) {
	producer, err := l.Gateway.NewProducer(gateway.ProducerConfig{Timeout: writeTimeout})
	if err != nil {
		return 0, err
	}
	defer producer.Close()
	producer.Send(l.partition(), gateway.Record{Timestamp: now.UnixMilli(), Value: value,
		Key: fmt.Appendf(nil, "%d %s %d %x", l.end, l.Writer, now.UnixNano(), checksum(value))})
	result := producer.Commit(gateway.Generation{}, nil)
	if result.Err != nil {
		return 0, fmt.Errorf("write to topic %q: %w", l.partition().Topic, result.Err)
	}
	return result.Ends[0].Offset - 1, nil
}
