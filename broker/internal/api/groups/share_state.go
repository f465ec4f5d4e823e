package groups

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/broker/internal/coordination"
	"odradek/broker/internal/persister"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Persister is the part of persister.Client that this package uses.
type Persister interface {
	Initialize(t *task.Task, all []persister.Initialization) []persister.Result
	Delete(t *task.Task, keys []persister.Key) []persister.Result
	Summary(t *task.Task, keys []persister.Key) []persister.Summary
	Write(t *task.Task, key persister.Key, u persister.Update) kafka.ErrorCode
}

// shareOperation changes a group's share state. It runs on the group coordinator's shard in three
// steps: it commits the intended change, calls the share coordinators, and commits the result. A
// group has at most one operation at a time.
type shareOperation struct {
	*Handler
	coordinator *coordinators.Coordinator
	groupID     string
	shareLock
}

// shareLock is the part of a running operation that other requests see. The Handler must not refer
// to the rest, or its importers would compile the generic types of share.Group: see package opaque.
type shareLock struct {
	// exclusive makes joining members wait until the operation ends, so that the group stays empty.
	exclusive bool
	done      task.Signal
}

// atCoordinator runs fn on the shard of a group's loaded coordinator.
func (h *Handler) atCoordinator(t *task.Task, id string,
	fn func(*task.Task, *Handler, *coordinators.Coordinator) *share.Rejection) *share.Rejection {
	rejected := rejection(kafka.ErrNotCoordinator)
	location, ok := h.router.Locate(&h.router.Kinds.Group, id)
	if !ok {
		return rejected
	}
	h.shards.On(t, location.Shard, "share group request", func(t *task.Task, owner *Handler) {
		if c := owner.router.CoordinatorAt(location.Partition); c != nil {
			if rejected = rejection(c.Rejection()); rejected == nil {
				rejected = fn(t, owner, c)
			}
		}
	})
	return rejected
}

// administerShareGroup runs fn as an exclusive operation.
func (h *Handler) administerShareGroup(t *task.Task, id string,
	fn func(*task.Task, *shareOperation) *share.Rejection) *share.Rejection {
	return h.atCoordinator(t, id,
		func(t *task.Task, owner *Handler, c *coordinators.Coordinator) *share.Rejection {
			if rejected := owner.awaitShareOperations(t, c, id, false); rejected != nil {
				return rejected
			}
			o := &shareOperation{Handler: owner, coordinator: c, groupID: id}
			o.exclusive = true
			owner.shareOperations[id] = &o.shareLock
			defer o.end()
			// A queued join can run after a job. Requests of one group keep their order, so this one waits
			// for it.
			_, code := c.Call(t, coordinator.Client{}, &kmsg.HeartbeatRequest{Group: id})
			if code != kafka.None {
				return rejection(code)
			}
			return fn(t, o)
		})
}

// awaitShareOperations waits until a group has no running operation. With onlyExclusive, it waits
// only for an exclusive operation.
func (h *Handler) awaitShareOperations(t *task.Task, c *coordinators.Coordinator, id string,
	onlyExclusive bool) *share.Rejection {
	deadline := t.Now().Plus(c.WriteTimeout)
	for {
		o := h.shareOperations[id]
		if o == nil || onlyExclusive && !o.exclusive {
			return nil
		}
		if o.done.Wait(t, deadline, "a share group operation") != nil {
			return rejection(kafka.ErrCoordinatorNotAvailable)
		}
	}
}

// startShareWork starts a group's pending work in the background. Every heartbeat calls it, so work
// that failed or was interrupted by a failover is retried. It reports whether the work has failed
// because its result exceeds a batch.
func (h *Handler) startShareWork(c *coordinators.Coordinator, id string) (tooLarge bool) {
	g := shareGroupAt(c, id)
	if g == nil || h.shareOperations[id] != nil || g.Work(h.topics()).Empty() {
		return false
	}
	o := &shareOperation{Handler: h, coordinator: c, groupID: id}
	h.shareOperations[id] = &o.shareLock
	h.World.Loop.Spawn("initialize share state", func(t *task.Task) {
		defer o.end()
		o.work(t)
	})
	return g.WorkExceeds >= c.Log.BatchBytesMax()
}

func (o *shareOperation) end() {
	delete(o.shareOperations, o.groupID)
	o.done.Broadcast()
}

// work makes one attempt at the group's pending deletions and initializations.
func (o *shareOperation) work(t *task.Task) *share.Rejection {
	var work share.Work
	if rejected := o.update(t, func(g *share.Group, c *share.Call) *share.Rejection {
		work = g.BeginWork(c)
		return nil
	}); rejected != nil {
		return rejected
	}
	return cmp.Or(o.deleteState(t, work.Delete), o.initializeMissing(t, work))
}

func (o *shareOperation) deleteState(t *task.Task, ids []kafka.TopicPartition) *share.Rejection {
	if len(ids) == 0 {
		return nil
	}
	results := o.persister.Delete(t, shareKeys(o.groupID, ids))
	return o.finish(t, "delete", ids, results, (*share.Group).StateDeleted)
}

