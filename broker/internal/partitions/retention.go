package partitions

import (
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// RetentionLoop applies retention every log.retention.check.interval.ms, in bounded steps between
// requests.
func (s *Table) RetentionLoop(t *task.Task) {
	for {
		t.Sleep(kafka.Milliseconds(s.Node.RetentionCheckIntervalMs))
		s.retryUnopened(t)
		if s.retainDue(t); s.DiskError != nil {
			return
		}
	}
}

func (s *Table) retainDue(t *task.Task) {
	for hosted := range s.due(t, retentionSweep) {
		if err := s.retain(t, hosted); err != nil {
			hosted.Dir.Fail(err)
		}
		if s.DiskError != nil {
			return
		}
		hosted.skipUntil(retentionSweep, hosted.retentionDeadline())
	}
}

func (s *Table) retain(t *task.Task, hosted *Hosted) error {
	for hosted.isMaintainable() && hosted.Log.Failed() == nil {
		more, err := hosted.Log.RetentionStep(s.World.Clock.Wall(), hosted.retentionLimit())
		if err != nil || !more {
			return err
		}
		t.Yield()
	}
	return nil
}

// retentionLimit returns the offset below which retention may delete. A follower takes its log
// start from the leader. It deletes only an active segment that lies below it, and expires
// producers, whose last batches and markers compaction would keep forever.
func (h *Hosted) retentionLimit() kafka.Offset {
	if h.Leads() {
		return h.HighWatermark()
	}
	return h.Log.LogStartOffset()
}

func (h *Hosted) retentionDeadline() kafka.Timestamp {
	if !h.isMaintainable() {
		return log.NeverDue
	}
	return h.Log.RetentionDeadline(h.retentionLimit())
}
