package offsets

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/jsontext"
)

// Snapshot is the immutable set of one connector's offsets.
type Snapshot struct {
	topic, connector string
	topicID          [16]byte
	partitions       int32
	entries          map[string]entry // keyed by the result of encodeKey
	custody          custody
	destination      destination
	deployment       Deployment // of the group whose name is connector
	ledger, memory   map[string][]byte
}

// location is the partition and exact key of a stored offset. Another writer may have encoded the
// key differently, and the topic may have gained partitions, so an update reuses the location to
// replace the old record.
type location struct {
	partition int32
	key       string
}

type entry struct {
	location
	source    connect.SourceOffset
	stored    Stored
	timestamp int64
	err       error // the value is malformed
}

// Read reads the topic up to its high watermarks, and so waits for open transactions. It fails
// after timeout without progress. A deposed leader can make the result stale.
func Read(g gateway.Gateway, topic, connector string, timeout time.Duration) (*Snapshot, error) {
	return read(g, topic, connector, timeout, func(p []gateway.TopicPartition) ([]int64, error) {
		return g.ListOffsets(gateway.HighWatermark, p)
	})
}

// Peek is like Read, but omits everything from the first open transaction on, instead of waiting.
func Peek(g gateway.Gateway, topic, connector string, timeout time.Duration) (*Snapshot, error) {
	return read(g, topic, connector, timeout, func(p []gateway.TopicPartition) ([]int64, error) {
		return g.ListOffsets(gateway.LastStableOffset, p)
	})
}

// ReadFinal is like Read, but its result is never stale. It writes a tombstone to each partition
// and reads up to it; a deposed leader cannot acknowledge that write. The caller must first fence
// the connector's earlier tasks.
func ReadFinal(g gateway.Gateway, topic, connector string, timeout time.Duration) (
	*Snapshot, error,
) {
	const key = `["",{"odradek":"barrier"}]` // well formed, and no connector has this name
	return read(g, topic, connector, timeout, func(all []gateway.TopicPartition) ([]int64, error) {
		producer, err := g.NewProducer(gateway.ProducerConfig{Timeout: timeout})
		if err != nil {
			return nil, err
		}
		defer producer.Close()
		for _, p := range all {
			producer.Send(p, gateway.Record{Key: []byte(key), Timestamp: g.Now().UnixMilli()})
		}
		result, ends := producer.Commit(gateway.Generation{}, nil), make([]int64, len(all))
		for _, end := range result.Ends {
			ends[end.Partition] = end.Offset
		}
		return ends, result.Err
	})
}

// endFinder returns the offset up to which each partition must be read.
type endFinder func([]gateway.TopicPartition) ([]int64, error)

func read(g gateway.Gateway, topic, connector string, timeout time.Duration, findEnds endFinder) (
	*Snapshot, error,
) {
	described, err := g.DescribeTopics([]string{topic})
	if err != nil {
		return nil, err
	}
	s := &Snapshot{topic: topic, connector: connector, partitions: described[0].Partitions,
		topicID: described[0].ID, entries: map[string]entry{}, ledger: map[string][]byte{},
		memory: map[string][]byte{}}
	if s.partitions == 0 {
		return nil, fmt.Errorf("offset topic %s does not exist; a worker creates it at startup", topic)
	}
	latest := map[location]gateway.Record{}
	name := jsontext.AppendString(nil, connector)
	err = s.scan(g, timeout, findEnds, func(partition int32, r gateway.Record) {
		if !bytes.Contains(r.Key, name) {
			return
		}
		if at := (location{partition, string(r.Key)}); r.Value == nil {
			delete(latest, at)
		} else {
			latest[at] = r.Clone()
		}
	})
	if err != nil {
		return nil, fmt.Errorf("read offset topic %s: %w", topic, err)
	}
	for at, r := range latest {
		s.add(at, r)
	}
	return s, nil
}

