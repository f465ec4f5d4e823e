package broker

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// A replica whose directory is gone, or whose files are damaged, gets everything from the leader
// again. It may do so once nobody counts on what it has: a node that starts anew is not in sync
// with the others, and once it is not eligible either (disqualify.go) it cannot be elected before
// it has caught up. The last replica that was in sync stays offline if nobody is eligible, as an
// empty log in its place would be the truth for all others.

// forgetDamaged lets go of a topic's damaged replicas on this shard of which others have all
// records. They are made anew when the topic is opened.
func (s *Shard) forgetDamaged(t *task.Task, topic *image.Topic) {
	for i, p := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if !s.hasReplica(id, p) || !s.isDispensable(p) || s.hosts[id].mayBeJoining(p) {
			continue
		}
		damage := s.damageOf(id)
		if damage == nil {
			continue
		}
		if err := s.removeDamaged(t, id); err != nil {
			s.diskFailed(err)
			return
		}
		s.dropped[id] = true
		s.world.Trace.Event("fetched again", topic.Name, int64(i), int64(p.Leader))
		s.news(fmt.Errorf("%s-%d is fetched again from broker %d: %w", topic.Name, i, p.Leader, damage))
	}
}

// isDispensable reports whether nobody counts on this broker's replica of a partition, and another
// broker leads it.
func (s *Shard) isDispensable(p *image.Partition) bool {
	self := s.node.NodeID
	return s.node.Cluster != nil && p.Leader != kafka.NoBroker && p.Leader != self &&
		!slices.Contains(p.ISR, self) && !slices.Contains(p.ELR, self)
}

// mayBeJoining reports whether the leader may have asked for this replica to be in sync, by what it
// has fetched. That is not in the metadata until the controller has decided, and can't be decided
// any more in a later leader epoch. A log that has failed does not fetch. h may be nil.
func (h *partition) mayBeJoining(p *image.Partition) bool {
	return h != nil && h.Epoch() == p.LeaderEpoch && h.Log.Failed() == nil
}

// damageOf is what is wrong with a partition's log, or was when the node started; nil for nothing.
func (s *Shard) damageOf(id kafka.TopicPartition) error {
	if host := s.hosts[id]; host != nil {
		return host.damaged()
	}
	var damage error
	if s.found != nil && !s.dropped[id] {
		damage = s.found.WhyMissing(id)
		if known, ok := s.found.Find(id); ok {
			damage = known.Err
		}
	}
	if !errors.Is(damage, log.ErrCorrupt) {
		return nil
	}
	return damage
}

// damaged is what keeps others from this replica's records, nil for nothing.
func (h *partition) damaged() error {
	if failed := h.Log.Failed(); errors.Is(failed, log.ErrCorrupt) {
		return failed
	}
	return h.damage
}

// readFailed takes in that records could not be read. A node that has the only copy tries again
// each time that somebody asks; in a cluster the leader hands over to a replica that is in sync.
func (h *partition) readFailed(err error) {
	if h.damage != nil || !errors.Is(err, env.ErrIO) && !errors.Is(err, log.ErrCorrupt) {
		return
	}
	h.damage = err
	h.shard.news(fmt.Errorf("%s-%d cannot be read: %w", h.Topic, h.Partition.Partition, err))
	if h.shard.node.Cluster != nil {
		h.shard.lookAtISR(h)
	}
}

// propose is the change of the isr that this replica asks for, nil for none.
func (h *partition) propose(s *Shard, now kafka.Instant, lag time.Duration) *replica.Proposal {
	if h.damaged() != nil {
		if p := h.HandOver(); p != nil {
			return p
		}
	}
	return h.Propose(now, lag, s.mayJoin)
}

// removeDamaged removes what is left of a damaged log.
func (s *Shard) removeDamaged(t *task.Task, id kafka.TopicPartition) error {
	if host := s.hosts[id]; host != nil {
		s.drop(t, host)
		return nil
	}
	known, ok := s.found.Find(id)
	if !ok {
		return nil
	}
	l, err := log.Open(t, s.logs, known, log.DefaultConfig())
	if err != nil {
		return err
	}
	return l.Remove(t)
}
