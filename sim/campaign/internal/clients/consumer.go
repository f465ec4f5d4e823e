package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// Consumer fetches from some partitions, seeks and lists offsets.
type Consumer struct {
	*harness.Actor
	cursors []*Cursor
	session session
}

// NewConsumer returns the role of a consumer outside of any group.
func NewConsumer(a *harness.Actor) harness.Role {
	a.ShortTimeouts = true
	slowBystander(a)
	return &Consumer{Actor: a}
}

// Step performs one operation.
func (c *Consumer) Step(t *task.Task, op *chance.Stream) {
	if len(c.cursors) == 0 || len(c.cursors) < 8 && op.OneIn(10) {
		c.follow(op)
	}
	if len(c.cursors) == 0 {
		return
	}
	if full := op.Fork("full"); c.Run.Healed && full.OneIn(3) && c.fetchFull(t, &full) {
		return
	}
	switch kind := op.Below(20); {
	case kind < 2:
		c.list(t, op, c.draw(op))
	case kind < 3:
		c.queryEpochEnd(t, op, c.draw(op))
	case kind < 4:
		c.seek(op, c.draw(op))
	case kind < 10:
		c.fetch(t, op, c.pickCursors(op))
	default:
		c.fetchInSession(t, op)
	}
}

// follow adds a partition to the assignment.
func (c *Consumer) follow(op *chance.Stream) {
	target, partition := c.DrawPartition(op)
	if target == nil {
		return
	}
	for _, k := range c.cursors {
		if k.Topic == target && k.Partition == partition {
			return
		}
	}
	c.cursors = append(c.cursors, &Cursor{Topic: target, Partition: partition})
}

func (c *Consumer) draw(op *chance.Stream) *Cursor {
	return c.cursors[op.Below(uint64(len(c.cursors)))]
}

// pickCursors chooses a few distinct cursors.
func (c *Consumer) pickCursors(op *chance.Stream) []*Cursor {
	from, count := op.Below(uint64(len(c.cursors))), 1+op.Below(uint64(len(c.cursors)))
	var list []*Cursor
	for i := range count {
		list = append(list, c.cursors[(from+i)%uint64(len(c.cursors))])
	}
	return list
}

// seek moves a cursor to a random offset.
func (c *Consumer) seek(op *chance.Stream, k *Cursor) {
	switch op.Below(3) {
	case 0:
		k.Offset = 0
	case 1:
		k.Offset = kafka.Offset(op.Below(uint64(k.Offset) + 1))
	default:
		k.Offset += kafka.Offset(op.Below(4))
	}
}

// drop removes a partition whose topic was deleted.
func (c *Consumer) drop(k *Cursor) {
	for i := range c.cursors {
		if c.cursors[i] == k {
			c.cursors = append(c.cursors[:i], c.cursors[i+1:]...)
			c.resetSession()
			return
		}
	}
}

// fetch reads from some partitions without a session.
func (c *Consumer) fetch(t *task.Task, op *chance.Stream, cursors []*Cursor) {
	if c.fetchFromReplica(t, op, cursors[0]) {
		return
	}
	if follower := op.Fork("near"); c.Run.Shape.Nodes > 1 && follower.OneIn(3) {
		// Fetch from a random broker. Any replica may serve the fetch, and other brokers return an error.
		id := kafka.BrokerID(1 + follower.Below(uint64(c.Run.Shape.Nodes)))
		c.FetchWith(t, op, c.Client.Broker(t, id), c.DrawFetch(op, cursors[:1]), cursors[:1])
		return
	}
	conn := LeaderConn(c.Actor, t, cursors[0])
	cursors, _ = SplitByLeader(c.Actor, conn, cursors)
	c.FetchWith(t, op, conn, c.DrawFetch(op, cursors), cursors)
}

// FetchWith sends a prepared fetch for partitions with the same leader.
func (c *Consumer) FetchWith(t *task.Task, op *chance.Stream, conn *client.Conn,
	request *kmsg.FetchRequest, cursors []*Cursor) {
	for _, k := range cursors {
		AddFetch(request, k, DrawPartitionBytes(op))
	}
	call, response := harness.Call(t, conn, request)
	reply, ok := response.(*kmsg.FetchResponse)
	if !ok {
		return
	}
	if reply.ErrorCode != 0 {
		c.Fail("sessionless Fetch v%d returned %v", request.Version,
			kafka.ErrorCode(reply.ErrorCode))
		return
	}
	for _, k := range cursors {
		part := FetchResult(reply, k)
		if part == nil {
			c.Fail("the Fetch response omits %s-%d", k.Topic.Name, k.Partition)
			return
		}
		c.handleFetch(t, call, k, part)
	}
}

