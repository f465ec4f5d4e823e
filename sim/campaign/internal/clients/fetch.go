package clients

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// Versions of Fetch.
const (
	FetchVersionMin = 4
	fetchSessions   = 7
	fetchWithID     = 13
	FetchVersionMax = 18
)

// Cursor is a consumer's position in a partition.
type Cursor struct {
	Topic     *harness.Topic
	Partition int32
	Offset    kafka.Offset
	// BelowLogStart is set if the records at the cursor were deleted.
	BelowLogStart bool
	// sessionOffset is the offset last sent to the fetch session. It is valid if member is set, which
	// means that the partition is in the session.
	sessionOffset kafka.Offset
	member        bool
	// readReplica is the preferred read replica, or 0.
	readReplica kafka.BrokerID
}

// mustBeKnown reports whether an "unknown partition" error for call would be a bug on a single
// node: the partition's creation was acknowledged before the call, and no deletion has been
// requested.
func (k *Cursor) mustBeKnown(call *client.Call) bool {
	return k.Topic.DeleteSent == check.Never && k.Partition < k.Topic.Partitions &&
		max(k.Topic.Created, k.Topic.PartitionsSince) < check.Event(call.Called)
}

// LeaderConn returns the connection to the leader of a partition, or nil.
func LeaderConn(a *harness.Actor, t *task.Task, k *Cursor) *client.Conn {
	return a.Client.Leader(t, k.Topic.Partition(k.Partition))
}

// SplitByLeader separates the cursors whose partitions are led by conn's broker from the rest. If
// conn is nil, it selects all.
func SplitByLeader(a *harness.Actor, conn *client.Conn, all []*Cursor) (here, rest []*Cursor) {
	for _, k := range all {
		if conn == nil || a.Client.Leads(conn, k.Topic.Partition(k.Partition)) {
			here = append(here, k)
		} else {
			rest = append(rest, k)
		}
	}
	return here, rest
}

// DrawPartitionBytes chooses a fetch's size limit for one partition.
func DrawPartitionBytes(op *chance.Stream) int32 {
	if op.OneIn(3) {
		return int32(op.Below(3000))
	}
	return 1 << 20
}

// NewFetch builds a request for one cursor, which neither waits nor uses a session.
func NewFetch(k *Cursor) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.SetVersion(FetchVersionMax)
	request.MaxBytes, request.SessionEpoch = 1<<20, -1
	AddFetch(request, k, 1<<20)
	return request
}

// AddFetch adds a cursor's partition and offset to a request.
func AddFetch(request *kmsg.FetchRequest, k *Cursor, bytesMax int32) {
	one := kmsg.NewFetchRequestTopicPartition()
	one.Partition, one.FetchOffset, one.PartitionMaxBytes = k.Partition, int64(k.Offset), bytesMax
	for i := range request.Topics {
		if request.Topics[i].TopicID == k.Topic.ID {
			request.Topics[i].Partitions = append(request.Topics[i].Partitions, one)
			return
		}
	}
	group := kmsg.NewFetchRequestTopic()
	group.Topic, group.TopicID = k.Topic.Name, k.Topic.ID
	group.Partitions = append(group.Partitions, one)
	request.Topics = append(request.Topics, group)
}

// FetchResult returns a partition's part of a response, or nil.
func FetchResult(r *kmsg.FetchResponse, k *Cursor) *kmsg.FetchResponseTopicPartition {
	for i := range r.Topics {
		group := &r.Topics[i]
		if r.Version >= fetchWithID && kafka.TopicID(group.TopicID) != k.Topic.ID ||
			r.Version < fetchWithID && group.Topic != k.Topic.Name {
			continue
		}
		for j := range group.Partitions {
			if group.Partitions[j].Partition == k.Partition {
				return &group.Partitions[j]
			}
		}
	}
	return nil
}

// DecodeRecords decodes records and checks the fields that the history does not record. All clients
// share one decoding buffer, so the result is valid only until any of them calls DecodeRecords
// again.
func DecodeRecords(a *harness.Actor, topic *harness.Topic, partition int32,
	bytes []byte) (got client.Fetched, ok bool) {
	got, err := a.Run.Reader.ReadAll(bytes)
	if err != nil {
		detected := errors.Is(err, batch.ErrCorrupt) || errors.Is(err, client.ErrPartial)
		if !detected || !a.Run.MayBeCorrupt(topic.Partition(partition)) {
			a.Fail("%s-%d: cannot decode the fetched records: %v", topic.Name, partition, err)
		}
		return got, false
	}
	all := got.Records
	headers, tombstone := false, false
	for i := range all {
		r := &all[i]
		headers, tombstone = headers || r.Headers, tombstone || r.Tombstone
		if !r.LogAppendTime && r.Timestamp != r.Own {
			a.Fail("%s-%d: the timestamp of offset %d was %d and is %d", topic.Name, partition,
				r.Offset, r.Own, r.Timestamp)
			return got, false
		}
	}
	if len(all) > 0 {
		a.World.Trace.Sometimes(harness.HeadersRead, headers)
		a.World.Trace.Sometimes(harness.TombstonesRead, tombstone)
	}
	traceCompaction(a, topic, &got)
	if v, n := a.Run.Commits, len(got.Batches); v != nil && n > 0 {
		v.CheckRead(a.Name, topic.Partition(partition), got.Batches[n-1])
	}
	return got, true
}

// traceCompaction records coverage of offset gaps and empty batches in a compacted topic.
func traceCompaction(a *harness.Actor, topic *harness.Topic, got *client.Fetched) {
	if !topic.Compacted || len(got.Batches) == 0 {
		return
	}
	gap, empty := false, false
	for i, b := range got.Batches {
		empty = empty || b.RecordCount() == 0
		gap = gap || int64(b.RecordCount()) <= int64(b.LastOffsetDelta()) ||
			i > 0 && b.BaseOffset() > got.Batches[i-1].NextOffset()
	}
	a.World.Trace.Sometimes(harness.GapRead, gap)
	a.World.Trace.Sometimes(harness.EmptyBatchRead, empty)
}

// checkStorageError fails the run unless a fault explains a storage error.
func checkStorageError(a *harness.Actor, topic *harness.Topic, partition int32, call *client.Call) {
	if a.Run.Shape.Nodes > 1 {
		return // no fault is needed: another broker may lead the partition
	}
	healthy := a.Run.HealthySince > 0 && check.Event(call.Called) > a.Run.HealthySince
	dir := log.DirName(topic.Name, kafka.Partition(partition))
	if healthy && topic.DeleteSent == check.Never &&
		!harness.RottenPartition.Excuses(a.Run, a.Run.HasRotted(dir)) {
		a.Violation("storage-error-has-cause", "A single broker with a healthy disk serves every read.",
			"%s-%d: %s returned a storage error or timed out on a healthy disk", topic.Name,
			partition, kmsg.NameForKey(call.Request.Key()))
	}
}
