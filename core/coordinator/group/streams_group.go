package group

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams"
	"odradek/core/kafka"
)

// Streams is the type of streams groups (KIP-1071).
const Streams Type = "streams"

// streamsGroup adapts a streams group to Group.
type streamsGroup struct {
	*streams.Group
	timers *timer.Queue
	// due fires at or before the group's next deadline.
	due *timer.Timer
}

// Type implements Group.
func (g streamsGroup) Type() Type { return Streams }

// ProtocolType implements Group.
func (g streamsGroup) ProtocolType() string { return string(Streams) }

// Begin implements Group.
func (g streamsGroup) Begin(s *Step) {
	g.Resume(s.streams(g.ID()))
	g.scheduleTimer(s)
}

// Expired implements Group. Members are always removed, but an assignment that does not fit in a
// batch is dropped. The next heartbeat produces it again, and gets the error.
func (g streamsGroup) Expired(s *Step, _ *timer.Timer) {
	d := coordinator.Decision{Records: g.Expire(s.streams(g.ID()))}
	if startsWithTombstone(d) || s.coordinator.fitsAlone(d) {
		s.Decision.Add(d)
	}
	g.scheduleTimer(s)
}

// scheduleTimer sets the timer to the group's next deadline. If that deadline has already passed,
// the timer fires in a later step, because this step's records must be applied first.
func (g streamsGroup) scheduleTimer(s *Step) {
	if next := g.NextDeadline(); next != kafka.Never {
		g.timers.Start(g.due, max(next, s.Now+1))
	}
}

// Retire implements Group.
func (g streamsGroup) Retire() { g.timers.Stop(g.due) }

// MayCommit implements Group.
func (g streamsGroup) MayCommit(_ *Step, c offset.Committer,
	topics []offset.CommitTopic) kafka.ErrorCode {
	return g.CheckCommit(c, topics)
}

// MayDeleteOffsets implements Group.
func (g streamsGroup) MayDeleteOffsets() kafka.ErrorCode { return kafka.None }

// MayDelete implements Group.
func (g streamsGroup) MayDelete() kafka.ErrorCode {
	if !g.Empty() {
		return kafka.ErrNonEmptyGroup
	}
	return kafka.None
}

// Expiry implements Group.
func (g streamsGroup) Expiry() (offset.Expiry, bool) { return offset.SinceCommit(), true }

// Idle implements Group.
func (g streamsGroup) Idle() bool { return g.Empty() }

// streams returns a streams group, if there is one with the ID.
func (c *Coordinator) streams(id string) (g streamsGroup, ok bool) {
	g, ok = c.group(id).(streamsGroup)
	return g, ok
}

func (c *Coordinator) newStreams(id string) streamsGroup {
	return streamsGroup{streams.New(id), c.timers, &timer.Timer{Group: id}}
}

// applyStreams applies a record. In a compacted log a group's offsets can come first and create a
// classic group, which the streams group then replaces.
func (c *Coordinator) applyStreams(r record.Streams) {
	id, tombstone := r.StreamsGroup()
	g, ok := c.streams(id)
	if !ok {
		if tombstone {
			return
		}
		g = c.newStreams(id)
		c.put(id, g)
	}
	if g.Apply(r); !g.Exists() {
		c.remove(id)
	}
	c.recount(id)
}

// streams returns the context for an operation on a streams group.
func (s *Step) streams(id string) *streams.Call {
	c := s.coordinator
	call := &streams.Call{Moment: s.Moment, Client: s.From, Settings: streams.DefaultSettings(),
		Topics: streamsTopics{s.Topics, c.hashes}, BatchBytesMax: c.batchBytesMax(),
		Log: c.options.Log, Pace: c.options.Pace}
	if c.options.StreamsSettings != nil {
		call.Settings = c.options.StreamsSettings(id)
	}
	return call
}

// streamsTopics adapts Topics to streams.Topics.
type streamsTopics struct {
	Topics
	hashes *consumer.TopicHashes
}

// Lookup implements streams.Topics.
func (t streamsTopics) Lookup(name string) (partitions int32, hash int64) {
	id, found := t.TopicID(name)
	if !found {
		return 0, 0
	}
	return t.PartitionCount(id), t.hashes.Of(t.Topics, id, name)
}
