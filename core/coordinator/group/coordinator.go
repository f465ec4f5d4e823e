package group

import (
	"cmp"
	"strings"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/share"
	"odradek/core/coordinator/group/streams"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Coordinator manages the groups of one __consumer_offsets partition.
//
// It starts empty, replays the log through Apply, and handles requests after Loaded. One shard
// calls all its methods, and none waits except in Options.Pace and Options.Fits.
type Coordinator struct {
	options Options
	groups  *order.Map[string, Group]
	offsets *offset.Store
	timers  *timer.Queue
	hashes  *consumer.TopicHashes
	ledger  ledger
	// deleting is the progress of a DeleteGroups that takes several decisions.
	deleting deleteProgress
	// loaded is set by Loaded. From then on, Apply receives only records that this Coordinator has
	// just written.
	loaded bool
	// cleanUpFrom is the group ID at which CleanUp resumes after reaching its work limit.
	cleanUpFrom string
}

var (
	_ coordinator.Transactional = (*Coordinator)(nil)
	_ coordinator.Verifier      = (*Coordinator)(nil)
)

// Options configures a Coordinator.
type Options struct {
	// Settings returns the broker's current settings.
	Settings func() Settings
	// Random generates member IDs.
	Random env.Random
	// Topics returns the current metadata image.
	Topics func() Topics
	// GroupConfig returns a group's overrides (config resource type GROUP). It may be nil.
	GroupConfig func(group string) consumer.GroupConfig
	// ShareSettings returns the effective settings of a share group. If nil, the defaults apply.
	ShareSettings func(group string) share.Settings
	// StreamsSettings returns the effective settings of a streams group. If nil, the defaults apply.
	StreamsSettings func(group string) streams.Settings
	// Fits reports whether the records fit in one batch. The coordinator checks this in advance when a
	// client controls the size of the records and a failed write would also affect other requests. Nil
	// means no limit.
	Fits func(...record.Record) bool
	// BatchBytesMax returns the partition's max.message.bytes. Nil means no limit.
	BatchBytesMax func() int
	Trace         env.Trace
	// Log receives rebalances and their causes. It may be nil.
	Log env.Log
	// Pace is called during long computations. It may be nil.
	Pace coordinator.Pace
	// Hashes is a cache that coordinators with the same Topics can share. It may be nil.
	Hashes *consumer.TopicHashes
	// Peers returns the loaded coordinators that share a budget, including this one. It may be nil.
	Peers func() []*Coordinator
}

// Topics is the coordinator's view of the metadata image.
type Topics interface {
	offset.Topics
	consumer.Topics
}

// New returns an empty coordinator.
func New(o Options) *Coordinator {
	c := &Coordinator{
		options: o,
		groups:  order.NewMap[string, Group](strings.Compare),
		offsets: offset.NewStore(),
		timers:  timer.NewQueue(),
		hashes:  cmp.Or(o.Hashes, &consumer.TopicHashes{}),
		ledger:  newLedger(),
	}
	c.offsets.Pace = o.Pace
	c.offsets.OnResize(c.ledger.addOffsets)
	return c
}

// Loaded starts the sessions of all members. It is called once, after replay and before any
// request.
func (c *Coordinator) Loaded(m coordinator.Moment) coordinator.Decision {
	assert.That(!c.loaded, "a coordinator is loaded once")
	c.loaded = true
	c.dropConsumers()
	var d coordinator.Decision
	s := c.step(m, &d)
	for id, g := range c.groups.Entries() {
		g.Begin(s)
		c.recount(id)
		c.options.Pace.Work(1)
	}
	return d
}

// Handle handles one request, or a run of OffsetCommits. The response is in the returned decision,
// or in a later one if the request waits for a rebalance. Handle retains a request's strings but
// not its byte slices. A request for several groups must name only groups of this partition.
//
// The APIs are JoinGroup (0-9), SyncGroup (0-5), Heartbeat (0-4), LeaveGroup (0-5), OffsetCommit
// (2-10), TxnOffsetCommit (0-6), OffsetFetch (1-10), DescribeGroups (0-6), ListGroups (0-5),
// DeleteGroups (0-3), OffsetDelete (0), ConsumerGroupHeartbeat (0-1), ConsumerGroupDescribe (0-1),
// ShareGroupHeartbeat (1), ShareGroupDescribe (1), StreamsGroupHeartbeat (0-1),
// StreamsGroupDescribe (0-1) and StreamsGroupTopologyDescriptionUpdate (0).
func (c *Coordinator) Handle(m coordinator.Moment, requests []coordinator.Request) (
	d coordinator.Decision, taken int) {
	assert.That(c.loaded, "the coordinator is loaded before it is used")
	if commits := c.batchableCommits(requests); commits > 0 {
		return c.commit(m, requests[:commits]), commits
	}
	s := c.step(m, &d)
	r := &requests[0]
	s.From, s.Ticket = r.From, r.Ticket
	if code := c.validate(r.From, r.Body); code != kafka.None {
		s.respond(Reject(r.Body, code))
		return d, 1
	}
	id := c.KeyOf(r.Body)
	if !c.admitsMember(s, id, r.Body) {
		s.respond(withMessage(Reject(r.Body, kafka.ErrGroupMaxSizeReached), memoryMessage))
		return d, 1
	}
	c.handle(s, r.Body)
	c.recount(id)
	if s.tooLarge {
		d = coordinator.Decision{}
		s.respond(RejectWrite(r.Body, kafka.ErrMessageTooLarge))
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
	case *kmsg.StreamsGroupTopologyDescriptionUpdateRequest:
		c.streamsDescriptionUpdate(s, q)
	default:
		assert.Unreachable("the group coordinator receives only group requests")
	}
}
