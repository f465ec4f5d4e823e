package partitions

import (
	"errors"
	"fmt"
	"slices"

	"odradek/broker/internal/shard"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// offlineCode answers for a partition that the metadata has and its shard does
// not. Clients ask again after it.
const offlineCode = kafka.ErrKafkaStorageError

// AbsentCode answers for a partition that was routed here and is not here: it is
// offline, only other brokers have replicas of it, its topic has just been deleted, or the node
// stops.
// Some clients give up at a storage error, and none does when it has to look for the
// leader again: then it finds that the topic is gone, or another one of its name.
func (s *Table) AbsentCode(id kafka.TopicPartition) kafka.ErrorCode {
	p := s.Image.Partition(id)
	if s.Stopping || p == nil || !s.HasReplica(id, p) || slices.Contains(s.deleting, id.Topic) {
		return kafka.ErrNotLeaderOrFollower
	}
	return offlineCode
}

// markOffline enters that a partition could not be opened, or was found corrupt. A
// full disk leaves it to be tried again; whatever else is wrong, only a start can
// look at anew, or ReplaceMissing where others have it. Corruption is that partition's own: the node
// serves the others.
func (s *Table) markOffline(topic *image.Topic, id kafka.TopicPartition, err error) {
	s.World.Trace.Event("partition offline", topic.Name, int64(id.Partition), 0)
	s.offline = append(s.offline, fmt.Errorf("%s-%d: %w", topic.Name, id.Partition, err))
	if shard.IsFullDisk(err) {
		s.unopened = append(s.unopened, id)
	}
	if !errors.Is(err, log.ErrCorrupt) {
		s.DiskFailed(err)
	}
}

// reportOffline has a person told of partitions of a topic that went offline after the start.
func (s *Table) reportOffline(topic string, errs []error) {
	if len(errs) == 0 || !s.offlineReported {
		return
	}
	until := "the next start"
	if shard.IsFullDisk(errs[0]) {
		until = "there is room"
	}
	s.Notify(fmt.Errorf("%d partitions of topic %s are offline until %s, the first: %w",
		len(errs), topic, until, errs[0]))
}

// BeginChange waits until no other task opens or drops partitions: two that
// opened the same one would both own its files.
func (s *Table) BeginChange(t *task.Task) {
	for s.changingPartitions {
		// Without a deadline the wait only ends by a notification.
		_ = s.partitionsChanged.Wait(t, kafka.Never, "another change of the shard's partitions")
	}
	s.changingPartitions = true
}

func (s *Table) EndChange() {
	s.changingPartitions = false
	s.partitionsChanged.Notify()
}

// retryUnopened tries to open the partitions for which the disk had no room. A
// topic that was deleted meanwhile is not found any more, which is all right.
func (s *Table) retryUnopened(t *task.Task) {
	s.BeginChange(t)
	defer s.EndChange()
	var topics []kafka.TopicID
	for _, id := range s.unopened {
		if !slices.Contains(topics, id.Topic) {
			topics = append(topics, id.Topic) // once: all of its partitions that are missing are tried
		}
	}
	s.unopened = nil
	for _, id := range topics {
		if topic := s.Image.TopicByID(id); topic != nil {
			s.Reopen(t, topic)
		}
	}
	s.observer.UpdateFetchers()
}

// TakeOffline returns the errors of the partitions that failed to open during startup. Later
// failures are logged as they occur.
func (s *Table) TakeOffline() []error {
	s.offlineReported = true
	return s.offline
}

// Reopen opens the partitions of a topic that are not open, and assigns their roles.
func (s *Table) Reopen(t *task.Task, topic *image.Topic) {
	s.OpenTopic(t, s.Image, topic)
	s.SetRoute(topic)
	s.SetRoles(t, topic)
}
