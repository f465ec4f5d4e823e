package logdirs

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// describedLog is a current or future replica. dir is the Index of its directory.
type describedLog struct {
	topic string
	dir   int
	entry kmsg.DescribeLogDirsResponseDirTopicPartition
}

// DescribeLogDirs (key 35) returns the capacity of each log directory and the size of its replicas.
// The target copy of a move is reported as a future replica, and a failed directory as
// KAFKA_STORAGE_ERROR. A tagged field lists the full and stalled directories, including that of the
// metadata log, and another has the remote size of each tiered partition that the broker leads.
//
// Version 3 adds a top-level error (KIP-784), and version 4 the total and usable bytes (KIP-827).
// Version 5 adds cordoned directories (KIP-1066).
func (m *Manager) describeLogDirs(t *task.Task, _ *session.Request,
	body *kmsg.DescribeLogDirsRequest) kmsg.Response {
	ids := m.requestedReplicas(t, body)
	logs := make([][]describedLog, len(ids))
	owners := slices.DeleteFunc(m.ownersOf(ids), m.store.IsShardBlocked)
	m.shards.OnEach(t, owners, "DescribeLogDirs", func(t *task.Task, owner *Manager) {
		for i, id := range ids {
			t.Pace(1)
			if h := owner.partitions.Get(id); h != nil && !h.Retired {
				logs[i] = owner.describeReplica(h)
			}
		}
	})
	response := kmsg.NewPtrDescribeLogDirsResponse()
	var removing []int64
	if dirstate.WantsSpace(body) {
		removing = m.removingBytes(t)
	}
	for i, d := range m.store.Dirs {
		dir := describeDir(t, d, logs)
		if dirstate.WantsSpace(body) && dir.ErrorCode == 0 {
			dirstate.Space{Reserved: d.ReservedBytes(), Removing: removing[i]}.Write(&dir)
		}
		response.Dirs = append(response.Dirs, dir)
	}
	var impaired dirstate.Report
	for _, d := range m.store.All {
		impaired.Add(d.Path, d.State())
	}
	if m.MetadataStalled {
		impaired.Add(dirstate.Node, dirstate.Stalled)
	}
	impaired.Write(&response.UnknownTags)
	m.conditions(t).Write(&response.UnknownTags)
	return response
}

// requestedReplicas lists each requested local replica once. A null topic list means all.
func (m *Manager) requestedReplicas(t *task.Task,
	q *kmsg.DescribeLogDirsRequest) (ids []kafka.TopicPartition) {
	if q.Topics == nil {
		for topic := range m.Image.Topics() {
			t.Pace(topic.PartitionCount())
			for i, p := range topic.Partitions() {
				if !m.lacksReplica(p) {
					ids = append(ids, kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)})
				}
			}
		}
	}
	seen := map[kafka.TopicPartition]bool{}
	for _, topic := range q.Topics {
		for _, p := range topic.Partitions {
			t.Pace(1)
			id, known := m.partitions.PartitionNamed(topic.Topic, kafka.Partition(p))
			if known && !seen[id] && !m.lacksReplica(m.Image.Partition(id)) {
				seen[id] = true
				ids = append(ids, id)
			}
		}
	}
	return ids
}

func (m *Manager) describeReplica(h *partitions.Hosted) []describedLog {
	current := describedLog{topic: h.Topic, dir: h.Dir.Index}
	current.entry.Partition, current.entry.Size = int32(h.Partition.Partition), h.Log.SizeBytes()
	future := current
	if tiers := m.Tiers(h); tiers != nil {
		tiers.Write(&current.entry.UnknownTags)
	}
	mv, found := m.moves.Get(h.Partition)
	if !found || mv.hosted != h {
		return []describedLog{current}
	}
	future.dir, future.entry.IsFuture = mv.target.Index, true
	future.entry.Size, future.entry.OffsetLag = mv.Progress()
	return []describedLog{current, future}
}

func describeDir(t *task.Task, d *storage.Dir,
	logs [][]describedLog) kmsg.DescribeLogDirsResponseDir {
	dir := kmsg.NewDescribeLogDirsResponseDir()
	if dir.Dir = d.Path; d.Failed() != nil {
		dir.ErrorCode = int16(kafka.ErrKafkaStorageError)
		return dir
	}
	dir.IsCordoned = d.IsCordoned()
	if d.State() != dirstate.Stalled { // Space could hang on a stalled disk
		if free, total := d.Disk.Space(); total > 0 {
			dir.UsableBytes, dir.TotalBytes = free, total
		}
	}
	if d.Disk.Full() {
		dir.UsableBytes = 0 // the remaining space is reserved
	}
	topics := map[string]int{}
	for _, copies := range logs {
		t.Pace(1)
		for _, l := range copies {
			if l.dir != d.Index {
				continue
			}
			if _, found := topics[l.topic]; !found {
				topics[l.topic] = len(dir.Topics)
				dir.Topics = append(dir.Topics, kmsg.DescribeLogDirsResponseDirTopic{Topic: l.topic})
			}
			topic := &dir.Topics[topics[l.topic]]
			topic.Partitions = append(topic.Partitions, l.entry)
		}
	}
	return dir
}
