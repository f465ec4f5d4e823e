package broker

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/offset"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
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
	// shard is the connection's. Between its sending to the coordinator's and its return,
	// the commit is that shard's memory.
	shard  *Shard
	ticket ticket
	// correlationID is of the request's header.
	correlationID int32
	from          coordinator.Client
	request       kmsg.OffsetCommitRequest
	// at is where the group is kept.
	at coordinatorHome
	// owner is the shard of the coordinator that has it.
	owner    *Shard
	response kmsg.Response
	// first is the answer to all of it, once a part was sent a second time; see arriveHome.
	first *kmsg.OffsetCommitResponse
	// refused are the answers for the topics that authorize took out of the request.
	refused []kmsg.OffsetCommitResponseTopic
}

// beginCommit takes a request in. It never waits.
func (s *Shard) beginCommit(k ticket, held *heldRequest) {
	c := k.session.commit
	if c == nil {
		c = &commit{shard: s, from: coordinator.Client{Host: "/" + held.caller.Host}}
		k.session.commit = c
	}
	err := wire.ParseOffsetCommit(&c.request, held.header.Version, held.body)
	c.ticket, c.correlationID, c.first = k, held.header.CorrelationID, nil
	c.from.ID = held.caller.ClientID
	held.frame.Release()
	if err != nil {
		k.hangUp()
		return
	}
	if s.node.Authorization != nil {
		c.authorize()
		return
	}
	c.send()
}

// send gives the commit to the coordinator of its group.
func (c *commit) send() {
	home, ok := c.shard.coordinatorHome(&c.shard.coordinatorTypes.group, c.request.Group)
	c.at = home
	switch {
	case !ok:
		c.response = group.Refuse(&c.request, kafka.ErrNotCoordinator)
		c.arriveHome()
	case home.shard == c.shard.index():
		c.begin(c.shard)
	default:
		c.shard.world.Shards.Send(home.shard, c)
	}
}

// begin hands the commit over on the shard that owns the offsets partition.
func (c *commit) begin(owner *Shard) {
	c.owner = owner
	if k := owner.coordinators[c.at.partition]; k != nil {
		k.Submit(c.from, &c.request, c)
		return
	}
	c.Refused(kafka.ErrNotCoordinator)
}

// Answered implements coordinators.Caller.
func (c *commit) Answered(response kmsg.Response) {
	c.response = response
	if c.owner == c.shard {
		c.arriveHome()
		return
	}
	c.owner.world.Shards.Send(c.shard.index(), commitDone{c})
}

// Refused implements coordinators.Caller. What is too much to be written at once is all that is
// there: the rest is refused by itself.
func (c *commit) Refused(code kafka.ErrorCode) {
	if code == kafka.ErrMessageTooLarge {
		there := offset.NewCommit(groupTopics{c.owner.image, c.owner.topicVersions}, &c.request)
		c.Answered(there.Refuse(group.WriteError(&c.request, code)))
		return
	}
	c.Answered(c.owner.coordinatorTypes.group.refuse(&c.request, code))
}

// commitDone brings a commit home from another shard.
type commitDone struct{ commit *commit }

// arriveHome answers the client. What was refused because it is not there is sent once more if the
// metadata were about to change: its shard knows then what another may have told the client before.
func (c *commit) arriveHome() {
	response := c.response.(*kmsg.OffsetCommitResponse)
	if c.first != nil {
		settle(c.request.Version, c.first, response)
		c.response = c.first
		c.answer()
		return
	}
	if !namesUnknown(response) {
		c.answer()
		return
	}
	c.shard.world.Loop.Spawn("commit once more", func(t *task.Task) {
		if !c.shard.metadataSettles(t) {
			c.answer()
			return
		}
		c.first, c.request.Topics = response, unknownOf(&c.request, response)
		c.send()
	})
}

func (c *commit) answer() {
	response := c.response
	c.response = nil
	if c.refused != nil {
		topics := append(c.refused, response.(*kmsg.OffsetCommitResponse).Topics...)
		response, c.refused = &kmsg.OffsetCommitResponse{Topics: topics}, nil
	}
	c.ticket.answerKmsg(response, c.request.Version, c.correlationID)
}

// namesUnknown reports whether a commit was refused for a partition that is not there.
func namesUnknown(answer *kmsg.OffsetCommitResponse) bool {
	for i := range answer.Topics {
		for _, p := range answer.Topics[i].Partitions {
			if isUnknown(p.ErrorCode) {
				return true
			}
		}
	}
	return false
}
