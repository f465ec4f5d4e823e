package live

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
)

// commit commits offsets and records the outcome. It does not retry: both attempts might take
// effect, and the checker could not distinguish them.
func (m *groupMember) commit(ctx context.Context, offsets map[string]map[int32]kgo.EpochOffset) {
	ctx, cancel := context.WithTimeout(ctx, rebalanceTimeout)
	defer cancel()
	var index []int
	var call check.Event
	ctx = kgo.PreCommitFnContext(ctx, func(request *kmsg.OffsetCommitRequest) error {
		for i := range request.Topics {
			for j := range request.Topics[i].Partitions {
				m.commitCount++
				metadata := fmt.Sprint(m.process, "-", m.commitCount)
				request.Topics[i].Partitions[j].Metadata = &metadata
			}
		}
		call, index = m.recorder.commitSent(m.process, groupName(m.group), m.topic, request)
		return nil
	})
	m.client.CommitOffsetsSync(ctx, offsets, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest,
		response *kmsg.OffsetCommitResponse, err error) {
		if err == nil && call != 0 {
			m.recorder.committed(index, response)
		}
	})
}

// retriable reports whether err is a retriable Kafka error.
func retriable(err error) bool {
	var kafkaErr *kerr.Error
	return errors.As(err, &kafkaErr) && kafkaErr.Retriable
}

// commitSent records the call of an OffsetCommit. It returns the history index of each partition's
// commit.
func (r *recorder) commitSent(process int, group groups.Group, t *topic,
	request *kmsg.OffsetCommitRequest) (call check.Event, indices []int) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.tick()
	for i := range request.Topics {
		for _, one := range request.Topics[i].Partitions {
			r.operations++
			indices = append(indices, len(r.consumed.Commits))
			r.consumed.Commits = append(r.consumed.Commits, groups.Commit{
				Operation: check.Operation{ID: r.operations, Process: process, Call: r.events,
					Return: check.Never},
				Group: group, Member: groups.MemberID(request.MemberID),
				Epoch: groups.Epoch(request.Generation), Partition: t.partition(one.Partition),
				Value: groups.Value{Offset: kafka.Offset(one.Offset), Metadata: *one.Metadata}})
		}
	}
	return r.events, indices
}

// committed records an OffsetCommit response.
func (r *recorder) committed(indices []int, response *kmsg.OffsetCommitResponse) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.tick()
	codes := map[int32]kafka.ErrorCode{}
	for i := range response.Topics {
		for _, one := range response.Topics[i].Partitions {
			codes[one.Partition] = kafka.ErrorCode(one.ErrorCode)
		}
	}
	for _, index := range indices {
		c := &r.consumed.Commits[index]
		code, found := codes[int32(c.Partition.Partition)]
		switch {
		case !found || groups.Indeterminate(code):
			continue
		case code == kafka.None:
			c.Outcome, r.commitsAcknowledged = check.OK, r.commitsAcknowledged+1
		default:
			c.Outcome = check.Failed
		}
		c.Return, c.Code = r.events, code
	}
}

// offsetsFetched records an OffsetFetch response for all partitions.
func (r *recorder) offsetsFetched(process int, call check.Event, group groups.Group, t *topic,
	values []groups.Value) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for p, value := range values {
		r.consumed.Reads = append(r.consumed.Reads, groups.Read{Operation: r.operation(process, call),
			Group: group, Partition: t.partition(int32(p)), Value: value})
	}
}

func (r *recorder) consumptionStarted(group groups.Group, p kafka.TopicPartition, at kafka.Offset) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.tick()
	r.consumed.Starts = append(r.consumed.Starts, groups.Start{ID: len(r.consumed.Starts),
		Group: group, Member: "a client", Partition: p, At: r.events, Offset: at})
}

func (r *recorder) recordsConsumed(group groups.Group, p kafka.TopicPartition, from,
	to kafka.Offset) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.tick()
	r.consumed.Takes = append(r.consumed.Takes, groups.Take{ID: len(r.consumed.Takes), Group: group,
		Member: "a client", Partition: p, At: r.events, From: from, To: to})
}

func (r *recorder) settled(s groups.Settlement) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.consumed.Settlements = append(r.consumed.Settlements, s)
}

// checkGroups checks the history of the consumer groups against every invariant.
func (r *recorder) checkGroups() check.Verdict {
	verdict, _ := groups.RunSearched(&r.consumed, check.Search{OperationsMax: groupSearchMax})
	return verdict
}

// groupSearchMax limits the offset operations that the linearizability search covers.
const groupSearchMax = 20_000
