package replication

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// A replica whose directory is missing, or whose log cannot be repaired in place, re-replicates the
// leader's log. It first leaves the ISR and the ELR (disqualify.go), so that it cannot be elected
// before it has caught up. The last ISR member keeps its log if the ELR is empty, because an empty
// log would make all other replicas truncate.

// resignTimeout is how long a follower stops fetching while it tries to leave the ISR.
const resignTimeout = 2 * time.Second

// ReplaceMissing prepares to re-replicate those of a topic's replicas on this shard whose
// directories are missing, provided that other brokers have the records. It clears their recovery
// errors, so that opening the topic creates empty logs for them.
func (m *Manager) ReplaceMissing(_ *task.Task, change image.TopicChange) {
	topic := change.New
	for i, p := range partitions.Changed(change) {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if m.get(id) != nil || !m.partitions.HasReplica(id, p) || !m.isDispensable(p) {
			continue
		}
		if corruption := m.corruptionOf(id); corruption != nil && !m.store.HasLog(id) {
			m.recordReplacement(topic, id, corruption)
		}
	}
}

// recordReplacement records that a replica restarts with an empty log.
func (m *Manager) recordReplacement(topic *image.Topic, id kafka.TopicPartition, corruption error) {
	leader := topic.Partition(id.Partition).Leader
	m.store.Discard(id)
	m.repairs.Replaced++
	m.World.Trace.Event("fetched again", topic.Name, int64(id.Partition), int64(leader))
	if missing := new(log.MissingError); errors.As(corruption, &missing) {
		// cut the remedy from the message: it no longer applies
		cause, _, _ := strings.Cut(missing.Error(), "; ")
		corruption = log.Missing("%s", cause)
	}
	m.Notify(fmt.Errorf("re-replicating %s-%d from broker %d: %w", topic.Name, id.Partition, leader,
		corruption))
}

// isDispensable reports whether this broker is in neither the ISR nor the ELR of a partition, and
// another broker leads it.
func (m *Manager) isDispensable(p *image.Partition) bool {
	self := m.Node.NodeID
	return m.Node.Cluster != nil && p.Leader != kafka.NoBroker && p.Leader != self &&
		!slices.Contains(p.ISR, self) && !slices.Contains(p.ELR, self)
}

// corruptionOf returns why a partition's whole log is unusable, or nil.
func (m *Manager) corruptionOf(id kafka.TopicPartition) error {
	var corruption error
	if hosted := m.get(id); hosted != nil {
		corruption = hosted.Log.Failed()
	} else {
		corruption = m.store.RecoveryError(id)
	}
	if !errors.Is(corruption, log.ErrCorrupt) {
		return nil
	}
	return corruption
}

// replicateAgain replaces the replica by an empty one, if the leader's whole log is readable.
func (r *repair) replicateAgain(t *task.Task) error {
	h, m := r.hosted, r.hosted.manager
	if p := h.Metadata(); p == nil || p.Leader == m.Node.NodeID {
		return errors.New("no other broker leads the partition")
	}
	if !r.unverified {
		r.unverified = true
		m.repairs.Unverified++
	}
	if all := h.Log.Corruptions(); len(all) > 0 && r.blockedAt == 0 {
		r.blockedAt = all[0].Offset
	}
	return m.withLeader(h.Partition, func(leader repairSource) error {
		if _, _, err := r.probe(t, leader); err != nil {
			return err
		}
		// The replica leaves the ISR first, so that it is not elected during a long verification.
		h.health.resigning = true
		h.markChanged()
		defer func() { h.health.resigning = false }()
		if !r.leaveISR(t) {
			return errors.New("the controller did not remove the replica from the ISR")
		}
		p := h.Metadata()
		if p == nil || p.Leader != leader.broker {
			return errEnded
		}
		leader.epoch = p.LeaderEpoch // leaving the ISR bumped the leader epoch
		covered, err := r.verify(t, leader, h.extent(t), math.MaxInt64, r.ended)
		if err == nil {
			r.replace(t, leader.broker, covered)
		}
		return err
	})
}

// leaveISR waits until the replica, which has stopped fetching, cannot be elected. It also waits
// for a new leader epoch, because until then the leader could propose the replica for the ISR
// again, based on its last fetch. A replica whose log is offline has never fetched, so it needs no
// new epoch.
func (r *repair) leaveISR(t *task.Task) bool {
	h, m := r.hosted, r.hosted.manager
	fetchedIn := h.Epoch()
	for until := t.Now().Plus(resignTimeout); t.Now() < until && !r.ended(); t.Sleep(alterBackoff) {
		p := m.Image.Partition(h.Partition)
		if p != nil && m.isDispensable(p) && (p.LeaderEpoch > fetchedIn || h.Log.Failed() != nil) {
			return true
		}
		if !h.resign(t) {
			break
		}
	}
	return false
}

// resign requests that the controller remove this follower from the ISR and the ELR, in a new
// leader epoch. The metadata shows the result. It returns false if the controller does not support
// the request.
func (p *partition) resign(t *task.Task) bool {
	m := p.manager
	q := kmsg.NewPtrAlterPartitionRequest()
	q.Version, q.BrokerID = alterPartitionVersion, int32(m.Node.NodeID)
	q.BrokerEpoch = int64(m.BrokerEpoch())
	q.Topics = []kmsg.AlterPartitionRequestTopic{{TopicID: p.Partition.Topic,
		Partitions: []kmsg.AlterPartitionRequestTopicPartition{{
			Partition: int32(p.Partition.Partition), LeaderEpoch: int32(p.Epoch()),
			LeaderRecoveryState: int8(record.Recovering)}}}}
	response := m.cluster.AlterPartition(t, q, resignTimeout)
	result, ok := response.(*kmsg.AlterPartitionResponse)
	return !ok || len(result.Topics) != 1 || len(result.Topics[0].Partitions) != 1 ||
		kafka.ErrorCode(result.Topics[0].Partitions[0].ErrorCode) != kafka.ErrInvalidRequest
}

// replace gives the replica an empty log, if the metadata still allows that. If covered is set, the
// leader has all committed records of the old log, which is then deleted. Otherwise the old log is
// set aside.
func (r *repair) replace(t *task.Task, leader kafka.BrokerID, covered bool) {
	h, m := r.hosted, r.hosted.manager
	m.partitions.BeginChange(t)
	defer m.partitions.EndChange()
	p, corruption := m.Image.Partition(h.Partition), h.corruption()
	if r.ended() || p == nil || corruption == nil || p.Leader != leader || !m.isDispensable(p) {
		return
	}
	topic := m.Image.TopicByID(h.Partition.Topic)
	m.recordReplacement(topic, h.Partition, corruption)
	if covered {
		m.partitions.Drop(t, h.Hosted)
	} else {
		m.partitions.DropAndKeep(t, h.Hosted, "it is corrupt, and may have records that the leader lacks")
	}
	m.partitions.Reopen(t, topic)
	m.UpdateFetchers()
}
