package storage

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// stepGroups performs a random operation on Kafka's groups.
func (r *reader) stepGroups(t *task.Task, op *chance.Stream) {
	k := r.shared.taken.groups
	g := k.all[op.Below(uint64(len(k.all)))]
	switch kind := op.Below(64); {
	case kind < 20:
		r.fetchOffsets(t, op, g)
	case kind < 28:
		r.endTransaction(t, op, g.log)
	case kind < 32:
		r.checkProducers(t, g.log)
	case kind < 40:
		r.commitOffset(t, op, g)
	case kind < 54:
		r.heartbeat(t, op, g)
	case kind < 60:
		r.listGroups(t, op)
	case kind < 63:
		r.deleteGroup(t, op, g)
	default:
		r.deleteTopic(t)
	}
}

// unavailable reports whether code is a legal coordinator error: it means that the coordinator is
// unavailable, and the faults have not yet ended.
func (r *reader) unavailable(code int16) bool {
	return harness.IsNoCoordinator(kafka.ErrorCode(code)) && r.Run.HealthySince == 0
}

// takenTopics returns the names and IDs of the topics in which groups have offsets.
func (d *directory) takenTopics() (names []string, ids []kafka.TopicID) {
	for _, l := range append(slices.Clone(d.logs), d.groups.deleted) {
		if !slices.Contains(names, l.topic) {
			names, ids = append(names, l.topic), append(ids, l.id.Topic)
		}
	}
	return names, ids
}

// checkGroups checks each group's committed offsets after healing.
func (r *reader) checkGroups(t *task.Task, op *chance.Stream) {
	if r.shared.taken.groups == nil {
		return
	}
	for _, g := range r.shared.taken.groups.all {
		for tries := 0; g.kind != shareGroup && !r.fetchOffsets(t, op, g); tries++ {
			if tries == clients.ScanRetries*clients.ScanRetries {
				r.Fail("cannot fetch the offsets of group %s", g.id)
				return
			}
			t.Sleep(harness.PollInterval)
		}
	}
}

// fetchOffsets fetches a group's offsets and reports success.
func (r *reader) fetchOffsets(t *task.Task, op *chance.Stream, g *kafkaGroup) bool {
	names, ids := r.shared.taken.takenTopics()
	q := kmsg.NewPtrOffsetFetchRequest()
	q.SetVersion(harness.DrawVersion(op, 2, 10))
	q.Group, q.RequireStable = g.id, op.OneIn(2)
	one := kmsg.NewOffsetFetchRequestGroup()
	one.Group = g.id
	if !op.OneIn(3) { // otherwise send no topic list, which requests all topics
		for i, name := range names {
			q.Topics = append(q.Topics, kmsg.OffsetFetchRequestTopic{Topic: name, Partitions: []int32{0}})
			one.Topics = append(one.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: name, TopicID: ids[i],
				Partitions: []int32{0}})
		}
	}
	q.Groups = append(q.Groups, one)
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if !ok {
		return false
	}
	if q.Version < 8 {
		whole := kmsg.OffsetFetchResponseGroup{ErrorCode: reply.ErrorCode}
		for _, topic := range reply.Topics {
			part := kmsg.OffsetFetchResponseGroupTopic{Topic: topic.Topic}
			for _, p := range topic.Partitions {
				part.Partitions = append(part.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition(p))
			}
			whole.Topics = append(whole.Topics, part)
		}
		reply.Groups = []kmsg.OffsetFetchResponseGroup{whole}
	}
	if code := kafka.ErrorCode(reply.Groups[0].ErrorCode); code != kafka.None {
		if !harness.IsNoCoordinator(code) {
			r.Fail("OffsetFetch for group %s returned %v", g.id, code)
		}
		return false
	}
	for _, topic := range reply.Groups[0].Topics {
		if i := slices.Index(ids, kafka.TopicID(topic.TopicID)); i >= 0 {
			topic.Topic = names[i]
		}
		for i := range topic.Partitions {
			reported := &topic.Partitions[i]
			if q.Version < 5 {
				reported.LeaderEpoch = epochAbsent
			}
			r.checkOffset(g, topic.Topic, reported, q.RequireStable && q.Version >= 7)
		}
	}
	return true
}

// checkOffset checks a fetched offset against the known commits.
func (r *reader) checkOffset(g *kafkaGroup, topic string,
	reported *kmsg.OffsetFetchResponseGroupTopicPartition, stable bool) {
	k := r.shared.taken.groups
	at := namedPartition{topic, reported.Partition}
	deleted := topic == k.deleted.topic && k.mayBeGone
	may, must := g.unstableAt(at)
	switch code := kafka.ErrorCode(reported.ErrorCode); {
	case code == kafka.ErrUnstableOffsetCommit && stable && may:
		r.World.Trace.Sometimes(harness.UnstableOffset, true)
		return
	case code == kafka.ErrUnknownTopicID && deleted:
		return
	case code != kafka.None:
		r.Fail("OffsetFetch for group %s returned %v for %s-%d", g.id, code, topic,
			reported.Partition)
		return
	case stable && must && !deleted:
		r.Fail("group %s: the offset of %s-%d is reported as stable during an open transaction",
			g.id, topic, reported.Partition)
		return
	}
	got := committedOffset{offset: reported.Offset, leaderEpoch: reported.LeaderEpoch}
	if reported.Metadata != nil {
		got.metadata = *reported.Metadata
	}
	if deleted && k.goneIn == r.Run.Cluster.Brokers[0].Incarnations() && r.Run.HealthySince > 0 &&
		got.offset >= 0 {
		r.Fail("topic %s was deleted, and group %s still has an offset of it", topic, g.id)
		return
	}
	if problem := g.offsetAt(at, got, deleted); problem != "" {
		r.Fail("%s", problem)
	}
}

