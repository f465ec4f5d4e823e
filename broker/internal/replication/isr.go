package replication

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/shard"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica"
)

// The leaders of a shard's partitions ask the controller to add followers that have caught up to
// those in sync, and to drop those that lag. One request is under way at a time, with as much
// as fits. What came of it the metadata tell, as they tell it to everybody.

const (
	alterPartitionVersion = 3
	// alterPause is how long to wait before a request that failed is made again.
	alterPause = 50 * time.Millisecond
	// alterPatience is how long its answer may take.
	alterPatience = 5 * time.Second
	// alteredMax is how many partitions it names at most: the controller decides them in one turn.
	alteredMax = 10_000
)

// ISRChangeEvent is an event that simulations wait for: a leader asks for a change of who is in sync.
const ISRChangeEvent = "who is in sync changes"

// ScheduleISRCheck has the isr of a partition looked at: a follower may have caught up.
func (s *Manager) ScheduleISRCheck(host *partitions.Hosted) {
	if !s.of(host).lookedAt {
		s.of(host).lookedAt = true
		s.caughtUp = append(s.caughtUp, host)
		s.isrMoved.Notify()
	}
}

// mayJoin reports whether a broker's process may be in sync: it serves, and has no successor.
func (s *Manager) mayJoin(id kafka.BrokerID, process kafka.BrokerEpoch) bool {
	b := s.Image.Broker(id)
	return b != nil && b.Active() && b.Epoch == process
}

// ISRLoop asks for changes as long as the shard lives.
func (s *Manager) ISRLoop(t *task.Task) {
	lag := kafka.Milliseconds(s.Node.Cluster.LagMs)
	for all := t.Now().Plus(lag / 2); !s.Stopping; {
		if len(s.caughtUp) == 0 {
			_ = s.isrMoved.Wait(t, all, "a change of who is in sync") // either way there is something to do
		}
		hosts := s.caughtUp
		s.caughtUp = nil
		for _, host := range hosts {
			s.of(host).lookedAt = false
		}
		if t.Now() >= all {
			all = t.Now().Plus(lag / 2)
			hosts = s.partitions.All()
		}
		var asked []proposed
		for i, host := range hosts {
			if i%shard.PartitionsPerTurn == shard.PartitionsPerTurn-1 {
				t.Yield()
			}
			if p := s.of(host).propose(s, t.Now(), lag); p != nil {
				asked = append(asked, proposed{host, p})
			}
		}
		members := 0
		for _, one := range asked {
			members = max(members, len(one.proposal.ISR))
		}
		for part := range slices.Chunk(asked, s.alteredAtOnce(members)) {
			if !s.propose(t, part) {
				t.Sleep(alterPause)
			}
		}
	}
}

// alteredAtOnce is how many partitions one AlterPartition may name, with so many in sync for each.
// A partition takes two elements more: its own, and one for its topic.
func (s *Manager) alteredAtOnce(members int) int {
	return max(1, min(alteredMax, s.ElementsMax(wire.KeyAlterPartition)/(2+members)))
}

// proposed is a change that the controller is asked for.
type proposed struct {
	host     *partitions.Hosted
	proposal *replica.Proposal
}

// propose asks for changes. It reports false if some have to be asked for again.
func (s *Manager) propose(t *task.Task, asked []proposed) bool {
	q := kmsg.NewPtrAlterPartitionRequest()
	q.Version, q.BrokerID = alterPartitionVersion, int32(s.Node.NodeID)
	q.BrokerEpoch = int64(s.BrokerEpoch())
	for _, one := range asked {
		p := kmsg.NewAlterPartitionRequestTopicPartition()
		p.Partition, p.LeaderEpoch = int32(one.host.Partition.Partition), int32(one.proposal.Epoch)
		p.PartitionEpoch = int32(one.proposal.Version)
		for _, m := range one.proposal.ISR {
			member := kmsg.NewAlterPartitionRequestTopicPartitionNewEpochISR()
			member.BrokerID, member.BrokerEpoch = int32(m.ID), int64(m.Process)
			p.NewEpochISR = append(p.NewEpochISR, member)
		}
		topic := kmsg.NewAlterPartitionRequestTopic()
		topic.TopicID = one.host.Partition.Topic
		topic.Partitions = append(topic.Partitions, p)
		q.Topics = append(q.Topics, topic)
	}
	s.World.Trace.Event(ISRChangeEvent, "", int64(len(asked)), 0)
	response := s.cluster.AlterPartition(t, q, alterPatience)
	answer, ok := response.(*kmsg.AlterPartitionResponse)
	fine := true
	for i, one := range asked {
		code := kafka.ErrNotController
		if ok && answer.ErrorCode == 0 && i < len(answer.Topics) &&
			len(answer.Topics[i].Partitions) == 1 {
			code = kafka.ErrorCode(answer.Topics[i].Partitions[0].ErrorCode)
		}
		switch code {
		case kafka.None, kafka.ErrNewLeaderElected, kafka.ErrUnknownTopicID,
			kafka.ErrUnknownTopicOrPartition, kafka.ErrFencedLeaderEpoch, kafka.ErrInvalidUpdateVersion,
			kafka.ErrInvalidRequest:
			// The metadata say, or are about to.
		case kafka.ErrIneligibleReplica:
			one.host.Refused(one.proposal)
		default:
			one.host.Unanswered(one.proposal)
			s.ScheduleISRCheck(one.host)
			fine = false
		}
	}
	return fine
}
