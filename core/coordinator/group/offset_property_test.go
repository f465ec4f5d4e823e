package group_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// OffsetFetch returns the last acknowledged commit for the current topic whose transaction, if any,
// has committed. This holds while topics are recreated and the coordinator learns of it late or
// never, and for offsets that an earlier coordinator has stored without a topic ID.
//
//soak:random
func TestOffsetsMatchModel(t *testing.T) {
	suite.QuickChecks(t, 40)
	rapid.Check(t, func(t *rapid.T) {
		m := &offsetModel{randomRun: newRandomRun(t)}
		t.Repeat(map[string]func(*rapid.T){
			"commit":       m.commit,
			"commit again": m.commit,
			"end":          m.end,
			"delete":       m.deleteGroup,
			"inherit":      m.inherit,
			"notify":       m.notify,
			"fail over":    m.failOver,
			"recreate": func(*rapid.T) {
				m.topics.drop("u")
				m.topics.create("u", 1)
			},
			"adopt":    m.adopt,
			"clean up": m.cleanUp,
			"":         m.check,
		})
	})
}

// offsetModel follows the commits of one group for one partition.
type offsetModel struct {
	*randomRun
	// commits holds those that are neither aborted nor deleted, in order.
	commits []modelCommit
	// inherited is set while an offset may lack its topic ID.
	inherited bool
}

type modelCommit struct {
	topic  kafka.TopicID
	offset int64
	// producer is 0 unless the commit's transaction is open.
	producer int64
}

func (m *offsetModel) commit(t *rapid.T) {
	c := modelCommit{offset: int64(m.tickets), producer: pick[int64](t, "producer", 0, 1, 2)}
	c.topic, _ = m.topics.TopicID("u")
	var q kmsg.Request = &kmsg.OffsetCommitRequest{Version: pick[int16](t, "version", 9, 4),
		Group: "a", Generation: -1, RetentionTimeMillis: 1 << 40,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "u",
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: c.offset}}}}}
	if c.producer != 0 {
		q = txnCommit("a", c.producer, c.offset)
	}
	_, d := m.send(t, coordinator.Client{}, q)
	m.write(t, d)
	if r, ok := d.Responses[0].Response.(*kmsg.TxnOffsetCommitResponse); ok {
		code := kafka.ErrorCode(r.Topics[0].Partitions[0].ErrorCode)
		if code == kafka.ErrCoordinatorLoadInProgress && m.inherited {
			return
		}
	}
	m.commits = append(m.commits, c)
}

// inherit stores an offset without a topic ID, as Apache Kafka may.
func (m *offsetModel) inherit(t *rapid.T) {
	if m.topics.IsDeleting("u") {
		m.notify(t)
	}
	c := modelCommit{offset: int64(m.tickets), producer: pick[int64](t, "producer", 0, 0, 1, 2)}
	c.topic, _ = m.topics.TopicID("u")
	var d coordinator.Decision
	d.Write(&record.OffsetCommit{Group: "a", Topic: "u", Value: &record.OffsetCommitValue{
		Offset: kafka.Offset(c.offset), CommitTimestamp: m.wall, ExpireTimestamp: kafka.NoTimestamp}})
	if c.producer != 0 {
		d.Producer = &coordinator.Producer{ID: kafka.ProducerID(c.producer)}
	}
	m.write(t, d)
	m.commits = append(m.commits, c)
	m.inherited = true
}

// notify ends the deletions. If all offsets have topic IDs, the coordinator may miss them.
func (m *offsetModel) notify(t *rapid.T) {
	if !m.topics.IsDeleting("u") {
		t.Skip("no topic was deleted")
	}
	if m.inherited || rapid.Bool().Draw(t, "notified") {
		m.notifyDeletion(t)
	}
	m.topics.endDeletions()
	m.inherited = false
}

func (m *offsetModel) cleanUp(t *rapid.T) {
	m.pass(time.Minute)
	m.runJob(t, m.coordinator.CleanUp)
}

func (m *offsetModel) adopt(t *rapid.T) {
	m.pass(time.Second)
	m.expire(t)
	isOpen := func(c modelCommit) bool { return c.producer != 0 }
	if !m.topics.IsDeleting("u") && !slices.ContainsFunc(m.commits, isOpen) {
		m.inherited = false
	}
}

func txnCommit(group string, producer, offset int64) kmsg.Request {
	return &kmsg.TxnOffsetCommitRequest{Version: 5, Group: group, ProducerID: producer, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "u",
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}}}
}

func (m *offsetModel) end(t *rapid.T) {
	producer, committed := pick[int64](t, "producer", 1, 2), rapid.Bool().Draw(t, "committed")
	m.writeMarker(kafka.ProducerID(producer), committed)
	for i, c := range m.commits {
		if committed && c.producer == producer {
			m.commits[i].producer = 0
		}
	}
	m.commits = slices.DeleteFunc(m.commits, func(c modelCommit) bool {
		return c.producer == producer
	})
}

func (m *offsetModel) deleteGroup(t *rapid.T) {
	m.sendAs(&fakeMember{}, t, &kmsg.DeleteGroupsRequest{Groups: []string{"a"}})
	m.commits = nil
}

func (m *offsetModel) check(t *rapid.T) {
	current, _ := m.topics.TopicID("u")
	want := int64(kafka.NoOffset)
	open := map[kafka.TopicID]bool{}
	for _, c := range m.commits {
		if c.producer != 0 {
			open[c.topic] = true
		} else if c.topic == current {
			want = c.offset
		}
	}
	if got := m.fetch(t, false).Offset; got != want {
		t.Fatalf("the committed offset is %d, want %d", got, want)
	}
	// An open commit for a deleted topic may or may not have been discarded.
	unstable := kafka.ErrorCode(m.fetch(t, true).ErrorCode) == kafka.ErrUnstableOffsetCommit
	if (open[current] && !unstable) || (len(open) == 0 && unstable) {
		t.Fatalf("unstable is %v after the commits %v", unstable, m.commits)
	}
}

func (m *offsetModel) fetch(t *rapid.T, stable bool) kmsg.OffsetFetchResponseTopicPartition {
	_, d := m.send(t, coordinator.Client{}, &kmsg.OffsetFetchRequest{Version: 7, Group: "a",
		Topics:        []kmsg.OffsetFetchRequestTopic{{Topic: "u", Partitions: []int32{0}}},
		RequireStable: stable})
	return d.Responses[0].Response.(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0]
}
