package mirror

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// mapTopic is a compacted topic in the target cluster with one record for each segment of each
	// offset map. Segments are written after their records have committed, and are valid whichever
	// task writes them, so they need neither transactions nor fencing.
	mapTopic = "mm2-offset-maps.internal"
	// bufferedSegmentsMax bounds the segments that wait to be written.
	bufferedSegmentsMax = 1 << 17
)

func mapWriterOptions() []kgo.Opt {
	return []kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MaxBufferedRecords(bufferedSegmentsMax), kgo.ProducerBatchCompression(kgo.NoCompression())}
}

// mapID identifies an offset map. A recreated topic on either side starts a new one.
type mapID struct {
	Source, Target kadm.TopicID
	Partition      int32
}

func (id mapID) opposite() mapID { return mapID{id.Target, id.Source, id.Partition} }

// offsetMap is a map with the identity of the two logs that it describes.
type offsetMap struct {
	segmentMap
	witnesses
}

type witnesses struct {
	Source sourceWitness
	Target targetWitness
}

// checkTarget verifies that a log with the given end offset still has the mapped copies.
func (m *offsetMap) checkTarget(ctx context.Context, log *partitionLog, end int64) error {
	if last, _ := m.last(); last.TargetEnd > end {
		return targetLoss(last.TargetEnd)
	}
	return m.Target.check(ctx, log)
}

// segmentKey is the key of a record in mapTopic. Its value is a mapSegment, followed by the
// map's witnesses unless version 0.3 wrote it. All are big-endian.
// Readers ignore versions other than 0.
type segmentKey struct {
	Version int16
	Map     mapID
	Start   int64
}

func segmentRecord(id mapID, start int64, segment *mapSegment, w witnesses) *kgo.Record {
	r := &kgo.Record{Topic: mapTopic}
	// cannot fail: the type has a fixed size
	r.Key, _ = binary.Append(nil, binary.BigEndian, segmentKey{Map: id, Start: start})
	if segment != nil {
		// cannot fail: the type has a fixed size
		r.Value, _ = binary.Append(nil, binary.BigEndian, segment)
		r.Value, _ = binary.Append(r.Value, binary.BigEndian, w) // likewise
	}
	return r
}

// mapReader holds the offset maps in one cluster's mapTopic. The zero value has read nothing.
type mapReader struct {
	maps map[mapID]*offsetMap
	// targets holds the keys of maps without their Source.
	targets map[mapID]bool
	topicID kadm.TopicID
	last    sourceWitness
}

// catchUp reads mapTopic to its end. It starts again if the topic was recreated or restored.
func (m *mapReader) catchUp(ctx context.Context, c *cluster) error {
	if !c.Topics.Has(mapTopic) {
		return nil
	}
	log := c.Log(mapTopic, 0)
	err := m.last.check(ctx, log)
	_, diverged := errors.AsType[divergence](err)
	if diverged || m.maps == nil || log.ID != m.topicID {
		*m = mapReader{maps: map[mapID]*offsetMap{}, targets: map[mapID]bool{}, topicID: log.ID}
		err = nil
	}
	if err == nil {
		err = log.Scan(ctx, m.last.Next, m.apply)
	}
	if err != nil {
		return fmt.Errorf("read topic %s: %w", mapTopic, err)
	}
	return nil
}

// apply adds a record to the maps. It ignores a malformed record, because a missing segment only
// makes translation less precise.
func (m *mapReader) apply(r *kgo.Record) {
	m.last = witnessOf(r)
	var key segmentKey
	if _, err := binary.Decode(r.Key, binary.BigEndian, &key); err != nil || key.Version != 0 {
		return
	}
	offsets := cmp.Or(m.maps[key.Map], new(offsetMap))
	var segment *mapSegment
	if r.Value != nil {
		segment = new(mapSegment)
		size, err := binary.Decode(r.Value, binary.BigEndian, segment)
		if err != nil || segment.Start != key.Start {
			return
		}
		if _, err := binary.Decode(r.Value[size:], binary.BigEndian, &offsets.witnesses); err != nil {
			offsets.witnesses = witnesses{}
		}
	}
	offsets.apply(key.Start, segment)
	m.maps[key.Map] = offsets
	m.targets[mapID{Target: key.Map.Target, Partition: key.Map.Partition}] = true
}
