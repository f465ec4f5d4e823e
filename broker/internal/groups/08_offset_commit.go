package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/offset"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// OffsetCommit (key 8) writes down how far a group has read. It is answered when that is
// durable.
//
// What names a topic or partition that is not there is refused by itself; the rest is
// committed all the same.
//
// It is by far the most frequent request about groups, so it has no task of its own: it is
// submitted to the coordinator, which takes all that come in one turn together, and answered
// from there.
//
// Versions: 3 answers may be throttled; 5 no retention time of its own (KIP-211); 6 leader
// epoch (KIP-320); 7 static members (KIP-345); 9 consumer protocol (KIP-848); 10 topic ids.

// commit is one OffsetCommit from its arrival to its answer. Each connection has one, which
// it uses again and again: commits of one connection do not overlap.
type commit struct {
	// handler is the connection's. Between its sending to the coordinator's and its return,
	// the commit is that shard's memory.
	handler *Handler
	ticket  session.Ticket
	// correlationID is of the request's header.
	correlationID int32
	from          coordinator.Client
	request       kmsg.OffsetCommitRequest
	// location is where the group is kept.
	location coordination.Location
	// owner is the shard of the coordinator that has it.
	owner    *Handler
	response kmsg.Response
	// first is the answer to all of it, once a part was sent a second time; see finish.
	first *kmsg.OffsetCommitResponse
	// denied are the answers for the topics that authorize took out of the request.
	denied []kmsg.OffsetCommitResponseTopic
}

// BeginCommit takes a request in. It never waits.
func (s *Handler) BeginCommit(k session.Ticket, held *session.RawRequest) {
	c := shard.Attached[commit](&k.Session.Commit)
	if c.handler == nil {
		*c = commit{handler: s, from: coordinator.Client{Host: "/" + held.Caller.Host}}
	}
	err := wire.ParseOffsetCommit(&c.request, held.Header.Version, held.Body)
	c.ticket, c.correlationID, c.first = k, held.Header.CorrelationID, nil
	c.from.ID = held.Caller.ClientID
	held.Frame.Release()
	if err != nil {
		k.Disconnect()
		return
	}
	if s.Node.Authorization != nil {
		c.authorize()
		return
	}
	c.send()
}

// send gives the commit to the coordinator of its group.
func (c *commit) send() {
	location, ok := c.handler.router.Locate(&c.handler.router.Kinds.Group, c.request.Group)
	c.location = location
	switch {
	case !ok:
		c.response = group.Refuse(&c.request, kafka.ErrNotCoordinator)
		c.finish()
	case location.Shard == c.handler.Index():
		c.begin(c.handler)
	default:
		c.handler.World.Shards.Send(location.Shard, c)
	}
}

// begin hands the commit over on the shard that owns the offsets partition.
func (c *commit) begin(owner *Handler) {
	c.owner = owner
	if k := owner.router.CoordinatorAt(c.location.Partition); k != nil {
		k.Submit(c.from, &c.request, c)
		return
	}
	c.Refused(kafka.ErrNotCoordinator)
}

// Answered implements coordinators.Caller.
func (c *commit) Answered(response kmsg.Response) {
	c.response = response
	if c.owner == c.handler {
		c.finish()
		return
	}
	c.owner.World.Shards.Send(c.handler.Index(), commitDone{c})
}

// Refused implements coordinators.Caller. What is too much to be written at once is all that is
// there: the rest is refused by itself.
func (c *commit) Refused(code kafka.ErrorCode) {
	if code == kafka.ErrMessageTooLarge {
		existing := offset.NewCommit(groupTopics{c.owner.Image, c.owner.topicVersions}, &c.request)
		c.Answered(existing.Refuse(group.WriteError(&c.request, code)))
		return
	}
	c.Answered(c.owner.router.Kinds.Group.Reject(&c.request, code))
}

// commitDone brings a commit home from another shard.
type commitDone struct{ commit *commit }

// finish answers the client. What was refused because it is not there is sent once more if the
// metadata were about to change: its shard knows then what another may have told the client before.
func (c *commit) finish() {
	response := c.response.(*kmsg.OffsetCommitResponse)
	if c.first != nil {
		mergeRetry(c.request.Version, c.first, response)
		c.response = c.first
		c.respond()
		return
	}
	if !hasUnknownPartition(response) {
		c.respond()
		return
	}
	c.handler.World.Loop.Spawn("commit once more", func(t *task.Task) {
		if !c.handler.cluster.AwaitMetadataApplied(t) {
			c.respond()
			return
		}
		c.first, c.request.Topics = response, unknownPartitions(&c.request, response)
		c.send()
	})
}

func (c *commit) respond() {
	response := c.response
	c.response = nil
	if c.denied != nil {
		topics := append(c.denied, response.(*kmsg.OffsetCommitResponse).Topics...)
		response, c.denied = &kmsg.OffsetCommitResponse{Topics: topics}, nil
	}
	c.ticket.RespondKmsg(response, c.request.Version, c.correlationID)
}

// hasUnknownPartition reports whether a commit was refused for a partition that is not there.
func hasUnknownPartition(result *kmsg.OffsetCommitResponse) bool {
	for i := range result.Topics {
		for _, p := range result.Topics[i].Partitions {
			if isUnknown(p.ErrorCode) {
				return true
			}
		}
	}
	return false
}
