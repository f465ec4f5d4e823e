package replication

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica"
	"odradek/replica/partitions"
)

// A leader sends AlterPartition to add caught-up followers to the ISR and remove lagging ones. Each
// shard batches its changes and has one request in flight. The leader learns the result from the
// metadata log, like every other broker.

const (
	alterPartitionVersion = 3
	// replicaEpochFrom is the metadata.version, 3.5-IV1, from which Kafka's followers send their
	// broker epoch.
	replicaEpochFrom = 10
	// alterBackoff is the delay before retrying a failed request.
	alterBackoff = 50 * time.Millisecond
	// joinBackoffMax limits the delay before a rejected ISR expansion is proposed again.
	joinBackoffMax = time.Second
	// unsupportedBackoff is the delay before retrying a request that a Kafka controller rejects.
	unsupportedBackoff = 5 * time.Second
	// alterTimeout is the request timeout.
	alterTimeout = 5 * time.Second
	// alterPartitionsMax limits the partitions in a request, which the controller handles in one turn.
	alterPartitionsMax = 10_000
)

// ISRChangeEvent is the trace event for proposing ISR changes.
const ISRChangeEvent = "who is in sync changes"

// ScheduleISRCheck queues a partition for an ISR check, for example when a follower may have caught
// up.
func (m *Manager) ScheduleISRCheck(hosted *partitions.Hosted) {
	m.stateOf(hosted).scheduleISRCheck()
}

func (p *partition) scheduleISRCheck() {
	if m := p.manager; !p.isrCheckQueued {
		p.isrCheckQueued = true
		m.caughtUp = append(m.caughtUp, p)
		m.isrCheckDue.Notify()
		p.addToISRSweep()
	}
}

// mayJoin reports whether a broker may join the ISR: it is active and the broker epoch is current.
func (m *Manager) mayJoin(id kafka.BrokerID, epoch kafka.BrokerEpoch) bool {
	b := m.Image.Broker(id)
	if level, _ := m.Image.Feature(controller.MetadataVersionFeature); b != nil && epoch == -1 &&
		level < replicaEpochFrom { //sim:unreached only Kafka omits the epoch
		epoch = b.Epoch
	}
	return b != nil && b.Active() && b.Epoch == epoch
}

// isOffline reports whether a follower's directory has failed. In an idle partition it still looks
// caught up, and the controller would reject the other followers that are proposed with it.
func (m *Manager) isOffline(id kafka.TopicPartition, follower kafka.BrokerID) bool {
	p, b := m.Image.Partition(id), m.Image.Broker(follower)
	return p != nil && b != nil && controller.IsOffline(b, p.Directory(follower))
}

// joinBackoff delays a partition's ISR expansions after the controller has rejected one. Only the
// controller knows that a follower's disk is full or stalled, and the follower keeps fetching.
// Without a backoff, every fetch would cause another proposal, which the high watermark waits for.
type joinBackoff struct {
	pause time.Duration
	until kafka.Instant
}

// extend doubles the backoff.
func (b *joinBackoff) extend(now kafka.Instant) {
	b.pause = min(max(2*b.pause, alterBackoff), joinBackoffMax)
	b.until = now.Plus(b.pause)
}

// ISRLoop proposes ISR changes until the shard stops.
func (m *Manager) ISRLoop(t *task.Task) {
	lag := kafka.Milliseconds(m.Node.Cluster.LagMs)
	for nextSweep := t.Now().Plus(lag / 2); !m.Stopping; {
		if len(m.caughtUp) == 0 {
			_ = m.isrCheckDue.Wait(t, nextSweep, "an ISR change") // a timeout starts a sweep
		}
		candidates := m.caughtUp
		m.caughtUp = nil
		for _, hosted := range candidates {
			hosted.isrCheckQueued = false
		}
		if t.Now() >= nextSweep {
			nextSweep = t.Now().Plus(lag / 2)
			candidates = append(candidates, m.beginSweep()...)
		}
		var proposals []proposed
		for i, hosted := range candidates {
			if i%shard.PartitionsPerTurn == shard.PartitionsPerTurn-1 {
				t.Yield()
			}
			if p := hosted.propose(m, t.Now(), lag); p != nil {
				proposals = append(proposals, proposed{hosted, p})
			}
		}
		members := 0
		for _, item := range proposals {
			members = max(members, len(item.proposal.ISR))
		}
		for part := range slices.Chunk(proposals, m.alterBatchSize(members)) {
			if !m.propose(t, part) {
				t.Sleep(alterBackoff)
			}
		}
	}
}

