package apprun

import (
	"fmt"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim/apprun/bridge"
)

// groupPartition is a partition that a consumer group reads.
type groupPartition struct {
	group string
	topicPartition
}

// group is a consumer group of the application.
type group struct {
	name    string
	offsets map[topicPartition]groupOffset
	// creator is the first process that has used the group. shared is set once another has.
	creator *bridge.Process
	shared  bool
	// firstSeen and lastSeen are when an offset was first and last read or written.
	firstSeen, lastSeen time.Duration
	// stepMax is the largest number of offsets that one commit has passed in a partition.
	stepMax int64
}

// durable reports whether the group has committed or has outlived a process, unlike one that only
// lets a process read a whole topic.
func (g *group) durable() bool { return g.shared || g.stepMax > 0 }

// groupOffset is a committed offset or -1, and the end of the application's own records in the
// partition at that time.
type groupOffset struct{ committed, written int64 }

// topicUsage is what the application does with a topic.
type topicUsage struct {
	// grouped is set once a group has looked up its offsets, or a queue has delivered records.
	// commits is set once a group has tried to commit.
	grouped, commits bool
	// resumes is set once a process has begun to fetch after the start of a partition, and repeats
	// once one has begun at its start although many of its records had been fetched.
	resumes, repeats bool
	// diverted counts the input records that were sent to it, although it is not an output.
	diverted int
}

func (k *tracker) usage(topic string) *topicUsage {
	if k.usages[topic] == nil {
		k.usages[topic] = &topicUsage{}
	}
	return k.usages[topic]
}

// noteStart records the offset from which a process first fetches a partition.
func (k *tracker) noteStart(p *inputPartition, offset int64) {
	const many = 10
	usage := k.usage(p.topic)
	if offset > 0 {
		usage.resumes = true
	} else if i := min(many, len(p.inputs)/2); i > 0 && p.inputs[i].fetches > 0 {
		usage.repeats = true
	}
}

func (k *tracker) group(name string, user *bridge.Process) *group {
	g := k.groups[name]
	if g == nil {
		g = &group{name: name, offsets: map[topicPartition]groupOffset{}, creator: user,
			firstSeen: k.cluster.Now()}
		k.groups[name] = g
	}
	g.shared = g.shared || user != g.creator
	g.lastSeen = k.cluster.Now()
	return g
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
//
// Progress in a topic that the application is still writing does not count, because that can go on
// forever, as with heartbeats or endless retries.
func (k *tracker) advance(x *bridge.Exchange, to groupPartition, offset int64) {
	g := k.group(to.group, x.Process)
	before := g.offsets[to.topicPartition]
	written := k.written[to.topicPartition]
	g.offsets[to.topicPartition] = groupOffset{offset, written}
	step := offset - max(before.committed, 0)
	g.stepMax = max(g.stepMax, step)
	if step > 0 && written == before.written {
		k.progressAt = k.cluster.Now()
	}
	p := k.byName[to.topicPartition]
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
		if p != nil {
			p.lastCommit = commitStep{s, offset}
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

// listedOffsets notes the records that a consumer skips if it resets its offset.
func (k *tracker) listedOffsets(x *bridge.Exchange) {
	for _, topic := range x.Response.(*kmsg.ListOffsetsResponse).Topics {
		for _, entry := range topic.Partitions {
			p := k.inputPartition(topic.Topic, entry.Partition)
			if p == nil || entry.ErrorCode != 0 {
				continue
			}
			s := k.newStep(x, fmt.Sprintf("looks up offset %d of %v, as auto.offset.reset=latest does",
				entry.Offset, p))
			s.skips = true
			for _, in := range p.uncommitted(entry.Offset) {
				in.add(s)
			}
		}
	}
}
