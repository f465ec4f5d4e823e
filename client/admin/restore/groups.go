package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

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
		for _, q := range topic.journal.Queues {
			groups = append(groups, q.Group)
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

func (topic *Topic) hasProgressOf(group string) bool {
	return len(topic.offsetsOf(group)) > 0 || topic.queueOf(group) != nil
}

// activeGroups returns the topics' groups that have members, which would not start at the restored
// offsets. It does not look for coordinators, because that would create __consumer_offsets.
func (p *Plan) activeGroups(t *task.Task, topics []*Topic) ([]string, error) {
	groups := p.groupsOf(topics)
	if len(groups) == 0 {
		return nil, nil
	}
	listed, err := p.listGroups(t)
	active := map[string]bool{}
	for _, g := range listed {
		active[g.Group] = g.GroupState != "Empty" && g.GroupState != "Dead"
	}
	groups = slices.DeleteFunc(groups, func(group string) bool { return !active[group] })
	return groups, err
}

func (p *Plan) listGroups(t *task.Task) ([]kmsg.ListGroupsResponseGroup, error) {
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
	return listed, wrap(err, "list the groups")
}

// checkGroups reports the groups that have members.
func (p *Plan) checkGroups(t *task.Task) error {
	active, err := p.activeGroups(t, uncreated(p.pending()))
	if !p.isWhole() {
		p.failTopicsOf(active)
	} else if len(active) > 0 {
		p.warnf("these groups have members: %s. Odradek's connectors and stream applications leave by "+
			"themselves; stop any others, or their topics are not restored", listNames(active))
	}
	return err
}

// leaveTimeout exceeds the default session timeout.
const leaveTimeout = time.Minute

// awaitGroups gives the members of groups time to notice the restore and leave.
func (p *Plan) awaitGroups(t *task.Task) error {
	deadline := t.Now().Plus(min(cmp.Or(p.options.Wait, leaveTimeout), leaveTimeout))
	for {
		active, err := p.activeGroups(t, uncreated(slices.Concat(p.pending(), p.untiered())))
		if err != nil || len(active) == 0 {
			return err
		}
		if t.Now() >= deadline {
			p.failTopicsOf(active)
			return nil
		}
		p.client.progressf("waiting for the members of group %s to leave", active[0])
		t.Sleep(pollPauseMax)
	}
}

func (p *Plan) failTopicsOf(active []string) {
	for _, topic := range uncreated(p.pending()) {
		if i := slices.IndexFunc(active, topic.hasProgressOf); i >= 0 {
			topic.Err = errActive(active[i])
		}
	}
}

func errActive(group string) error {
	return fmt.Errorf("group %s has members, so its offsets cannot be restored; stop them, or pass "+
		"--no-offsets", group)
}

// commitOffsets commits the offsets of the pending topics. It does not wait for their partitions,
// so that the offsets are there before a consumer can read.
func (p *Plan) commitOffsets(t *task.Task) {
	if p.options.SkipOffsets {
		return
	}
	topics := slices.Concat(p.pending(), p.untiered())
	groups := p.groupsOf(topics)
	// unavailable spares the other groups the timeout.
	var unavailable error
	task.Each(t, "commit offsets", len(groups), requestsMax, func(t *task.Task, i int) {
		p.client.progressf("committing the offsets of group %s (%d of %d)", groups[i], i+1, len(groups))
		changed := false
		for _, topic := range topics {
			if !topic.hasProgressOf(groups[i]) {
				continue
			}
			if unavailable != nil {
				topic.Err = cmp.Or(topic.Err, unavailable)
				continue
			}
			sent, err := p.restoreGroup(t, topic, groups[i])
			if isRetriable(err) {
				unavailable = err
			}
			topic.Err = cmp.Or(topic.Err, err)
			changed = changed || (sent && err == nil)
		}
		if changed {
			p.groups++
		}
	})
	for _, topic := range topics {
		switch {
		case topic.untiered && topic.Err == nil:
			topic.journal = journal{ID: topic.journal.ID, Ancestors: topic.journal.Ancestors, Finished: true}
		case !topic.untiered && len(topic.journal.Queues) > 0: // a later run must not reset them
			topic.Err = cmp.Or(topic.Err, p.writeJournal(t, topic))
		}
	}
}

// restoreGroup restores a group's progress in a topic, and reports whether it had any to send.
func (p *Plan) restoreGroup(t *task.Task, topic *Topic, group string) (sent bool, err error) {
	if offsets := topic.offsetsOf(group); len(offsets) > 0 {
		err = retry(t, func() error { return p.commit(t, topic, offsets, &sent) })
	} else {
		sent = true
		err = p.restoreQueue(t, topic, topic.queueOf(group))
	}
	hasMembers := errors.Is(err, kafka.ErrUnknownMemberID) || errors.Is(err, kafka.ErrNonEmptyGroup)
	switch {
	case hasMembers && topic.untiered: // they already consume it
		return false, nil
	case hasMembers:
		return false, errActive(group)
	}
	return sent, wrap(err, "commit the offsets of group %s", group)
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
		if !committed[o.Partition] || !topic.replaces.IsZero() { // a placeholder's offset may linger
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
