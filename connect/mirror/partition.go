package mirror

import (
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/connect"
	"odradek/connect/mirror/internal/offsetmap"
)

// partition is the state of one source partition.
type partition struct {
	connect.TopicPartition
	// next is the offset to read next. epoch is the leader epoch of the previous record, or -1.
	next  int64
	epoch int32
	// sourceID and targetID are the topic IDs that next belongs to, or "" if they are unknown.
	sourceID, targetID string

	// The other fields are set once the partition is consumed.
	consuming bool
	// fetched is set once the first fetch has been checked against next.
	fetched     bool
	targetTopic string
	mapID       mapID
	offsets     *offsetmap.Map
}

// stored returns the position in MirrorMaker 2's format, with additional fields.
func (p *partition) stored(alias string) connect.SourceOffset {
	return connect.SourceOffset{
		Partition: map[string]any{"cluster": alias, "topic": p.Topic, "partition": int64(p.Partition)},
		Offset: map[string]any{"offset": p.next - 1, "leader_epoch": int64(p.epoch),
			"topic_id": p.sourceID, "target_topic_id": p.targetID},
	}
}

func parseOffset(o connect.SourceOffset) (*partition, error) {
	topic, _ := o.Partition["topic"].(string)
	index, ok := o.Partition["partition"].(int64)
	if !ok || topic == "" || index < 0 || index > math.MaxInt32 || len(o.Partition) != 3 {
		return nil, errors.New(`a partition must be {"cluster": ALIAS, "topic": NAME, "partition": N}`)
	}
	last, ok := o.Offset["offset"].(int64)
	if !ok || last < -1 || last == math.MaxInt64 {
		return nil, errors.New(`an offset must be {"offset": N}, the last offset that was copied`)
	}
	p := &partition{next: last + 1, epoch: -1}
	p.Topic, p.Partition = topic, int32(index)
	if epoch, ok := o.Offset["leader_epoch"].(int64); ok {
		p.epoch = int32(epoch)
	}
	p.sourceID, _ = o.Offset["topic_id"].(string)
	p.targetID, _ = o.Offset["target_topic_id"].(string)
	return p, nil
}

func checkOffsets(c connect.Config, offsets []connect.SourceOffset) error {
	for _, o := range offsets {
		if o.Offset == nil {
			continue
		}
		if _, err := parseOffset(o); err != nil {
			return err
		}
		if o.Partition["cluster"] != c.String("source.cluster.alias") {
			return errors.New(`the "cluster" of a partition must equal source.cluster.alias`)
		}
	}
	return nil
}

// discontinuity returns the error for a partition that cannot be copied further until an operator
// intervenes.
func (p *partition) discontinuity(format string, args ...any) error {
	return fmt.Errorf("cannot continue %s at offset %d: %s; add the topic to topics.exclude, or "+
		"stop the connector and alter this partition's offset (deleting it copies from the "+
		"earliest record)", p.TopicPartition, p.next, fmt.Sprintf(format, args...))
}

// idText returns "" for the zero ID, which brokers before Kafka 2.8 report.
func idText(id kadm.TopicID) string {
	if id == (kadm.TopicID{}) {
		return ""
	}
	return id.String()
}

// checkIDs returns an error if the source or target topic ID has changed. It ignores unknown IDs.
func (p *partition) checkIDs(source, target kadm.TopicID) error {
	if id := idText(source); id != "" && p.sourceID != "" && id != p.sourceID {
		return p.discontinuity("the source topic was deleted and recreated")
	}
	if id := idText(target); id != "" && p.targetID != "" && id != p.targetID {
		return p.discontinuity("the target topic was recreated, or its name has changed")
	}
	return nil
}

// checkRange verifies that the source log still contains the position.
func (p *partition) checkRange(start, end int64) error {
	if p.next < start {
		return p.discontinuity("offsets %d to %d were deleted before they were copied", p.next, start-1)
	}
	if p.next > end {
		return p.discontinuity("the source log was truncated to offset %d", end)
	}
	return nil
}
