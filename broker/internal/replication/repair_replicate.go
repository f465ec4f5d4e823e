package replication

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// A replica whose directory is missing, or whose log cannot be repaired in place, re-replicates the
// leader's log. It first leaves the ISR and the ELR (disqualify.go), so that it cannot be elected
// before it has caught up. The last ISR member stays as it is if the ELR is empty: an empty log in
// its place would truncate all other replicas.

// resignTimeout is how long a follower stops fetching while it tries to leave the ISR.
const resignTimeout = 2 * time.Second

// ReplaceMissing releases a topic's replicas on this shard whose directories are missing and whose
// records other brokers have. They are created when the topic is opened.
func (s *Manager) ReplaceMissing(_ *task.Task, change image.TopicChange) {
	topic := change.New
	for i, p := range partitions.Changed(change) {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if s.get(id) != nil || !s.partitions.HasReplica(id, p) || !s.isDispensable(p) {
			continue
		}
		if corruption := s.corruptionOf(id); corruption != nil && !s.store.HasLog(id) {
			s.recordReplacement(topic, id, corruption)
		}
	}
}

// recordReplacement records that a replica restarts with an empty log.
func (s *Manager) recordReplacement(topic *image.Topic, id kafka.TopicPartition, corruption error) {
	leader := topic.Partition(id.Partition).Leader
	s.store.Discard(id)
	s.repairs.Replaced++
	s.World.Trace.Event("fetched again", topic.Name, int64(id.Partition), int64(leader))
	if missing := new(log.MissingError); errors.As(corruption, &missing) {
		cause, _, _ := strings.Cut(missing.Error(), "; ") // its remedy no longer applies
		corruption = log.Missing("%s", cause)
	}
	s.Notify(fmt.Errorf("re-replicating %s-%d from broker %d: %w", topic.Name, id.Partition, leader,
		corruption))
}

// isDispensable reports whether this broker is in neither the ISR nor the ELR of a partition, and
// another broker leads it.
func (s *Manager) isDispensable(p *image.Partition) bool {
	self := s.Node.NodeID
	return s.Node.Cluster != nil && p.Leader != kafka.NoBroker && p.Leader != self &&
		!slices.Contains(p.ISR, self) && !slices.Contains(p.ELR, self)
}

// corruptionOf returns why a partition's whole log is unusable, or nil.
func (s *Manager) corruptionOf(id kafka.TopicPartition) error {
	var corruption error
	if hosted := s.get(id); hosted != nil {
		corruption = hosted.Log.Failed()
	} else {
		corruption = s.store.RecoveryError(id)
	}
	if !errors.Is(corruption, log.ErrCorrupt) {
		return nil
	}
	return corruption
}

// replicateAgain replaces the replica by an empty one, if the leader's whole log is readable.
func (r *repair) replicateAgain(t *task.Task) error {
	h, s := r.hosted, r.hosted.manager
	if p := h.Metadata(); p == nil || p.Leader == s.Node.NodeID {
		return errors.New("no other broker leads the partition")
	}
	if !r.unverified {
		r.unverified = true
		s.repairs.Unverified++
	}
	if all := h.Log.Corruptions(); len(all) > 0 && r.blockedAt == 0 {
		r.blockedAt = all[0].Offset
	}
	return s.withLeader(h.Partition, func(leader repairSource) error {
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
		leader.epoch = p.LeaderEpoch // leaving the ISR has started a new one
		covered, err := r.verify(t, leader, h.extent(t), math.MaxInt64, r.ended)
		if err == nil {
			r.replace(t, leader.broker, covered)
		}
		return err
	})
}

// leaveISR waits until the replica, which has stopped fetching, cannot be elected. The leader
// may propose it for the ISR while the epoch of its last fetch lasts. An offline log never fetched.
func (r *repair) leaveISR(t *task.Task) bool {
	h, s := r.hosted, r.hosted.manager
	fetchedIn := h.Epoch()
	for until := t.Now().Plus(resignTimeout); t.Now() < until && !r.ended(); t.Sleep(alterBackoff) {
		p := s.Image.Partition(h.Partition)
		if p != nil && s.isDispensable(p) && (p.LeaderEpoch > fetchedIn || h.Log.Failed() != nil) {
			return true
		}
		if !h.resign(t) {
			break
		}
	}
	return false
}

// resign asks the controller to remove this follower from the ISR and the ELR, in a new leader
// epoch. The metadata shows the result. It reports false if the controller rejects the request, as
// one of an older version does.
func (h *partition) resign(t *task.Task) bool {
	s := h.manager
	q := kmsg.NewPtrAlterPartitionRequest()
	q.Version, q.BrokerID = alterPartitionVersion, int32(s.Node.NodeID)
	q.BrokerEpoch = int64(s.BrokerEpoch())
	q.Topics = []kmsg.AlterPartitionRequestTopic{{TopicID: h.Partition.Topic,
		Partitions: []kmsg.AlterPartitionRequestTopicPartition{{
			Partition: int32(h.Partition.Partition), LeaderEpoch: int32(h.Epoch()),
			LeaderRecoveryState: int8(record.Recovering)}}}}
	response := s.cluster.AlterPartition(t, q, resignTimeout)
	result, ok := response.(*kmsg.AlterPartitionResponse)
	return !ok || len(result.Topics) != 1 || len(result.Topics[0].Partitions) != 1 ||
		kafka.ErrorCode(result.Topics[0].Partitions[0].ErrorCode) != kafka.ErrInvalidRequest
}

// replace opens an empty log, if the metadata allows that now. It deletes the old one if the leader
// has all its committed records, and otherwise sets it aside.
func (r *repair) replace(t *task.Task, leader kafka.BrokerID, covered bool) {
	h, s := r.hosted, r.hosted.manager
	s.partitions.BeginChange(t)
	defer s.partitions.EndChange()
	p, corruption := s.Image.Partition(h.Partition), h.corruption()
	if r.ended() || p == nil || corruption == nil || p.Leader != leader || !s.isDispensable(p) {
		return
	}
	topic := s.Image.TopicByID(h.Partition.Topic)
	s.recordReplacement(topic, h.Partition, corruption)
	if covered {
		s.partitions.Drop(t, h.Hosted)
	} else {
		s.partitions.DropAndKeep(t, h.Hosted, "it is corrupt, and may have records that the leader lacks")
	}
	s.partitions.Reopen(t, topic)
	s.UpdateFetchers()
}
