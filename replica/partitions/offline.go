package partitions

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/storage"
)

// offlineCode is the retriable error for an assigned partition that is not open.
const offlineCode = kafka.ErrKafkaStorageError

// AbsentCode returns the error for a partition that was routed to this shard but is not open: it is
// offline, has no local replica, was just created or deleted, or the node is stopping.
//
// Only an offline partition gets a storage error, which some clients treat as fatal.
// NOT_LEADER_OR_FOLLOWER makes every client refresh its metadata and discover a deleted or
// recreated topic.
func (tbl *Table) AbsentCode(id kafka.TopicPartition) kafka.ErrorCode {
	p := tbl.Image.Partition(id)
	changing := tbl.ImageIsAhead || tbl.deleting[id.Topic]
	if tbl.Stopping || changing || p == nil || !tbl.HasReplica(id, p) {
		return kafka.ErrNotLeaderOrFollower
	}
	return offlineCode
}

// markOffline records that a partition failed to open or is corrupt. If the disk was full or
// unresponsive, the partition is opened later. Any other failure needs a restart or re-replication.
// Corruption affects only this partition, and the node keeps serving the others.
func (tbl *Table) markOffline(topic *image.Topic, id kafka.TopicPartition, err error) {
	tbl.World.Trace.Event("partition offline", topic.Name, int64(id.Partition), 0)
	tbl.offline = append(tbl.offline, fmt.Errorf("%s-%d: %w", topic.Name, id.Partition, err))
	if shard.IsFullDisk(err) {
		tbl.unopened = append(tbl.unopened, id)
	}
	switch {
	case errors.Is(err, env.ErrHung), errors.Is(err, env.ErrNoDescriptors):
		tbl.reopenLater(reopenInterval)
	case errors.Is(err, storage.ErrDetached):
		tbl.detached[id] = true
	case shard.IsFullDisk(err):
		tbl.reopenLater(fullDiskReopenInterval)
	}
}

// reportOffline notifies the operator of partitions that went offline after startup.
func (tbl *Table) reportOffline(topic string, errs []error) {
	if len(errs) == 0 || !tbl.offlineReported {
		return
	}
	if tbl.retrying && shard.IsFullDisk(errs[0]) {
		return // the first attempt has reported it
	}
	until := "the next restart"
	switch {
	case errors.Is(errs[0], env.ErrHung), errors.Is(errs[0], storage.ErrDetached):
		until = "the log directory responds"
	case errors.Is(errs[0], env.ErrNoInodes):
		until = "inodes are available"
	case errors.Is(errs[0], env.ErrNoDescriptors):
		until = "file descriptors are available"
	case shard.IsFullDisk(errs[0]):
		until = "disk space is available"
	}
	tbl.Notify(fmt.Errorf("%d partitions of topic %s are offline until %s; first error: %w",
		len(errs), topic, until, errs[0]))
}

// BeginChange takes the lock for opening and removing partitions. Without it, two tasks could open
// the same files.
func (tbl *Table) BeginChange(t *task.Task) {
	tbl.changing.Acquire(t, "another change of the shard's partitions")
	tbl.updatedInTurn = 0
}

// EndChange releases the lock that BeginChange took.
func (tbl *Table) EndChange() { tbl.changing.Release() }

// retryUnopened reopens the partitions that failed on a full disk, skipping deleted topics.
func (tbl *Table) retryUnopened(t *task.Task) {
	tbl.BeginChange(t)
	defer tbl.EndChange()
	if tbl.Stopping {
		return
	}
	var topics []kafka.TopicID
	listed := map[kafka.TopicID]bool{}
	for _, id := range tbl.unopened {
		if !listed[id.Topic] {
			listed[id.Topic] = true
			topics = append(topics, id.Topic) // Reopen covers all partitions of the topic
		}
	}
	tbl.unopened = nil
	tbl.retrying = true
	defer func() { tbl.retrying = false }()
	for _, id := range topics {
		if topic := tbl.Image.TopicByID(id); topic != nil {
			tbl.Reopen(t, topic)
		}
	}
	tbl.observer.UpdateFetchers()
}

// TakeOffline returns the errors of the partitions that failed to open during startup. After this
// call, failures are logged as they occur.
func (tbl *Table) TakeOffline() []error {
	tbl.offlineReported = true
	return tbl.offline
}

// Reopen opens the partitions of a topic that are not open, and assigns their roles.
func (tbl *Table) Reopen(t *task.Task, topic *image.Topic) {
	whole := image.TopicChange{New: topic}
	tbl.OpenTopic(t, tbl.Image, whole)
	tbl.SetRoute(whole)
	tbl.SetRoles(t, whole)
}
