package groups

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
)

// ackGap acknowledges offsets that have no record.
const ackGap kgo.AckStatus = 0

// acknowledgement applies a status to the offsets [first, last].
type acknowledgement struct {
	partition   partition
	first, last int64
	status      kgo.AckStatus
	// err is the result. If it is set before sending, the acknowledgement is not sent.
	err error
}

func (d *delivery) acknowledgement(status kgo.AckStatus) *acknowledgement {
	a := &acknowledgement{partition: d.partition, first: d.Record.Offset, last: d.Record.Offset,
		status: status}
	if d.lost {
		a.err = errLockLost
	}
	return a
}

// finish acknowledges the job first, together with any others waiting in s.finished, and frees
// their slots.
func (s *shareSession) finish(first *delivery) {
	s.markActive()
	jobs := []*delivery{first}
	for len(s.finished) > 0 {
		jobs = append(jobs, <-s.finished)
	}
	var acks []*acknowledgement
	for _, d := range jobs {
		acks = append(acks, d.acknowledgement(d.outcome.Status))
	}
	s.acknowledge(acks)
	for i, d := range jobs {
		s.Done(d.workerJob, d.outcome, acks[i].err)
	}
	s.held = slices.DeleteFunc(s.held, func(d *delivery) bool { return slices.Contains(jobs, d) })
	s.freeSlots(len(jobs))
}

// renew extends the locks of all held jobs.
func (s *shareSession) renew() {
	s.nextRenew = time.Now().Add(s.renewInterval)
	var acks []*acknowledgement
	for _, d := range s.held {
		if !d.lost {
			acks = append(acks, d.acknowledgement(kgo.AckRenew))
		}
	}
	s.acknowledge(acks)
	for _, a := range acks {
		if a.err != nil {
			s.handleError(a.err)
		}
	}
}

// acknowledge sends acknowledgements and sets their results.
func (s *shareSession) acknowledge(acks []*acknowledgement) {
	acks = slices.DeleteFunc(slices.Clone(acks), func(a *acknowledgement) bool { return a.err != nil })
	if len(acks) == 0 {
		return
	}
	slices.SortFunc(acks, func(a, b *acknowledgement) int {
		return cmp.Or(bytes.Compare(a.partition.topicID[:], b.partition.topicID[:]),
			cmp.Compare(a.partition.index, b.partition.index), cmp.Compare(a.first, b.first))
	})
	s.send(acks)
	for i, a := range acks {
		// One expired lock fails all acknowledgements for its partition, so retry each separately.
		if len(acks) > 1 && s.epoch != 0 && errors.Is(a.err, kerr.InvalidRecordState) {
			s.send(acks[i : i+1])
		}
	}
}

// send sends sorted acknowledgements in one request.
func (s *shareSession) send(acks []*acknowledgement) {
	request := acknowledgeRequest(acks)
	request.GroupID, request.MemberID, request.ShareSessionEpoch = &s.Queue, &s.memberID, s.epoch
	op := fmt.Sprintf("broker %d", s.broker)
	if request.IsRenewAck {
		op = "renew locks at " + op
	}
	response, err := request.RequestWith(context.Background(), s.client.Broker(int(s.broker)))
	if err != nil {
		err = &admin.Error{Op: op, Err: err}
	} else {
		err = admin.ResponseError(op, response.ErrorCode, response.ErrorMessage)
	}
	s.advance(err)
	for _, a := range acks {
		if a.err = err; err == nil {
			a.err = partitionResult(op, response, a.partition)
		}
	}
}

func acknowledgeRequest(sorted []*acknowledgement) *kmsg.ShareAcknowledgeRequest {
	request := kmsg.NewPtrShareAcknowledgeRequest()
	for i, a := range sorted {
		if i == 0 || a.partition.topicID != sorted[i-1].partition.topicID {
			request.Topics = append(request.Topics,
				kmsg.ShareAcknowledgeRequestTopic{TopicID: a.partition.topicID})
		}
		topic := &request.Topics[len(request.Topics)-1]
		if i == 0 || a.partition != sorted[i-1].partition {
			topic.Partitions = append(topic.Partitions,
				kmsg.ShareAcknowledgeRequestTopicPartition{Partition: a.partition.index})
		}
		p := &topic.Partitions[len(topic.Partitions)-1]
		p.AcknowledgementBatches = append(p.AcknowledgementBatches,
			kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
				FirstOffset: a.first, LastOffset: a.last, AcknowledgeTypes: []int8{int8(a.status)}})
		request.IsRenewAck = request.IsRenewAck || a.status == kgo.AckRenew
	}
	return request
}

func partitionResult(op string, response *kmsg.ShareAcknowledgeResponse, p partition) error {
	for _, topic := range response.Topics {
		for _, result := range topic.Partitions {
			if topic.TopicID == p.topicID && result.Partition == p.index {
				return admin.ResponseError(op, result.ErrorCode, result.ErrorMessage)
			}
		}
	}
	return &admin.Error{Op: op, Err: admin.ErrMissingResult}
}
