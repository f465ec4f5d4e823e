package logdirs

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/storage"
)

const (
	// assignmentsMax limits the partitions in one AssignReplicasToDirs request.
	assignmentsMax = 2000
	// These bound the delay before each request, during which assignments accumulate. The delay
	// doubles after each failure.
	reportBackoffMin, reportBackoffMax = 20 * time.Millisecond, time.Second
)

// report sends a replica's directory to the controller until the metadata reflects it.
func (m *Manager) report(id kafka.TopicPartition) {
	if _, due := m.assignment(id); !due {
		return
	}
	if m.unreported.Put(id, struct{}{}); !m.reporting {
		m.reporting = true
		m.World.Loop.Spawn("assign replicas to directories", m.reportLoop)
	}
}

// assignment returns a replica's directory, and whether to report it.
func (m *Manager) assignment(id kafka.TopicPartition) (dir record.UUID, due bool) {
	self := m.Node.NodeID
	p, b := m.Image.Partition(id), m.Image.Broker(self)
	if p == nil || b == nil || !m.partitions.HasReplica(id, p) {
		return dir, false
	}
	known, actual := p.Directory(self), m.store.DirOf(id)
	online := b.HasOnlineDir(known)
	switch {
	case !controller.TracksDirectories(m.Image):
		return dir, false
	case (p.Leader == self || known == record.LostDirectory()) && m.store.RecoveryError(id) != nil:
		// The log is missing or unusable. Without a leader, an unclean election can replace it.
		return record.LostDirectory(), online && m.Node.Cluster != nil
	case online && len(m.store.Dirs) == 1:
		return dir, false
	case actual == nil:
		return record.LostDirectory(), online && m.Node.Cluster != nil && m.store.IsLost(id)
	}
	return actual.ID, actual.ID != known
}

func (m *Manager) reportLoop(t *task.Task) {
	defer func() { m.reporting = false }()
	backoff := reportBackoffMin
	for t.Sleep(backoff); !m.Stopping; t.Sleep(backoff) {
		q := m.nextRequest()
		if len(q.Directories) == 0 {
			return
		}
		code := m.cluster.AssignReplicasToDirs(t, q)
		m.World.Trace.Sometimes("a directory assignment is retried", code != kafka.None)
		if code == kafka.None {
			backoff = reportBackoffMin
			continue
		}
		if backoff < reportBackoffMax && 2*backoff >= reportBackoffMax {
			m.World.Log.Warn("cannot report the log directories of replicas; retrying", "error", code,
				"remedy", "check that the controllers are running and upgraded")
		}
		backoff = min(2*backoff, reportBackoffMax)
	}
}

// nextRequest drops completed assignments, and returns a batch of the others.
func (m *Manager) nextRequest() *kmsg.AssignReplicasToDirsRequest {
	q := kmsg.NewPtrAssignReplicasToDirsRequest()
	q.BrokerID, q.BrokerEpoch = int32(m.Node.NodeID), int64(m.BrokerEpoch())
	left := m.World.Limit("directory assignments per request", 2, assignmentsMax)
	var done []kafka.TopicPartition
	for id := range m.unreported.Entries() {
		dir, due := m.assignment(id)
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
		m.unreported.Delete(id)
	}
	return q
}

// addAssignment adds a partition to a request. The caller must add a topic's partitions
// consecutively.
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
// log.dir.failure.timeout.ms. Once the node has halted, the controller fences it and elects other
// leaders for its partitions.
//
// A controller that does not support several directories never records a failure, so the node halts
// under it too.
func (m *Manager) watchFailure(d *storage.Dir) {
	if m.Node.Cluster == nil || !d.ID.IsAssigned() {
		return
	}
	m.World.Loop.Spawn("report a failed log directory", func(t *task.Task) {
		for !m.Serving && !m.Stopping {
			t.Sleep(reportBackoffMax)
		}
		t.Sleep(kafka.Milliseconds(m.Node.LogDirFailureTimeoutMs))
		if !m.Stopping && !m.isReported(d) {
			m.World.Halt(fmt.Errorf("%w: the controller did not take %s offline within "+
				"log.dir.failure.timeout.ms: %w", shard.ErrLogDirectory, d.Path, d.Failed()))
		}
	})
}

func (m *Manager) isReported(failed *storage.Dir) bool {
	for id := range m.unreported.Entries() {
		if dir, due := m.assignment(id); due && dir == failed.ID {
			return false
		}
	}
	b := m.Image.Broker(m.Node.NodeID)
	return b == nil || !b.HasOnlineDir(failed.ID)
}