// alterBatchSize returns how many partitions with the given ISR size fit in one AlterPartition,
// whose array elements are limited. A partition takes one element per ISR member, one for itself
// and one for its topic.
func (m *Manager) alterBatchSize(members int) int {
	return max(1, min(alterPartitionsMax, m.ElementsMax(wire.KeyAlterPartition)/(2+members)))
}

// proposed is a pending ISR change of one partition.
type proposed struct {
	hosted   *partition
	proposal *replica.Proposal
}

// propose sends ISR changes to the controller. It returns false if any must be retried.
func (m *Manager) propose(t *task.Task, proposals []proposed) bool {
	q := kmsg.NewPtrAlterPartitionRequest()
	q.Version, q.BrokerID = alterPartitionVersion, int32(m.Node.NodeID)
	q.BrokerEpoch = int64(m.BrokerEpoch())
	for _, item := range proposals {
		p := kmsg.NewAlterPartitionRequestTopicPartition()
		p.Partition, p.LeaderEpoch = int32(item.hosted.Partition.Partition), int32(item.proposal.Epoch)
		p.PartitionEpoch = int32(item.proposal.Version)
		if item.proposal == item.hosted.inDoubt {
			p.UnknownTags.Set(wiretag.Repeated, nil)
		}
		for _, inSync := range item.proposal.ISR {
			member := kmsg.NewAlterPartitionRequestTopicPartitionNewEpochISR()
			member.BrokerID, member.BrokerEpoch = int32(inSync.ID), int64(inSync.Process)
			p.NewEpochISR = append(p.NewEpochISR, member)
		}
		topic := kmsg.NewAlterPartitionRequestTopic()
		topic.TopicID = item.hosted.Partition.Topic
		topic.Partitions = append(topic.Partitions, p)
		q.Topics = append(q.Topics, topic)
	}
	m.World.Trace.Event(ISRChangeEvent, "", int64(len(proposals)), 0)
	response := m.cluster.AlterPartition(t, q, alterTimeout)
	result, ok := response.(*kmsg.AlterPartitionResponse)
	succeeded := true
	for i, item := range proposals {
		code := kafka.ErrNotController
		if ok && result.ErrorCode == 0 && i < len(result.Topics) &&
			len(result.Topics[i].Partitions) == 1 {
			code = kafka.ErrorCode(result.Topics[i].Partitions[0].ErrorCode)
		}
		switch code {
		case kafka.None, kafka.ErrNewLeaderElected, kafka.ErrUnknownTopicID,
			kafka.ErrUnknownTopicOrPartition, kafka.ErrFencedLeaderEpoch, kafka.ErrInvalidUpdateVersion:
			// The next metadata update for the partition clears the proposal.
			item.hosted.joins = joinBackoff{}
		case kafka.ErrInvalidRequest:
			item.hosted.abandonHandOver(item.proposal)
		case kafka.ErrIneligibleReplica:
			item.hosted.joins.extend(t.Now())
			item.hosted.ProposalRejected(item.proposal)
		default:
			item.hosted.ProposalInDoubt(item.proposal)
			item.hosted.scheduleISRCheck()
			succeeded = false
			item.hosted.inDoubt = item.proposal
		}
	}
	return succeeded
}
