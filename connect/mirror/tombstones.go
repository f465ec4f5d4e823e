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

// checkTombstones sets r.loss if compaction has removed an unread offset, and the partition was
// last up to date so long ago that this may have been a tombstone.
func (s *source) checkTombstones(ctx context.Context, r *run) error {
	p := r.partition
	retention, compacted := s.tombstoneMillis[p.Topic]
	if !compacted || p.caughtUpMillis == 0 || time.Now().UnixMilli()-p.caughtUpMillis <= retention {
		return nil
	}
	log, next := s.source.Log(p.Topic, p.Partition), p.next
	for _, record := range r.records {
		if record.Offset > next {
			if aborted, err := log.Lookup(ctx, next); err != nil {
				return readError("source", err)
			} else if aborted == nil {
				r.loss = fmt.Errorf("tombstones from offset %d on may have expired before they were "+
					"copied, so %s may keep deleted keys; compare the keys of both topics, and raise "+
					"delete.retention.ms in the source", next, p.targetTopic)
				return nil
			}
		}
		next = record.Offset + 1
	}
	return nil
}

// trackLag reports the loss of a copied run, at most once until the partition has caught up again.
func (s *source) trackLag(r *run) {
	p, last := r.partition, r.records[len(r.records)-1]
	if r.loss != nil {
		s.task.ReportLoss(partitionPart(p.TopicPartition), r.loss)
		p.caughtUpMillis = 0
	}
	if last.Offset+1 >= r.end {
		// The clock alone would be too late for a response that was buffered during a pause.
		p.caughtUpMillis = min(time.Now().UnixMilli(), last.Timestamp.UnixMilli())
	}
}