func (s *Snapshot) scan(
	g gateway.Gateway, timeout time.Duration, findEnds endFinder, visit func(int32, gateway.Record),
) error {
	partitions := make([]gateway.TopicPartition, s.partitions)
	for i := range partitions {
		partitions[i] = gateway.TopicPartition{Topic: s.topic, Partition: int32(i)}
	}
	starts, err := g.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return err
	}
	ends, err := findEnds(partitions)
	if err != nil {
		return err
	}
	reader, err := g.NewReader(gateway.ReaderConfig{})
	if err != nil {
		return err
	}
	defer reader.Close()
	remaining := 0
	for i, p := range partitions {
		if starts[i] < ends[i] {
			reader.Assign(p, starts[i])
			remaining++
		}
	}
	for progress := g.Now(); remaining > 0; {
		if g.Now().Sub(progress) > timeout {
			return fmt.Errorf("no progress for %v; a broker is down or a transaction is open", timeout)
		}
		batches, err := reader.Poll(timeout)
		if err != nil {
			return err
		}
		for _, batch := range batches {
			if batch.Err != nil {
				return batch.Err
			}
			for _, r := range batch.Records {
				visit(batch.Partition, r)
			}
			if progress = g.Now(); batch.Next >= ends[batch.Partition] {
				reader.Unassign(batch.TopicPartition)
				remaining--
			}
		}
	}
	return nil
}

// add records the offset in r, unless the snapshot has a newer one for the same source partition.
// The result does not depend on the order of calls.
func (s *Snapshot) add(at location, r gateway.Record) {
	partition, ok := decodeKey([]byte(at.key), s.connector)
	if !ok {
		s.addNote(at, r)
		return
	}
	e := entry{location: at, stored: storedOf(at, r), timestamp: r.Timestamp}
	e.source.Partition = partition
	e.source.Offset, e.err = decodeObject(r.Value)
	key, _ := encodeKey(s.connector, partition) // decoded JSON always encodes
	old, exists := s.entries[string(key)]
	if !exists || cmp.Or(cmp.Compare(e.timestamp, old.timestamp),
		cmp.Compare(e.partition, old.partition), cmp.Compare(e.key, old.key)) > 0 {
		s.entries[string(key)] = e
	}
}

// All returns the offsets, sorted by key. A malformed one is nil, so that it can still be reset.
func (s *Snapshot) All() (all []connect.SourceOffset) {
	for _, key := range slices.Sorted(maps.Keys(s.entries)) {
		all = append(all, s.entries[key].source)
	}
	return all
}

// Check returns an error if an offset is malformed, or if the offsets have moved elsewhere.
func (s *Snapshot) Check() error {
	if to, moved := s.MovedTo(); moved {
		return fmt.Errorf("%w: the connector's offsets have moved to topic %s of group %s, and "+
			"cannot be taken back from there; if ACLs hide that group's topics, grant access; "+
			"otherwise stop the connector, then alter or reset its offsets",
			gateway.ErrInvalid, to.OffsetTopic, to.Group)
	}
	for _, key := range slices.Sorted(maps.Keys(s.entries)) {
		if s.entries[key].err != nil {
			return fmt.Errorf("offset %s in topic %s: %w: not a JSON object; stop the connector, "+
				"then alter or reset its offsets", key, s.topic, gateway.ErrInvalid)
		}
	}
	return nil
}

// Encode returns the record, without a timestamp, that stores or deletes an offset.
func (s *Snapshot) Encode(o connect.SourceOffset) (
	to gateway.TopicPartition, r gateway.Record, err error,
) {
	if r.Key, err = encodeKey(s.connector, o.Partition); err == nil && o.Offset != nil {
		r.Value, err = appendObject(nil, o.Offset)
	}
	if err != nil {
		return to, r, fmt.Errorf("source offset: %w: %w", gateway.ErrInvalid, err)
	}
	to = gateway.TopicPartition{Topic: s.topic, Partition: gateway.Partition(r.Key, s.partitions)}
	if e, exists := s.entries[string(r.Key)]; exists {
		to.Partition, r.Key = e.partition, []byte(e.key)
	}
	return to, r, nil
}
