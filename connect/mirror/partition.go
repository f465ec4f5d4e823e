package mirror

import (
	"errors"
	"math"
	"time"

	"odradek/connect"
)

// position is the stored state of a source partition.
type position struct {
	// next is the offset to read next, or NoOffset. epoch is the leader epoch of the previous record,
	// or -1.
	next  int64
	epoch int32
	// own is set if a mirror has reached next, and not if an operator has chosen it.
	own bool
	// sourceID and targetID are the topic IDs that next belongs to, or "" if they are unknown.
	sourceID, targetID string
	witness            sourceWitness
	recent             recentDigest
	filter             routeFilter
	stopped            divergence
	// caughtUpMillis is a time at which the log had no record from next on, or else the time of the
	// first copy. It is zero before that. See gaps.go.
	caughtUpMillis int64
	// lowestRetention is the lowest delete.retention.ms that was seen since then, or nil. Raising the
	// setting brings no tombstone back.
	lowestRetention *int64
}

// partition is the state of one source partition.
type partition struct {
	connect.TopicPartition
	position
	// skipsBacklog starts a partition without an offset at the end of the log.
	skipsBacklog bool
	// err is the reason why the partition is not consumed, and retryAt the earliest next attempt.
	err     error
	retryAt time.Time
	// blocked is why the latest run was not copied. Unlike err, it outlasts a restart of the consumer.
	blocked error

	// The other fields are set once the partition is consumed.
	consuming bool
	// fetched is set once the first fetch has been checked against next.
	fetched     bool
	targetTopic string
	mapID       mapID
	offsets     *offsetMap
	firstCopy   bool          // this task has read the first record, and has reached no goal yet
	registries  *registryPair // see checkRegistry
	// The latest check of the witnesses.
	checkedConnections int64
	checkedAt          time.Time
}

// stored returns the position in MirrorMaker 2's format, with additional fields. They apply only
// while "valid_at" equals "offset", so an operator need not remove them when editing that.
func (p *partition) stored(alias, clusterID string) connect.SourceOffset {
	offset := map[string]any{"offset": p.next - 1, "valid_at": p.next - 1, "cluster_id": clusterID,
		"leader_epoch": int64(p.epoch), "topic_id": p.sourceID, "target_topic_id": p.targetID}
	if p.witness.Next > 0 {
		offset["checksum"] = int64(p.witness.Checksum)
		offset["span"], offset["max_timestamp"] = p.witness.Span, p.witness.MillisMax
	}
	if p.recent.next == p.next && p.next > 0 {
		offset["digest_from"], offset["digest"] = p.recent.older.from, int64(p.recent.sum())
	}
	if f := &p.filter; f.ID != 0 {
		offset["stream"], offset["refill_end"], offset["seen"] = int64(f.ID), f.RefillEnd, f.Seen.String()
	}
	if p.filter.Lost != 0 {
		offset["lost_stream"] = int64(p.filter.Lost)
	}
	if p.caughtUpMillis != 0 {
		offset["caught_up"] = p.caughtUpMillis
	}
	if p.lowestRetention != nil {
		offset["delete_retention"] = *p.lowestRetention
	}
	if p.stopped != "" {
		offset["stopped"] = string(p.stopped)
	}
	return connect.SourceOffset{Offset: offset,
		Partition: map[string]any{"cluster": alias, "topic": p.Topic, "partition": int64(p.Partition)}}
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
	p := &partition{position: position{next: last + 1, epoch: -1}}
	p.Topic, p.Partition = topic, int32(index)
	if at, ok := o.Offset["valid_at"].(int64); !ok || at == last {
		p.parseDetails(o.Offset)
	}
	return p, nil
}

func (p *position) parseDetails(offset map[string]any) {
	if epoch, ok := offset["leader_epoch"].(int64); ok {
		p.epoch = int32(epoch)
	}
	if checksum, ok := offset["checksum"].(int64); ok {
		p.witness = sourceWitness{Next: p.next, Checksum: uint32(checksum)}
		if millis, ok := offset["max_timestamp"].(int64); ok {
			p.witness.MillisMax = millis
			p.witness.Span, _ = offset["span"].(int64)
		}
	}
	if from, ok := offset["digest_from"].(int64); ok && from >= 0 {
		sum, _ := offset["digest"].(int64)
		p.recent = digestOf(from, p.next, uint32(sum))
	}
	p.caughtUpMillis, _ = offset["caught_up"].(int64)
	if millis, ok := offset["delete_retention"].(int64); ok {
		p.lowestRetention = &millis
	}
	p.sourceID, _ = offset["topic_id"].(string)
	p.targetID, p.own = offset["target_topic_id"].(string)
	p.filter.RefillEnd, _ = offset["refill_end"].(int64)
	lost, _ := offset["lost_stream"].(int64)
	p.filter.Lost = uint32(lost)
	stream, _ := offset["stream"].(int64)
	seen, _ := offset["seen"].(string)
	stopped, _ := offset["stopped"].(string)
	p.filter.ID, p.filter.Seen, p.stopped = uint32(stream), parseSeenHops(seen), divergence(stopped)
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
