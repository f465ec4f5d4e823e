package mirror

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect/mirror/internal/offsetmap"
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

// segmentKey is the key of a record in mapTopic, and offsetmap.Segment its value. Both are
// big-endian. Readers ignore versions other than 0.
type segmentKey struct {
	Version int16
	Map     mapID
	Start   int64
}

func segmentRecord(id mapID, start int64, segment *offsetmap.Segment) *kgo.Record {
	r := &kgo.Record{Topic: mapTopic}
	// cannot fail: the type has a fixed size
	r.Key, _ = binary.Append(nil, binary.BigEndian, segmentKey{Map: id, Start: start})
	if segment != nil {
		// cannot fail: the type has a fixed size
		r.Value, _ = binary.Append(nil, binary.BigEndian, segment)
	}
	return r
}

// mapReader holds the offset maps in one cluster's mapTopic. The zero value has read nothing.
type mapReader struct {
	maps    map[mapID]*offsetmap.Map
	topicID kadm.TopicID
	next    int64
}

// catchUp reads mapTopic to its end. It does nothing if mapTopic is not in topics, the cluster's
// topic list.
func (m *mapReader) catchUp(ctx context.Context, c *cluster, topics kadm.TopicDetails) error {
	if !topics.Has(mapTopic) {
		return nil
	}
	if id := topics[mapTopic].ID; m.maps == nil || id != m.topicID {
		*m = mapReader{maps: map[mapID]*offsetmap.Map{}, topicID: id}
		c.client.PurgeTopicsFromConsuming(mapTopic)
		c.client.AddConsumePartitions(
			map[string]map[int32]kgo.Offset{mapTopic: {0: kgo.NewOffset().AtStart()}})
	}
	starts, startErr := c.admin.ListStartOffsets(ctx, mapTopic)
	ends, endErr := c.admin.ListEndOffsets(ctx, mapTopic)
	err := errors.Join(startErr, endErr, starts.Error(), ends.Error())
	for err == nil && max(m.next, starts[mapTopic][0].Offset) < ends[mapTopic][0].Offset {
		fetches := c.client.PollFetches(ctx)
		fetches.EachRecord(m.apply)
		err = fetches.Err()
	}
	if err != nil {
		return fmt.Errorf("read topic %s: %w", mapTopic, err)
	}
	return nil
}

// apply adds a record to the maps. It ignores a malformed record, because a missing segment only
// makes translation less precise.
func (m *mapReader) apply(r *kgo.Record) {
	m.next = r.Offset + 1
	var key segmentKey
	if _, err := binary.Decode(r.Key, binary.BigEndian, &key); err != nil || key.Version != 0 {
		return
	}
	var segment *offsetmap.Segment
	if r.Value != nil {
		segment = new(offsetmap.Segment)
		_, err := binary.Decode(r.Value, binary.BigEndian, segment)
		if err != nil || segment.Start != key.Start {
			return
		}
	}
	if m.maps[key.Map] == nil {
		m.maps[key.Map] = new(offsetmap.Map)
	}
	m.maps[key.Map].Apply(key.Start, segment)
}
