package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
)

// groupsOf returns the sorted groups whose offsets are restored with some topics.
func (p *Plan) groupsOf(topics []*Topic) (groups []string) {
	if p.options.SkipOffsets {
		return nil
	}
	for _, topic := range topics {
		for _, o := range topic.journal.Offsets {
			groups = append(groups, o.Group)
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// offsetsOf returns a group's offsets, which are adjacent in the journal.
func (topic *Topic) offsetsOf(group string) []offset {
	all := topic.journal.Offsets
	first, _ := slices.BinarySearchFunc(all, group,
		func(o offset, group string) int { return cmp.Compare(o.Group, group) })
	end := first
	for end < len(all) && all[end].Group == group {
		end++
	}
	return all[first:end]
}

// checkGroups fails the topics of groups that have members, which would not start at the restored
// offsets. It does not look for coordinators, because that would create __consumer_offsets.
func (p *Plan) checkGroups(t *task.Task, topics []*Topic) error {
	if len(p.groupsOf(topics)) == 0 {
		return nil
	}
	var listed []kmsg.ListGroupsResponseGroup
	err := retry(t, func() error {
		m, err := p.client.metadata(t)
		for i := 0; err == nil && i < len(m.Brokers); i++ {
			var r *kmsg.ListGroupsResponse
			if r, err = send[*kmsg.ListGroupsResponse](t, p.client, kafka.BrokerID(m.Brokers[i].NodeID),
				kmsg.NewPtrListGroupsRequest()); err == nil {
				listed, err = append(listed, r.Groups...), codeError(r.ErrorCode, nil)
			}
		}
		return err
	})
	for _, g := range listed {
		for _, topic := range topics {
			if g.GroupState != "Empty" && g.GroupState != "Dead" && len(topic.offsetsOf(g.Group)) > 0 {
				topic.Err = cmp.Or(topic.Err, errActive(g.Group))
			}
		}
	}
	return wrap(err, "list the groups")
}

func errActive(group string) error {
	return fmt.Errorf("group %s has members, so its offsets cannot be restored; stop them, or pass "+
		"--no-offsets", group)
}

// commitOffsets commits the offsets of the pending topics. It does not wait for their partitions,
// so that the offsets are there before a consumer can read.
func (p *Plan) commitOffsets(t *task.Task) {
	topics := p.pending()
	groups := p.groupsOf(topics)
	// unavailable spares the other groups the timeout.
	var unavailable error
	task.Each(t, "commit offsets", len(groups), requestsMax, func(t *task.Task, i int) {
		p.client.progressf("committing the offsets of group %s (%d of %d)", groups[i], i+1, len(groups))
		changed := false
		for _, topic := range topics {
			offsets, err, sent := topic.offsetsOf(groups[i]), unavailable, false
			if len(offsets) == 0 {
				continue
			} else if err == nil {
				err = retry(t, func() error { return p.commit(t, topic, offsets, &sent) })
			}
			if isRetriable(err) {
				unavailable = err
			}
			if errors.Is(err, kafka.ErrUnknownMemberID) {
				err = errActive(groups[i])
			} else {
				err = wrap(err, "commit the offsets of group %s", groups[i])
			}
			topic.Err, changed = cmp.Or(topic.Err, err), changed || sent && err == nil
		}
		if changed {
			p.groups++
		}
	})
}

// commit commits a group's offsets in the partitions for which it has none. It sets sent if
// there are any.
func (p *Plan) commit(t *task.Task, topic *Topic, offsets []offset, sent *bool) error {
	group := offsets[0].Group
	coordinator, err := p.findCoordinator(t, group)
	if err != nil {
		return err
	}
	committed, err := p.fetchOffsets(t, coordinator, topic, offsets)
	if err != nil {
		return err
	}
	missing := kmsg.OffsetCommitRequestTopic{Topic: topic.Name, TopicID: topic.ID()}
	for _, o := range offsets {
		if !committed[o.Partition] {
			partition := kmsg.NewOffsetCommitRequestTopicPartition()
			partition.Partition, partition.Offset = int32(o.Partition), int64(o.Offset)
			partition.LeaderEpoch, partition.Metadata = int32(kafka.NoLeaderEpoch), &o.Metadata
			missing.Partitions = append(missing.Partitions, partition)
		}
	}
	if len(missing.Partitions) == 0 {
		return nil
	}
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Group, q.Topics, *sent = group, append(q.Topics, missing), true
	r, err := send[*kmsg.OffsetCommitResponse](t, p.client, coordinator, q)
	if err != nil {
		return err
	}
	for _, result := range r.Topics {
		for _, partition := range result.Partitions {
			err = cmp.Or(err, codeError(partition.ErrorCode, nil))
		}
	}
	return err
}

func (p *Plan) findCoordinator(t *task.Task, group string) (kafka.BrokerID, error) {
	q := kmsg.NewPtrFindCoordinatorRequest()
	q.CoordinatorKeys = []string{group}
	r, err := send[*kmsg.FindCoordinatorResponse](t, p.client, kafka.NoBroker, q)
	if err != nil || len(r.Coordinators) != 1 {
		return kafka.NoBroker, cmp.Or(err, error(kafka.ErrCoordinatorNotAvailable))
	}
	found := &r.Coordinators[0]
	return kafka.BrokerID(found.NodeID), codeError(found.ErrorCode, found.ErrorMessage)
}

// fetchOffsets returns the partitions among offsets in which their group has committed.
func (p *Plan) fetchOffsets(t *task.Task, coordinator kafka.BrokerID, topic *Topic,
	offsets []offset) (map[kafka.Partition]bool, error) {
	wanted := kmsg.OffsetFetchRequestGroupTopic{Topic: topic.Name, TopicID: topic.ID()}
	for _, o := range offsets {
		wanted.Partitions = append(wanted.Partitions, int32(o.Partition))
	}
	group, q := kmsg.NewOffsetFetchRequestGroup(), kmsg.NewPtrOffsetFetchRequest()
	group.Group, group.Topics = offsets[0].Group, append(group.Topics, wanted)
	q.Groups, q.RequireStable = append(q.Groups, group), true
	r, err := send[*kmsg.OffsetFetchResponse](t, p.client, coordinator, q)
	if err != nil {
		return nil, err
	}
	committed := map[kafka.Partition]bool{}
	for _, g := range r.Groups {
		err = cmp.Or(err, codeError(g.ErrorCode, nil))
		for _, result := range g.Topics {
			for _, partition := range result.Partitions {
				err = cmp.Or(err, codeError(partition.ErrorCode, nil))
				committed[kafka.Partition(partition.Partition)] = partition.Offset >= 0
			}
		}
	}
	return committed, err
}
