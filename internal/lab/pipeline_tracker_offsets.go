package lab

import (
	"fmt"
	"sort"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/lab/bridge"
)

// before returns how many inputs of the partition are known to be below an offset.
func (p *inputPartition) before(offset int64) int {
	return sort.Search(len(p.inputs), func(i int) bool {
		return p.inputs[i].offset < 0 || p.inputs[i].offset >= offset
	})
}

// uncommitted returns the inputs that a commit of the given offset would pass for the first time.
func (p *inputPartition) uncommitted(offset int64) []*input {
	return p.inputs[p.committed:max(p.committed, p.before(offset))]
}

// advance records a successful commit.
func (k *tracker) advance(p *inputPartition, offset int64) {
	for _, in := range p.uncommitted(offset) {
		in.committed = true
		p.committed++
		k.progressAt = k.cluster.Now()
	}
}

// commit adds the step of a commit to the records that it passes. A client may send many that
// fail, so a record gets only the first after each fetch, and the one that succeeds.
func (k *tracker) commit(x *bridge.Exchange, p *inputPartition, offset int64, how string,
	succeeded func()) *storyStep {
	text := fmt.Sprintf("commits offset %d of %s-%d %s", offset, k.plan.Input, p.number, how)
	s := k.newRequest(x, text)
	for _, in := range p.uncommitted(offset) {
		if !in.commitSent {
			in.add(s)
		}
		in.commitSent = true
	}
	x.OnResponse(func() {
		if !s.resolve(k.commitCode(x, p)) {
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
	for _, topic := range r.Topics {
		for _, entry := range topic.Partitions {
			p := k.inputPartition(x.TopicName(topic.Topic, topic.TopicID), entry.Partition)
			if p == nil {
				continue
			}
			how := fmt.Sprintf("for group %.80q", r.Group)
			k.commit(x, p, entry.Offset, how, func() { k.advance(p, entry.Offset) })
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
			p := k.inputPartition(x.TopicName(topic.Topic, topic.TopicID), entry.Partition)
			if p == nil {
				continue
			}
			s := k.commit(x, p, entry.Offset, how, func() { txn.offsets[p] = entry.Offset })
			for in := range txn.inputs {
				if in.committed && in.partition == p.number {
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
func (k *tracker) commitCode(x *bridge.Exchange, p *inputPartition) int16 {
	switch r := x.Response.(type) {
	case *kmsg.OffsetCommitResponse:
		for _, topic := range r.Topics {
			for _, entry := range topic.Partitions {
				if entry.Partition == p.number && x.TopicName(topic.Topic, topic.TopicID) == k.plan.Input {
					return entry.ErrorCode
				}
			}
		}
	case *kmsg.TxnOffsetCommitResponse:
		for _, topic := range r.Topics {
			for _, entry := range topic.Partitions {
				if entry.Partition == p.number && x.TopicName(topic.Topic, topic.TopicID) == k.plan.Input {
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
			s := k.newStep(x, fmt.Sprintf("looks up offset %d of %s-%d, as auto.offset.reset=latest does "+
				"when nothing is committed", entry.Offset, k.plan.Input, p.number))
			for _, in := range p.uncommitted(entry.Offset) {
				in.add(s)
			}
		}
	}
}
