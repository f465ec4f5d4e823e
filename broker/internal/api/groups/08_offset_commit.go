package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/offset"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
)

// OffsetCommit (key 8) stores a group's offsets and responds once they are durable.
//
// Unknown topics and partitions fail individually; the rest is still committed.
//
// This is by far the most frequent group request, so it runs without a task. The coordinator
// batches the commits of one turn and responds through a callback. See commit_large.go for the
// exception.
//
// Version 3 adds throttling. Version 5 removes the per-request retention time (KIP-211). Version 6
// adds the leader epoch (KIP-320), v7 static members (KIP-345), v9 the consumer protocol (KIP-848),
// and v10 topic IDs.

// commit is the state of one OffsetCommit. Each connection reuses one instance, because its commits
// never overlap.
type commit struct {
	// handler belongs to the connection's shard. The coordinator's shard owns the commit until it
	// sends commitDone.
	handler *Handler
	ticket  session.Ticket
	// correlationID is copied from the request header.
	correlationID int32
	from          coordinator.Client
	request       kmsg.OffsetCommitRequest
	// location identifies the group's coordinator.
	location coordination.Location
	// owner is the handler on the coordinator's shard.
	owner    *Handler
	response kmsg.Response
	// first is the original response while some partitions are retried; see finish.
	first *kmsg.OffsetCommitResponse
	// denied holds the results for the topics that authorize removed from the request.
	denied []kmsg.OffsetCommitResponseTopic
	// done is set for a large commit, whose task sends the response.
	done *task.Future[struct{}]
}

// BeginCommit starts an OffsetCommit request. It never blocks.
func (h *Handler) BeginCommit(k session.Ticket, raw *session.RawRequest) {
	if k.IsLarge(raw) {
		h.beginLargeCommit(k, *raw)
		return
	}
	c := shard.Attached[commit](&k.Session.Commit)
	if c.handler == nil {
		*c = commit{handler: h, from: coordinator.Client{Host: "/" + raw.Caller.Host}}
	}
	err := wire.ParseOffsetCommit(&c.request, raw.Header.Version, raw.Body)
	c.ticket, c.correlationID, c.first = k, raw.Header.CorrelationID, nil
	c.from.ID = raw.Caller.ClientID
	raw.Frame.Release()
	if err != nil {
		k.Disconnect()
		return
	}
	c.start()
}

// start authorizes and sends a decoded commit.
func (c *commit) start() {
	if c.handler.Node.Authorization != nil {
		c.authorize()
		return
	}
	c.send()
}

// send routes the commit to its group coordinator.
func (c *commit) send() {
	location, ok := c.handler.router.Locate(&c.handler.router.Kinds.Group, c.request.Group)
	c.location = location
	switch {
	case !ok:
		c.response = group.Reject(&c.request, kafka.ErrNotCoordinator)
		c.finish()
	case location.Shard == c.handler.Index():
		c.begin(c.handler)
	default:
		c.handler.World.Shards.Send(location.Shard, c)
	}
}

// begin submits the commit to the coordinator. It runs on the shard that owns the offsets
// partition.
func (c *commit) begin(owner *Handler) {
	c.owner = owner
	if k := owner.router.CoordinatorAt(c.location.Partition); k != nil {
		k.Submit(c.from, &c.request, c)
		return
	}
	c.Reject(kafka.ErrNotCoordinator)
}

// Respond implements coordinators.Caller.
func (c *commit) Respond(response kmsg.Response) {
	c.response = response
	if c.owner == c.handler {
		c.finish()
		return
	}
	c.owner.World.Shards.Send(c.handler.Index(), commitDone{c})
}

// Reject implements coordinators.Caller. If the commit is too large, only existing partitions get
// the error for an oversized commit. Unknown partitions are still reported as unknown.
func (c *commit) Reject(code kafka.ErrorCode) {
	if code == kafka.ErrMessageTooLarge {
		existing := offset.NewCommit(c.owner.topics(), &c.request)
		c.Respond(existing.Reject(group.WriteError(&c.request, code)))
		return
	}
	c.Respond(c.owner.router.Kinds.Group.Reject(&c.request, code))
}

// commitDone returns a commit to the connection's shard.
type commitDone struct{ commit *commit }

// finish responds to the client. If partitions were rejected as unknown while a metadata update was
// in progress, it first retries them once: the client may have learned of them from a shard that
// had already applied the update.
func (c *commit) finish() {
	response := c.response.(*kmsg.OffsetCommitResponse)
	if c.first != nil || !hasUnknownPartition(response) {
		c.respond()
		return
	}
	c.handler.World.Loop.Spawn("commit once more", func(t *task.Task) {
		if !c.handler.cluster.AwaitMetadataApplied(t) {
			c.respond()
			return
		}
		c.first = response
		c.handler.Compute(t, shard.Elements(response, shard.WorkerRecordsMin), func() {
			c.request.Topics = unknownPartitions(&c.request, response)
		})
		c.send()
	})
}

func (c *commit) respond() {
	if c.done != nil {
		c.done.Resolve(struct{}{}, nil)
		return
	}
	c.ticket.RespondKmsg(c.takeResponse(), c.request.Version, c.correlationID)
}

// takeResponse combines the commit's results. It may run on a worker thread.
func (c *commit) takeResponse() kmsg.Response {
	response := c.response.(*kmsg.OffsetCommitResponse)
	c.response = nil
	if c.first != nil {
		mergeRetry(c.request.Version, c.first, response)
		response = c.first
	}
	if c.denied != nil {
		topics := append(c.denied, response.Topics...)
		response, c.denied = &kmsg.OffsetCommitResponse{Topics: topics}, nil
	}
	return response
}

// hasUnknownPartition reports whether a response rejects a partition as unknown.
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