// initializeMissing initializes those partitions of work.Initialize that have no start offset. A
// partition that has one keeps its state: an earlier initialization or offset reset wrote it, but
// the group did not record the result.
func (o *shareOperation) initializeMissing(t *task.Task, work share.Work) *share.Rejection {
	if len(work.Initialize) == 0 {
		return nil
	}
	ids := partitionsOf(work.Initialize)
	results := make([]persister.Result, len(ids))
	var missing []int
	for i, summary := range o.persister.Summary(t, shareKeys(o.groupID, ids)) {
		results[i] = summary.Result
		if summary.Code == kafka.None && summary.StartOffset < 0 &&
			summary.StateEpoch < int32(work.StateEpoch) {
			missing = append(missing, i)
		}
	}
	for i, result := range o.initialize(t, coordination.Pick(work.Initialize, missing),
		work.StateEpoch) {
		results[missing[i]] = result
	}
	return o.finish(t, "initialize", ids, results, (*share.Group).StateInitialized)
}

func (o *shareOperation) initialize(t *task.Task, starts []share.Start,
	epoch kafka.MemberEpoch) []persister.Result {
	if len(starts) == 0 {
		return nil
	}
	all := make([]persister.Initialization, len(starts))
	for i, start := range starts {
		all[i] = persister.Initialization{StateEpoch: int32(epoch), StartOffset: start.Offset,
			Key: persister.Key{Group: o.groupID, Partition: start.Partition}}
	}
	return o.persister.Initialize(t, all)
}

// finish reports the successful partitions to the group. If any partition has failed, it logs the
// first error and returns a retriable error.
func (o *shareOperation) finish(t *task.Task, action string, ids []kafka.TopicPartition,
	results []persister.Result, report func(*share.Group, *share.Call, []kafka.TopicPartition),
) *share.Rejection {
	var done []kafka.TopicPartition
	failure := kafka.None
	for i, result := range results {
		if result.Code == kafka.None {
			done = append(done, ids[i])
		}
		failure = cmp.Or(failure, result.Code)
	}
	rejected := o.update(t, func(g *share.Group, c *share.Call) *share.Rejection {
		report(g, c, done)
		return nil
	})
	if failure == kafka.None {
		return rejected
	}
	o.World.Log.Warn("share state change failed; check that __share_group_state is available",
		"group", o.groupID, "action", action, "partitions", len(ids)-len(done), "error", failure)
	return cmp.Or(rejected, rejection(kafka.ErrCoordinatorNotAvailable))
}

// update runs one operation on the group and waits until its records are committed.
func (o *shareOperation) update(t *task.Task,
	operation func(*share.Group, *share.Call) *share.Rejection) (rejected *share.Rejection) {
	bytesMax := o.coordinator.Log.BatchBytesMax()
	fits := true
	code := o.coordinator.Execute(t,
		func(machine coordinator.Machine, m coordinator.Moment) (d coordinator.Decision) {
			d, rejected = machine.(*group.Coordinator).UpdateShareGroup(m, o.groupID, operation)
			fits = len(d.Records) == 0 || o.coordinator.Fits(d.Records...)
			if !fits {
				return coordinator.Decision{}
			}
			return d
		})
	if code == kafka.None && !fits {
		code = kafka.ErrMessageTooLarge
	}
	g := shareGroupAt(o.coordinator, o.groupID)
	if g != nil && code == kafka.ErrMessageTooLarge && !o.exclusive {
		g.WorkExceeds = bytesMax
	}
	if code != kafka.None {
		return rejection(code)
	}
	return cmp.Or(awaitCommitted(t, o.coordinator), rejected)
}

// awaitCommitted waits until the coordinator's current state is committed. It sends an empty
// ShareGroupDescribe, because the coordinator delays every response until that commit.
func awaitCommitted(t *task.Task, c *coordinators.Coordinator) *share.Rejection {
	_, code := c.Call(t, coordinator.Client{}, kmsg.NewPtrShareGroupDescribeRequest())
	return rejection(code)
}

// shareGroupAt returns nil if the group does not exist or the coordinator is not loaded.
func shareGroupAt(c *coordinators.Coordinator, id string) *share.Group {
	if machine, ok := c.Machine().(*group.Coordinator); ok {
		return machine.ShareGroup(id)
	}
	return nil
}

// rejection converts an error of the coordinator runtime. It returns nil for kafka.None.
func rejection(code kafka.ErrorCode) *share.Rejection {
	if code == kafka.None {
		return nil
	}
	rejected := &share.Rejection{Code: group.WriteError(nil, code)}
	if code == kafka.ErrMessageTooLarge {
		rejected.Message = new(group.TooLargeMessage)
	}
	return rejected
}

func shareKeys(groupID string, ids []kafka.TopicPartition) []persister.Key {
	keys := make([]persister.Key, len(ids))
	for i, id := range ids {
		keys[i] = persister.Key{Group: groupID, Partition: id}
	}
	return keys
}

func partitionsOf(starts []share.Start) []kafka.TopicPartition {
	ids := make([]kafka.TopicPartition, len(starts))
	for i := range starts {
		ids[i] = starts[i].Partition
	}
	return ids
}
