package partitions

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
)

// RetentionLoop applies retention every log.retention.check.interval.ms, in bounded steps between
// requests.
func (s *Table) RetentionLoop(t *task.Task) {
	for {
		t.Sleep(kafka.Milliseconds(s.Node.RetentionCheckIntervalMs))
		s.retryUnopened(t)
		for _, hosted := range s.All() {
			if hosted.Retired || hosted.Log.Failed() != nil {
				continue
			}
			if err := s.retain(t, hosted); err != nil {
				s.DiskFailed(err)
			}
			if s.DiskError != nil {
				return
			}
		}
	}
}

func (s *Table) retain(t *task.Task, hosted *Hosted) error {
	for !hosted.Retired && !hosted.Truncating && hosted.Role() != replica.Offline {
		// A follower takes its log start from the leader. It deletes only an active segment that lies
		// below it, and expires producers, whose last batches and markers compaction would keep forever.
		upTo := hosted.Log.LogStartOffset()
		if hosted.Leads() {
			upTo = hosted.HighWatermark()
		}
		more, err := hosted.Log.RetentionStep(s.World.Clock.Wall(), upTo)
		if err != nil || !more {
			return err
		}
		t.Yield()
	}
	return nil
}
