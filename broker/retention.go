package broker

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
)

// retentionLoop drops what partitions no longer have to keep, every
// log.retention.check.interval.ms, in bounded steps beside the traffic.
func (s *Shard) retentionLoop(t *task.Task) {
	for {
		t.Sleep(kafka.Milliseconds(s.node.RetentionCheckIntervalMs))
		s.openAgain(t)
		for _, host := range s.inOrder() {
			if host.retired || host.Log.Failed() != nil {
				continue
			}
			if err := s.retain(t, host); err != nil {
				s.diskFailed(err)
			}
			if s.broken != nil {
				return
			}
		}
	}
}

func (s *Shard) retain(t *task.Task, host *partition) error {
	for !host.retired && !host.cutting && host.Role() != replica.Offline {
		// A follower takes its log start from the leader. It deletes only an active segment that lies
		// below it, and expires producers, whose last batches and markers compaction would keep forever.
		upTo := host.Log.LogStartOffset()
		if host.Leads() {
			upTo = host.HighWatermark()
		}
		more, err := host.Log.RetentionStep(s.world.Clock.Wall(), upTo)
		if err != nil || !more {
			return err
		}
		t.Yield()
	}
	return nil
}
