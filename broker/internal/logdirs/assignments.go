package logdirs

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/shard"
	"odradek/broker/internal/storage"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

const (
	// assignmentsMax limits the partitions in one AssignReplicasToDirs request.
	assignmentsMax = 2000
	// The pause before a request collects assignments. It doubles after each failure.
	reportBackoffMin, reportBackoffMax = 20 * time.Millisecond, time.Second
)

// report sends a replica's directory to the controller until the metadata has it.
func (s *Manager) report(id kafka.TopicPartition) {
	if _, due := s.assignment(id); !due {
		return
	}
	if s.unreported.Put(id, struct{}{}); !s.reporting {
		s.reporting = true
		s.World.Loop.Spawn("assign replicas to directories", s.reportLoop)
	}
}

// assignment returns a replica's directory, and whether to report it.
func (s *Manager) assignment(id kafka.TopicPartition) (dir record.UUID, due bool) {
	self := s.Node.NodeID
	p, b := s.Image.Partition(id), s.Image.Broker(self)
	if p == nil || b == nil || !s.partitions.HasReplica(id, p) {
		return dir, false
	}
	known, actual := p.Directory(self), s.store.DirOf(id)
	online := b.HasOnlineDir(known)
	switch {
	case online && len(s.store.Dirs) == 1, !controller.TracksDirectories(s.Image):
		return dir, false
	case actual == nil:
		return record.LostDirectory(), online && s.Node.Cluster != nil && s.store.IsLost(id)
	}
	return actual.ID, actual.ID != known
}

func (s *Manager) reportLoop(t *task.Task) {
	defer func() { s.reporting = false }()
	backoff := reportBackoffMin
	for t.Sleep(backoff); !s.Stopping; t.Sleep(backoff) {
		q := s.nextRequest()
		if len(q.Directories) == 0 {
			return
		}
		code := s.cluster.AssignReplicasToDirs(t, q)
		s.World.Trace.Sometimes("a directory assignment is retried", code != kafka.None)
		if code == kafka.None {
			backoff = reportBackoffMin
			continue
		}
		if backoff < reportBackoffMax && 2*backoff >= reportBackoffMax {
			s.World.Log.Warn("cannot report the log directories of replicas; retrying", "error", code,
				"remedy", "check that the controllers are running and upgraded")
		}
		backoff = min(2*backoff, reportBackoffMax)
	}
}

// nextRequest drops completed assignments, and returns a batch of the others.
func (s *Manager) nextRequest() *kmsg.AssignReplicasToDirsRequest {
	q := kmsg.NewPtrAssignReplicasToDirsRequest()
	q.BrokerID, q.BrokerEpoch = int32(s.Node.NodeID), int64(s.BrokerEpoch())
	left := s.World.Limit("directory assignments per request", 2, assignmentsMax)
	var done []kafka.TopicPartition
	for id := range s.unreported.Entries() {
		dir, due := s.assignment(id)
		if !due {
			done = append(done, id)
			continue
		}
		addAssignment(q, dir, id)
		if left--; left == 0 {
			break
		}
	}
	for _, id := range done {
		s.unreported.Delete(id)
	}
	return q
}

// addAssignment adds a partition to a request. Calls are ordered by topic.
func addAssignment(q *kmsg.AssignReplicasToDirsRequest, dir record.UUID, id kafka.TopicPartition) {
	at := slices.IndexFunc(q.Directories,
		func(d kmsg.AssignReplicasToDirsRequestDirectory) bool { return d.ID == dir })
	if at < 0 {
		at = len(q.Directories)
		q.Directories = append(q.Directories, kmsg.AssignReplicasToDirsRequestDirectory{ID: dir})
	}
	d := &q.Directories[at]
	if len(d.Topics) == 0 || d.Topics[len(d.Topics)-1].TopicID != id.Topic {
		d.Topics = append(d.Topics, kmsg.AssignReplicasToDirsRequestDirectoryTopic{TopicID: id.Topic})
	}
	topic := &d.Topics[len(d.Topics)-1]
	topic.Partitions = append(topic.Partitions,
		kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition{Partition: int32(id.Partition)})
}

// watchFailure halts the node if the metadata does not reflect a failed directory within
// log.dir.failure.timeout.ms. The controller then fences the broker, which moves the leaders.
func (s *Manager) watchFailure(d *storage.Dir) {
	if s.Node.Cluster == nil || !d.ID.IsAssigned() {
		return
	}
	s.World.Loop.Spawn("report a failed log directory", func(t *task.Task) {
		for !s.Serving && !s.Stopping {
			t.Sleep(reportBackoffMax)
		}
		t.Sleep(kafka.Milliseconds(s.Node.LogDirFailureTimeoutMs))
		if !s.Stopping && !s.isReported(d) {
			s.World.Halt(fmt.Errorf("%w: the controller did not take %s offline within "+
				"log.dir.failure.timeout.ms: %w", shard.ErrLogDirectory, d.Path, d.Failed()))
		}
	})
}

func (s *Manager) isReported(failed *storage.Dir) bool {
	for id := range s.unreported.Entries() {
		if dir, due := s.assignment(id); due && dir == failed.ID {
			return false
		}
	}
	b := s.Image.Broker(s.Node.NodeID)
	return b == nil || !b.HasOnlineDir(failed.ID)
}
