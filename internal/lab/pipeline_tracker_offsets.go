package lab

import (
	"fmt"
	"slices"
	"sort"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/lab/bridge"
)

// groupPartition is a partition that a consumer group reads.
type groupPartition struct {
	group string
	topicPartition
}

// groupOffset is a committed offset or -1, and the process that has last read or written it.
type groupOffset struct {
	offset  int64
	process *bridge.Process
}

// topicUsage is what the application does with a topic.
type topicUsage struct {
	// grouped is set once a group has looked up its offsets, or a queue has delivered records.
	// commits is set once a group has tried to commit.
	grouped, commits bool
	// resumes is set once a process has begun to fetch after the start of a partition.
	resumes bool
	// diverted counts the input records that were sent to it, although it is not an output.
	diverted int
}

func (k *tracker) usage(topic string) *topicUsage {
	if k.usages[topic] == nil {
		k.usages[topic] = &topicUsage{}
	}
	return k.usages[topic]
}

// usesCommits reports whether the application depends on committed offsets in a topic. One that
// resumes without them keeps its offsets elsewhere, and a global table has no group.
func (k *tracker) usesCommits(topic string) bool {
	u := k.usage(topic)
	return u.commits || (u.grouped && !u.resumes)
}

// lag describes a partition in which a running group is behind, or returns "". Besides the input,
// it covers the topics between the application's own stages, such as a repartition topic.
func (k *tracker) lag() string {
	var behind []string
	for p, committed := range k.groups {
		end := k.written[p.topicPartition]
		if in := k.byName[p.topicPartition]; in != nil && len(in.inputs) > 0 {
			end = max(end, in.inputs[len(in.inputs)-1].offset+1)
		}
		counts := committed.process.Alive() && k.usesCommits(p.topic) && !k.plan.IgnoreCommits
		if counts && max(committed.offset, 0) < end {
			behind = append(behind, fmt.Sprintf("group %.80q to commit the end of %v", p.group,
				p.topicPartition))
		}
	}
	if behind == nil {
		return ""
	}
	return slices.Min(behind)
}

// before returns how many inputs of the partition are known to be below an offset.
func (p *inputPartition) before(offset int64) int {
	return sort.Search(len(p.inputs), func(i int) bool {
		return p.inputs[i].offset < 0 || p.inputs[i].offset >= offset
	})
}

// uncommitted returns the inputs that a commit of the given offset would pass for the first time.
// A nil partition has none.
func (p *inputPartition) uncommitted(offset int64) []*input {
	if p == nil {
		return nil
	}
	return p.inputs[p.committed:max(p.committed, p.before(offset))]
}

// advance records a group's committed offset.
func (k *tracker) advance(x *bridge.Exchange, g groupPartition, offset int64) {
	k.groups[g] = groupOffset{offset, x.Process}
	p := k.byName[g.topicPartition]
	for _, in := range p.uncommitted(offset) {
		in.committed = true
		p.committed++
		k.progressAt = k.cluster.Now()
	}
}

// fetchedOffsets notes the partitions that a group consumes. It also finds a commit whose response
// was lost with its process.
func (k *tracker) fetchedOffsets(x *bridge.Exchange, r *kmsg.OffsetFetchRequest) {
	note := func(group, topic string, partition int32, code int16, offset int64) {
		if code == 0 {
			k.usage(topic).grouped = true
			k.advance(x, groupPartition{group, topicPartition{topic, partition}}, offset)
		}
	}
	response := x.Response.(*kmsg.OffsetFetchResponse)
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			note(r.Group, topic.Topic, p.Partition, p.ErrorCode|response.ErrorCode, p.Offset)
		}
	}
	for _, group := range response.Groups {
		for _, topic := range group.Topics {
			name := x.TopicName(topic.Topic, topic.TopicID)
			for _, p := range topic.Partitions {
				note(group.Group, name, p.Partition, p.ErrorCode|group.ErrorCode, p.Offset)
			}
		}
	}
}

