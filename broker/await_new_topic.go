package broker

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// One node may tell a client who leads a new partition before the leader has opened it. The
// leader's refusal would cost the client a pause, and some clients give up at it. So a Produce or a
// ListOffsets that may have come too early waits for the metadata that its node has received and
// not applied yet, and is tried once more. Where there are none, as for a topic that nobody has
// made, it does not wait.

// newTopicPatience is the longest of such a wait: what was received may never be committed.
const newTopicPatience = 500 * time.Millisecond

// mayBeEarly reports whether a refusal may be for metadata that this node has yet to apply: this
// shard does not know the partition, or knows that the node leads it, and the one that owns it does
// not.
func (s *Shard) mayBeEarly(id kafka.TopicPartition, code kafka.ErrorCode) bool {
	switch {
	case s.node.Cluster == nil: // it has applied all that it tells anybody
		return false
	case code == kafka.ErrNotLeaderOrFollower:
		p := s.image.Partition(id)
		return p != nil && p.Leader == s.node.NodeID
	}
	return code == kafka.ErrUnknownTopicOrPartition || code == kafka.ErrUnknownTopicID
}

// awaitReceivedMetadata waits until every shard has applied what the metadata log has now.
func (s *Shard) awaitReceivedMetadata(t *task.Task) {
	s.on(t, 0, "wait for received metadata", func(t *task.Task, first *Shard) {
		loader, upTo := first.metadataLoader, first.metadataLog.end()-1
		until := t.Now().Plus(newTopicPatience)
		for !loader.isApplied(upTo) && t.Now() < until && !first.stopping {
			_ = loader.moved.Wait(t, until, "metadata that may have a new topic")
		}
	})
}

// cameEarly reports whether a Produce whose legs are home gets its second try. Nothing of it was
// appended, and no later request of its connection has begun, which it would follow in the log.
func (p *produce) cameEarly() bool {
	for i := range p.entries {
		e := &p.entries[i]
		if e.led || !p.shard.mayBeEarly(e.id, p.response.Partitions[i].Error) {
			return false
		}
	}
	return len(p.entries) > 0 && !p.again && p.ticket.number+1 == p.ticket.session.next
}

// produceAgain is that second try. The connection stands still until it is answered.
func (s *Shard) produceAgain(p *produce) {
	session := p.ticket.session
	p.again, session.exclusive = true, true
	session.updatePause()
	s.world.Loop.Spawn("Produce that came early", func(t *task.Task) {
		s.awaitReceivedMetadata(t)
		s.forgetProduce(p)
		if p.answered || session.closed || s.stopping { // the sweep answers what is overdue
			s.recycleProduce(p)
			return
		}
		p.forgetEntries()
		p.collect()
		s.sendLegs(p)
	})
}

// listedEarly reports whether a ListOffsets gets its second try.
func (s *Shard) listedEarly(response *kmsg.ListOffsetsResponse) bool {
	return slices.ContainsFunc(response.Topics, func(topic kmsg.ListOffsetsResponseTopic) bool {
		return slices.ContainsFunc(topic.Partitions, func(p kmsg.ListOffsetsResponseTopicPartition) bool {
			id, _ := s.partitionNamed(topic.Topic, kafka.Partition(p.Partition))
			return s.mayBeEarly(id, kafka.ErrorCode(p.ErrorCode))
		})
	})
}
