package group

import (
	"cmp"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/share"
	"odradek/core/coordinator/group/streams"
	"odradek/core/coordinator/group/timer"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Coordinator is the groups of one partition of __consumer_offsets. See New.
//
// It is made empty, is given the partition's records by Apply, and takes requests once
// Loaded was called. All of its methods are called by one shard, and none waits.
type Coordinator struct {
	options Options
	groups  *order.Map[string, Group]
	offsets *offset.Store
	timers  *timer.Queue
	hashes  consumer.TopicHashes
	// loaded is set by Loaded: Apply then is of what the coordinator itself decided.
	loaded bool
	// cleaning is where CleanUp goes on, when it has stopped at the limit of its work: the
	// id of the next group.
	cleaning string
	// verified counts the calls of Verify.
	verified int
}

var (
	_ coordinator.Transactional = (*Coordinator)(nil)
	_ coordinator.Verifier      = (*Coordinator)(nil)
)

// Options is what a coordinator is made with.
type Options struct {
	// Settings are the broker's, as they are at present.
	Settings func() Settings
	// Random is for the ids of members.
	Random env.Random
	// Topics is the present image.
	Topics func() Topics
	// GroupConfig is what is set for one group (resources of type GROUP). Nil: nothing is
	// set for any.
	GroupConfig func(group string) consumer.GroupConfig
	// ShareSettings returns the effective settings of a share group. If nil, the defaults apply.
	ShareSettings func(group string) share.Settings
	// StreamsSettings is ShareSettings for a streams group.
	StreamsSettings func(group string) streams.Settings
	// Fits reports whether the partition takes a batch of these records. It is asked where a
	// client can bring as much as it likes and more than the request hangs on it. Nil: it
	// takes any.
	Fits func(...record.Record) bool
	// BatchBytesMax is the partition's max.message.bytes. Nil: it takes any batch.
	BatchBytesMax func() int
	Trace         env.Trace
	// Log receives rebalances and their causes. It may be nil.
	Log env.Log
}

// Topics is what the coordinator asks of the image.
type Topics interface {
	offset.Topics
	consumer.Topics
}

// New makes a coordinator that knows of nothing.
func New(o Options) *Coordinator {
	return &Coordinator{
		options: o,
		groups:  order.NewMap[string, Group](cmp.Compare[string]),
		offsets: offset.NewStore(),
		timers:  timer.NewQueue(),
	}
}

// Loaded says that all of the log was applied. The sessions of all members begin. It is
// called once; requests come afterwards.
func (c *Coordinator) Loaded(m coordinator.Moment) coordinator.Decision {
	assert.That(!c.loaded, "a coordinator is loaded once")
	c.loaded = true
	c.dropConsumers()
	var d coordinator.Decision
	s := c.step(m, &d)
	for _, g := range c.groups.Entries() {
		g.Begin(s)
	}
	return d
}

// Handle decides on requests, of which those that are OffsetCommits are taken together. The
// answer is in this decision or, for who waits for a rebalance, in a later one. A request's
// strings are kept, its bytes are not. One about several groups names only groups of this
// partition.
//
// The APIs are JoinGroup (0-9), SyncGroup (0-5), Heartbeat (0-4), LeaveGroup (0-5), OffsetCommit
// (2-10), TxnOffsetCommit (0-5), OffsetFetch (1-10), DescribeGroups (0-6), ListGroups (0-5),
// DeleteGroups (0-3), OffsetDelete (0), ConsumerGroupHeartbeat (0-1), ConsumerGroupDescribe (0-1),
// ShareGroupHeartbeat (1), ShareGroupDescribe (1), StreamsGroupHeartbeat (0) and
// StreamsGroupDescribe (0).
func (c *Coordinator) Handle(m coordinator.Moment, requests []coordinator.Request) (
	d coordinator.Decision, taken int) {
	assert.That(c.loaded, "the coordinator is loaded before it is used")
	if commits := c.commitsTogether(requests); commits > 0 {
		return c.commit(m, requests[:commits]), commits
	}
	s := c.step(m, &d)
	r := &requests[0]
	s.From, s.Ticket = r.From, r.Ticket
	if code := c.acceptable(r.From, r.Body); code != kafka.None {
		s.answer(Refuse(r.Body, code))
		return d, 1
	}
	c.handle(s, r.Body)
	if s.tooLarge {
		d = coordinator.Decision{}
		s.answer(Refuse(r.Body, WriteError(r.Body, kafka.ErrMessageTooLarge)))
	}
	return d, 1
}

func (c *Coordinator) handle(s *Step, q kmsg.Request) {
	switch q := q.(type) {
	case *kmsg.JoinGroupRequest:
		c.joinGroup(s, q)
	case *kmsg.SyncGroupRequest:
		c.syncGroup(s, q)
	case *kmsg.HeartbeatRequest:
		c.heartbeat(s, q)
	case *kmsg.LeaveGroupRequest:
		c.leaveGroup(s, q)
	case *kmsg.TxnOffsetCommitRequest:
		c.txnOffsetCommit(s, q)
	case *kmsg.OffsetFetchRequest:
		c.offsetFetch(s, q)
	case *kmsg.DescribeGroupsRequest:
		c.describeGroups(s, q)
	case *kmsg.ListGroupsRequest:
		c.listGroups(s, q)
	case *kmsg.DeleteGroupsRequest:
		c.deleteGroups(s, q)
	case *kmsg.OffsetDeleteRequest:
		c.offsetDelete(s, q)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		c.consumerGroupHeartbeat(s, q)
	case *kmsg.ConsumerGroupDescribeRequest:
		c.consumerGroupDescribe(s, q)
	case *kmsg.ShareGroupHeartbeatRequest:
		c.shareGroupHeartbeat(s, q)
	case *kmsg.ShareGroupDescribeRequest:
		c.shareGroupDescribe(s, q)
	case *kmsg.StreamsGroupHeartbeatRequest:
		c.streamsGroupHeartbeat(s, q)
	case *kmsg.StreamsGroupDescribeRequest:
		c.streamsGroupDescribe(s, q)
	default:
		assert.Unreachable("the group coordinator receives only group requests")
	}
}