// commit adds the step of a commit to the records that it passes. A client may send many that
// fail, so a record gets only the first after each fetch, and the one that succeeds.
func (k *tracker) commit(x *bridge.Exchange, to topicPartition, offset int64, how string,
	succeeded func()) *storyStep {
	k.usage(to.topic).commits = true
	p := k.byName[to]
	s := k.newRequest(x, fmt.Sprintf("commits offset %d of %v %s", offset, to, how))
	for _, in := range p.uncommitted(offset) {
		if !in.commitSent {
			in.add(s)
		}
		in.commitSent = true
	}
	x.OnResponse(func() {
		if !s.resolve(commitCode(x, to)) {
			return
		}
		for _, in := range p.uncommitted(offset) {
			in.add(s)
		}
		succeeded()
	})
	return s
}

func (k *tracker) offsetCommit(x *bridge.Exchange, r *kmsg.OffsetCommitRequest) {
	how := fmt.Sprintf("for group %.80q", r.Group)
	for _, topic := range r.Topics {
		for _, entry := range topic.Partitions {
			to := topicPartition{x.TopicName(topic.Topic, topic.TopicID), entry.Partition}
			k.commit(x, to, entry.Offset, how, func() {
				k.advance(x, groupPartition{r.Group, to}, entry.Offset)
			})
		}
	}
}

func (k *tracker) txnOffsetCommit(x *bridge.Exchange, r *kmsg.TxnOffsetCommitRequest) {
	txn := k.transaction(x, r.TransactionalID)
	how := "in the transaction"
	if r.MemberID == "" {
		how += ", without the group metadata that would fence it"
	}
	for _, topic := range r.Topics {
		for _, entry := range topic.Partitions {
			to := topicPartition{x.TopicName(topic.Topic, topic.TopicID), entry.Partition}
			s := k.commit(x, to, entry.Offset, how, func() {
				txn.offsets[groupPartition{r.Group, to}] = entry.Offset
			})
			p := k.byName[to]
			for in := range txn.inputs {
				if in.committed && in.partition == p {
					in.add(s) // it is being processed again
				}
			}
			for _, in := range p.uncommitted(entry.Offset) {
				txn.inputs[in] = true
			}
		}
	}
}

// commitCode returns a partition's error code in the response to either kind of commit.
func commitCode(x *bridge.Exchange, p topicPartition) int16 {
	switch r := x.Response.(type) {
	case *kmsg.OffsetCommitResponse:
		for _, topic := range r.Topics {
			for _, entry := range topic.Partitions {
				if entry.Partition == p.number && x.TopicName(topic.Topic, topic.TopicID) == p.topic {
					return entry.ErrorCode
				}
			}
		}
	case *kmsg.TxnOffsetCommitResponse:
		for _, topic := range r.Topics {
			for _, entry := range topic.Partitions {
				if entry.Partition == p.number && x.TopicName(topic.Topic, topic.TopicID) == p.topic {
					return entry.ErrorCode
				}
			}
		}
	}
	return -1 // UNKNOWN_SERVER_ERROR
}

// listedOffsets notes the records that a consumer without a committed offset may skip.
func (k *tracker) listedOffsets(x *bridge.Exchange) {
	for _, topic := range x.Response.(*kmsg.ListOffsetsResponse).Topics {
		for _, entry := range topic.Partitions {
			p := k.inputPartition(topic.Topic, entry.Partition)
			if p == nil || entry.ErrorCode != 0 || p.committed > 0 {
				continue
			}
			s := k.newStep(x, fmt.Sprintf("looks up offset %d of %v, as auto.offset.reset=latest does "+
				"when nothing is committed", entry.Offset, p))
			s.skips = true
			for _, in := range p.uncommitted(entry.Offset) {
				in.add(s)
			}
		}
	}
}