// commitOffset commits an offset without a member ID.
func (r *reader) commitOffset(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	commit := &offsetCommit{at: namedPartition{topic: takenPrefix}, byClient: true, unsure: true,
		value: committedOffset{offset: int64(op.Below(1000)), leaderEpoch: int32(op.Below(3)),
			metadata: fmt.Sprint("commit here ", r.Count)}}
	q := kmsg.NewPtrOffsetCommitRequest()
	q.SetVersion(harness.DrawVersion(op, 6, 9))
	q.Group, q.Generation = g.id, -1
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic = commit.at.topic
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Offset, p.LeaderEpoch, p.Metadata = commit.value.offset, commit.value.leaderEpoch,
		&commit.value.metadata
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	g.commits = append(g.commits, commit)
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if !ok {
		return
	}
	code := kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode)
	switch {
	case code == kafka.None && (g.kind != shareGroup || g.members.unsettled):
		commit.unsure = false
		return
	case r.unavailable(int16(code)): // the commit may still have been written
		return
	case code == kafka.ErrGroupIDNotFound && g.kind == shareGroup,
		code == kafka.ErrUnknownMemberID && g.hasMembers():
		g.commits = g.commits[:len(g.commits)-1]
		return
	}
	r.Fail("OffsetCommit to group %s without a member ID returned %v", g.id, code)
}

func (g *kafkaGroup) hasMembers() bool {
	return g.kind == classicMembers || g.kind == consumerMembers
}

// otherType returns the type of a share or streams group, and "" for any other.
func (g *kafkaGroup) otherType() string {
	return map[groupKind]string{shareGroup: "share", streamsGroup: "streams"}[g.kind]
}

// listGroups checks that all groups with offsets are listed with their types.
func (r *reader) listGroups(t *task.Task, op *chance.Stream) {
	q := kmsg.NewPtrListGroupsRequest()
	q.SetVersion(harness.DrawVersion(op, 0, 5))
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if !ok || r.unavailable(reply.ErrorCode) {
		return
	}
	for _, g := range r.shared.taken.groups.all {
		at := slices.IndexFunc(reply.Groups, func(one kmsg.ListGroupsResponseGroup) bool {
			return one.Group == g.id
		})
		sure := !r.mayBeEmpty(t, g)
		switch {
		case at < 0 && g.hasMembers() && sure:
			r.Fail("group %s has members, and is not listed", g.id)
		case g.otherType() != "" && !g.members.unsettled &&
			(at < 0 || q.Version >= 5 && reply.Groups[at].GroupType != g.otherType()):
			r.Fail("group %s is not listed as a %s group: %+v", g.id, g.otherType(), reply.Groups)
		case at >= 0 && q.Version >= 5 && sure && (reply.Groups[at].GroupType == "consumer") !=
			(g.kind == consumerMembers):
			r.Fail("group %s is listed as %+v", g.id, reply.Groups[at])
		}
	}
}

// deleteGroup deletes a group if it is empty.
func (r *reader) deleteGroup(t *task.Task, op *chance.Stream, g *kafkaGroup) {
	q := kmsg.NewPtrDeleteGroupsRequest()
	q.SetVersion(harness.DrawVersion(op, 0, 2))
	q.Groups = []string{g.id}
	deletable := !g.hasMembers() || r.mayBeEmpty(t, g)
	g.members.unsettled = g.members.unsettled || g.otherType() != ""
	g.mayBeDeleted = g.mayBeDeleted || deletable
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if !ok || r.unavailable(reply.Groups[0].ErrorCode) {
		return
	}
	switch code := kafka.ErrorCode(reply.Groups[0].ErrorCode); {
	case code == kafka.None && deletable:
		g.members.unsettled = true
		if !r.Run.Shape.MayLoseRecords() {
			g.markDeleted()
		}
	case code == kafka.ErrNonEmptyGroup && g.hasMembers():
	case code == kafka.ErrGroupIDNotFound && deletable:
	default:
		r.Fail("DeleteGroups for %s returned %v", g.id, code)
	}
}

// markDeleted records the group's deletion. It keeps the commits that OffsetFetch may still return:
// those that were never acknowledged, and legacy ones (see offsetCommit.legacy).
func (g *kafkaGroup) markDeleted() {
	g.commits = slices.DeleteFunc(g.commits, func(one *offsetCommit) bool {
		return !one.unsure && !one.legacy
	})
	for _, one := range g.commits {
		one.unsure = true
	}
	g.mayBeDeleted = false
}

// mayBeEmpty reports whether the members of a group may all be gone.
func (r *reader) mayBeEmpty(t *task.Task, g *kafkaGroup) bool {
	session := takenSession
	if g.kind == consumerMembers {
		session = consumerSession(r.Run.Shape)
	}
	return g.members.unsettled || t.Now().Since(g.members.lastHeartbeat) >= session
}

// deleteTopic deletes a topic in which groups have offsets.
func (r *reader) deleteTopic(t *task.Task) {
	k := r.shared.taken.groups
	q := kmsg.NewPtrDeleteTopicsRequest()
	q.SetVersion(4)
	q.TopicNames, q.TimeoutMillis = []string{k.deleted.topic}, 1000
	k.mayBeGone = true
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if ok && reply.Topics[0].ErrorCode == 0 && !r.Run.Shape.MayLoseRecords() {
		k.goneIn = r.Run.Cluster.Brokers[0].Incarnations()
	}
}