// DrawFetch returns a fetch with random parameters and no partitions.
func (c *Consumer) DrawFetch(op *chance.Stream, cursors []*Cursor) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	low := int16(FetchVersionMin)
	for _, k := range cursors {
		if k.Topic.Temporary {
			low = fetchWithID
		}
	}
	request.SetVersion(harness.DrawVersion(op, low, FetchVersionMax))
	request.MaxWaitMillis = int32(op.Below(300))
	request.MinBytes = int32(op.Below(3)) * int32(op.Below(500))
	request.MaxBytes = 50 << 20
	if op.OneIn(3) {
		request.MaxBytes = int32(op.Below(5000))
	}
	request.IsolationLevel = int8(op.Below(2))
	request.SessionEpoch = -1
	c.setRack(op, request)
	return request
}

// handleFetch handles one partition of a Fetch response.
func (c *Consumer) handleFetch(t *task.Task, call *client.Call, k *Cursor,
	part *kmsg.FetchResponseTopicPartition) {
	code := kafka.ErrorCode(part.ErrorCode)
	if c.Run.Tolerates(code) {
		return
	}
	switch code {
	case kafka.None:
	case kafka.ErrOffsetOutOfRange:
		c.reset(t, k)
		return
	case kafka.ErrUnknownTopicID, kafka.ErrUnknownTopicOrPartition:
		if k.mustBeKnown(call) {
			c.FailOnLoss("%s-%d: Fetch returned %v", k.Topic.Name, k.Partition, code)
		}
		c.drop(k)
		return
	case kafka.ErrKafkaStorageError, kafka.ErrNotLeaderOrFollower:
		checkStorageError(c.Actor, k.Topic, k.Partition, call)
		return
	default:
		c.Fail("%s-%d: Fetch returned %v", k.Topic.Name, k.Partition, code)
		return
	}
	if part.PreferredReadReplica >= 0 {
		c.handleRedirect(k, part)
		return
	}
	got, valid := DecodeRecords(c.Actor, k.Topic, k.Partition, part.RecordBatches)
	if !valid {
		return
	}
	f := check.Fetch{Operation: c.Run.Recorder.Done(c.Process, call),
		Partition: k.Topic.Partition(k.Partition), Offset: k.Offset,
		Records:       harness.Records(got.Records),
		HighWatermark: kafka.Offset(part.HighWatermark), LogStart: kafka.Offset(part.LogStartOffset)}
	if call.Request.GetVersion() < 5 {
		f.LogStart = kafka.NoOffset
	}
	h := c.Run.Recorder.Of(k.Topic)
	h.Fetches = append(h.Fetches, f)
	k.Offset = max(k.Offset, got.Next(k.Offset))
}

// reset moves a cursor to the start or end after OFFSET_OUT_OF_RANGE.
func (c *Consumer) reset(t *task.Task, k *Cursor) {
	if k.Topic.Temporary {
		k.Offset = 0 // ListOffsets takes a topic name, which may have been reused by now
		return
	}
	if l := ListOffset(c.Actor, t, k, kafka.EarliestTimestamp, 1); l != nil {
		overtaken := k.Offset < kafka.Offset(l.Offset)
		c.World.Trace.Sometimes(harness.ReaderOvertaken, overtaken)
		if overtaken {
			k.Offset, k.BelowLogStart = kafka.Offset(l.Offset), true
			return
		}
	}
	if l := ListOffset(c.Actor, t, k, kafka.LatestTimestamp, 1); l != nil {
		k.Offset = kafka.Offset(l.Offset)
	}
}

// list requests the earliest or latest offset, or one by timestamp.
func (c *Consumer) list(t *task.Task, op *chance.Stream, k *Cursor) {
	if k.Topic.Temporary {
		return
	}
	at := []kafka.Timestamp{kafka.LatestTimestamp, kafka.EarliestTimestamp, kafka.MaxTimestamp,
		c.World.Clock.Wall() - kafka.Timestamp(op.Below(2000))}[op.Below(4)]
	low := int16(1)
	if at == kafka.MaxTimestamp {
		low = 7
	}
	ListOffset(c.Actor, t, k, at, harness.DrawVersion(op, low, 11))
}

// queryEpochEnd requests the end offset of a leader epoch.
func (c *Consumer) queryEpochEnd(t *task.Task, op *chance.Stream, k *Cursor) {
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.SetVersion(harness.DrawVersion(op, 2, 4))
	request.ReplicaID = -1
	group := kmsg.NewOffsetForLeaderEpochRequestTopic()
	group.Topic = k.Topic.Name
	one := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	one.Partition, one.CurrentLeaderEpoch, one.LeaderEpoch = k.Partition, -1, int32(op.Below(5))
	group.Partitions = append(group.Partitions, one)
	request.Topics = append(request.Topics, group)
	harness.Call(t, LeaderConn(c.Actor, t, k), request)
}
