package logdirs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// preferredMax limits the remembered directories of replicas that do not exist yet.
const preferredMax = 10_000

// alteration is the request for one partition. dir is an index of Store.Dirs, or -1.
type alteration struct {
	namedPartition
	dir  int
	id   kafka.TopicPartition
	code kafka.ErrorCode
}

// AlterReplicaLogDirs (key 34) starts moves between the broker's log directories. Naming a
// replica's current directory cancels its move. For a partition without a local replica, the
// request fails with REPLICA_NOT_AVAILABLE or UNKNOWN_TOPIC_OR_PARTITION, but the directory is
// remembered and used if the replica is created later. An unknown directory fails with
// LOG_DIR_NOT_FOUND, a cordoned one with INVALID_REPLICA_ASSIGNMENT, and an offline replica or
// directory with KAFKA_STORAGE_ERROR.
//
// The last entry for a partition wins, and topics without partitions are omitted. Source: KIP-113.
func (m *Manager) alterReplicaLogDirs(t *task.Task, _ *session.Request,
	body *kmsg.AlterReplicaLogDirsRequest) kmsg.Response {
	all := m.alterationsOf(t, body)
	codes := make([]kafka.ErrorCode, len(all))
	if len(m.store.Dirs) > 1 {
		m.shards.OnAll(t, "AlterReplicaLogDirs", func(t *task.Task, other *Manager) {
			other.alter(t, all, codes)
		})
	}
	response := kmsg.NewPtrAlterReplicaLogDirsResponse()
	topics := map[string]int{}
	for i, a := range all {
		t.Pace(1)
		if _, found := topics[a.topic]; !found {
			topics[a.topic] = len(response.Topics)
			response.Topics = append(response.Topics, kmsg.AlterReplicaLogDirsResponseTopic{Topic: a.topic})
		}
		result := &response.Topics[topics[a.topic]]
		result.Partitions = append(result.Partitions, kmsg.AlterReplicaLogDirsResponseTopicPartition{
			Partition: int32(a.partition), ErrorCode: int16(cmp.Or(a.code, codes[i]))})
	}
	return response
}

func (m *Manager) alterationsOf(t *task.Task,
	body *kmsg.AlterReplicaLogDirsRequest) (all []alteration) {
	indexes := map[namedPartition]int{}
	for _, dir := range body.Dirs {
		at := slices.IndexFunc(m.store.Dirs, func(d *storage.Dir) bool { return d.Path == dir.Dir })
		for _, topic := range dir.Topics {
			for _, p := range topic.Partitions {
				t.Pace(1)
				name := namedPartition{topic.Topic, kafka.Partition(p)}
				if _, found := indexes[name]; !found {
					indexes[name], all = len(all), append(all, alteration{})
				}
				all[indexes[name]] = m.validate(name, at)
			}
		}
	}
	return all
}

func (m *Manager) validate(name namedPartition, dir int) alteration {
	id, known := m.partitions.PartitionNamed(name.topic, name.partition)
	a := alteration{namedPartition: name, dir: dir, id: id}
	switch {
	case dir < 0:
		a.code = kafka.ErrLogDirNotFound
	case m.store.Dirs[dir].Failed() != nil:
		a.code = kafka.ErrKafkaStorageError
	case m.store.Dirs[dir].IsCordoned():
		a.code = kafka.ErrInvalidReplicaAssignment
	case !known:
		a.code = kafka.ErrUnknownTopicOrPartition
	case m.lacksReplica(m.Image.Partition(id)):
		a.code = kafka.ErrReplicaNotAvailable
	}
	return a
}

// alter handles a shard's part of a request, and sets the codes of the replicas that it owns.
func (m *Manager) alter(t *task.Task, all []alteration, codes []kafka.ErrorCode) {
	m.partitions.BeginChange(t)
	defer m.partitions.EndChange()
	for i, a := range all {
		t.Pace(1)
		switch h := m.partitions.Get(a.id); {
		case a.code == kafka.ErrReplicaNotAvailable, a.code == kafka.ErrUnknownTopicOrPartition:
			m.prefer(a)
		case a.code != kafka.None || !m.partitions.Owns(a.id):
		case h != nil:
			codes[i] = m.moveCode(h, m.store.Dirs[a.dir], byOperator)
			if codes[i] == kafka.None {
				m.noteManual(a.id)
			}
			t.Yield() // moveCode may have created a directory
		case m.partitions.AbsentCode(a.id) == kafka.ErrKafkaStorageError:
			codes[i] = kafka.ErrKafkaStorageError
		default: // the image that validate used has the replica, but this shard's does not
			codes[i] = kafka.ErrReplicaNotAvailable
			m.prefer(a)
		}
	}
}

// prefer records the directory for a replica that does not exist yet. If the entry is evicted, the
// replica may be created elsewhere. It is then moved, because tools repeat the request until it
// succeeds.
func (m *Manager) prefer(a alteration) {
	if len(m.preferred) == preferredMax {
		clear(m.preferred)
	}
	if len(a.topic) < env.NameBytesMax {
		m.preferred[namedPartition{strings.Clone(a.topic), a.partition}] = m.store.Dirs[a.dir]
	}
}

// moveCode requests a move, and returns the error code for a client.
func (m *Manager) moveCode(h *partitions.Hosted, target *storage.Dir,
	by requester) kafka.ErrorCode {
	err := m.requestMove(h, target, by)
	if err == nil {
		return kafka.None
	}
	m.World.Log.Warn("cannot start the move of a replica", h.LogAttrs("to", target.Path, "error", err,
		"remedy", "check both disks and the free space, and request the move again")...)
	return kafka.ErrKafkaStorageError
}
