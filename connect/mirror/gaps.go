package mirror

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// describeCompaction updates tombstoneMillis. A topic that cannot be described keeps its entry.
func (s *source) describeCompaction(ctx context.Context, topics []string) {
	current := map[string]int64{}
	for topic, settings := range s.source.Describe(ctx, topics,
		"cleanup.policy", "delete.retention.ms") {
		millis, err := strconv.ParseInt(settings.All["delete.retention.ms"], 10, 64)
		if err == nil && strings.Contains(settings.All["cleanup.policy"], "compact") {
			current[topic] = millis
		} else if previous, known := s.tombstoneMillis[topic]; known && settings.Err != nil {
			current[topic] = previous
		}
	}
	s.tombstoneMillis = current
}

// checkGaps sets r.loss if compaction has removed an offset, and the partition was last up to date
// so long ago that this may have been a tombstone.
func (s *source) checkGaps(ctx context.Context, r *run) error {
	p := r.partition
	if !s.mayMissTombstones(p) {
		return nil
	}
	if r.gaps == nil {
		r.gaps = s.source.Log(p.Topic, p.Partition)
	}
	next := p.next
	for _, record := range r.records {
		removed, err := r.gaps.FirstRemoved(ctx, next, record.Offset)
		if err != nil {
			return readError("source", err)
		}
		if removed < record.Offset {
			r.loss = fmt.Errorf("tombstones from offset %d on may have expired before they were "+
				"copied, so %s may keep deleted keys; compare the keys of both topics, and raise "+
				"delete.retention.ms in the source", removed, p.targetTopic)
			return nil
		}
		next = record.Offset + 1
	}
	return nil
}

func (s *source) mayMissTombstones(p *partition) bool {
	retention, compacted := s.tombstoneMillis[p.Topic]
	if !compacted || p.caughtUpMillis == 0 || p.lossReported {
		return false
	}
	return time.Now().UnixMilli()-p.caughtUpMillis >= retention
}

// trackLag reports the loss of a copied run, at most once until the partition has caught up again.
func (s *source) trackLag(r *run) {
	p, last := r.partition, r.records[len(r.records)-1]
	now := time.Now().UnixMilli()
	if r.loss != nil {
		s.task.ReportLoss(partitionPart(p.TopicPartition), r.loss)
		p.lossReported = true
	}
	switch {
	case last.Offset+1 >= r.end:
		// The clock alone would be too late for a response that was buffered during a pause.
		p.caughtUpMillis = min(now, last.Timestamp.UnixMilli())
		p.lossReported = false
	case p.caughtUpMillis == 0 || r.loss != nil:
		// The tombstone of a value that still exists has its whole retention ahead of it.
		p.caughtUpMillis = now
	}
}
