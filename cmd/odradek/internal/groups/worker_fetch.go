package groups

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/rawfetch"
)

// fetch acquires at most limit jobs. If one partition fails, it returns that error together with
// the jobs from the other partitions.
func (s *shareSession) fetch(
	assigned []partition, limit int, wait time.Duration,
) (jobs []*delivery, failed error) {
	op, requested := fmt.Sprintf("fetch from broker %d", s.broker), time.Now()
	response, err := s.fetchRequest(assigned, limit, wait).
		RequestWith(context.Background(), s.client.Broker(int(s.broker)))
	if err != nil {
		err = &admin.Error{Op: op, Err: err}
	} else {
		err = admin.ResponseError(op, response.ErrorCode, response.ErrorMessage)
	}
	if s.advance(err); err != nil {
		return nil, err
	}
	s.partitions = assigned
	if lock := time.Duration(response.AcquisitionLockTimeoutMillis) * time.Millisecond; lock > 0 {
		s.renewInterval = min(lock/3, renewIntervalMax)
	}
	var unused []*acknowledgement
	for _, topic := range response.Topics {
		for _, result := range topic.Partitions {
			i := slices.IndexFunc(assigned, func(p partition) bool {
				return p.topicID == topic.TopicID && p.index == result.Partition
			})
			if i < 0 {
				continue
			}
			acquired, gaps, err := decodeJobs(assigned[i], &result, requested)
			jobs, unused, failed = append(jobs, acquired...), append(unused, gaps...), cmp.Or(failed, err)
		}
	}
	limit = min(limit, len(jobs))
	for _, excess := range jobs[limit:] {
		unused = append(unused, excess.acknowledgement(kgo.AckRelease))
	}
	s.acknowledge(unused) // if this fails, the records are released when their locks expire
	if s.epoch == 0 {
		return nil, unused[0].err
	}
	return jobs[:limit], failed
}

func (s *shareSession) fetchRequest(
	assigned []partition, limit int, wait time.Duration,
) *kmsg.ShareFetchRequest {
	request := kmsg.NewPtrShareFetchRequest()
	request.GroupID, request.MemberID, request.ShareSessionEpoch = &s.Queue, &s.memberID, s.epoch
	request.MaxWaitMillis, request.MinBytes = int32(wait.Milliseconds()), 1
	request.MaxRecords, request.BatchSize = int32(limit), int32(limit)
	request.MaxBytes, request.ShareAcquireMode = fetchBytes, recordLimitMode
	for _, p := range assigned {
		if slices.Contains(s.partitions, p) {
			continue
		}
		if n := len(request.Topics); n == 0 || request.Topics[n-1].TopicID != p.topicID {
			request.Topics = append(request.Topics, kmsg.ShareFetchRequestTopic{TopicID: p.topicID})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions,
			kmsg.ShareFetchRequestTopicPartition{Partition: p.index})
	}
	for _, p := range s.partitions {
		if !slices.Contains(assigned, p) {
			request.ForgottenTopicsData = append(request.ForgottenTopicsData,
				kmsg.ShareFetchRequestForgottenTopicsData{TopicID: p.topicID, Partitions: []int32{p.index}})
		}
	}
	return request
}

// decodeJobs returns the acquired records of a partition as jobs, and acknowledgements for the
// acquired offsets that have no record. Such offsets are normally acknowledged as gaps (transaction
// markers and compacted records). If a batch could not be decoded, they are released instead.
func decodeJobs(p partition, result *kmsg.ShareFetchResponseTopicPartition, requested time.Time) (
	jobs []*delivery, unused []*acknowledgement, err error) {
	op := fmt.Sprintf("fetch %s partition %d", p.topic, p.index)
	if result.ErrorCode != 0 || len(result.AcquiredRecords) == 0 {
		return nil, nil, admin.ResponseError(op, result.ErrorCode, result.ErrorMessage)
	}
	records, err := decodeBatches(p, result.Records)
	missing := ackGap
	if err != nil {
		missing, err = kgo.AckRelease, &admin.Error{Op: op, Err: err}
	}
	for _, acquired := range result.AcquiredRecords {
		next := acquired.FirstOffset
		skipTo := func(offset int64) {
			if next < offset {
				unused = append(unused,
					&acknowledgement{partition: p, first: next, last: offset - 1, status: missing})
			}
			next = offset + 1
		}
		for _, record := range records {
			if record.Offset >= next && record.Offset <= acquired.LastOffset {
				skipTo(record.Offset)
				job := workerJob{Record: record, Delivery: acquired.DeliveryCount, Requested: requested}
				jobs = append(jobs, &delivery{workerJob: job, partition: p})
			}
		}
		skipTo(acquired.LastOffset + 1)
	}
	return jobs, unused, err
}

// decodeBatches returns the records of all batches that can be decoded, and the first error. The
// jobs after a bad batch would otherwise use up their deliveries with it.
func decodeBatches(p partition, batches []byte) (records []*kgo.Record, failed error) {
	var decoder rawfetch.Decoder
	decompressor := rawfetch.Decompressor()
	for rawfetch.HasBatch(batches) {
		var data []byte
		data, batches = rawfetch.Split(batches)
		b, err := decoder.Decode(p.topic, p.index, data, nil, decompressor)
		if err != nil && failed == nil {
			failed = fmt.Errorf("%w; its jobs fail until they reach the delivery limit",
				rawfetch.NewBatchError(data, err))
		}
		for _, record := range b.Records {
			copied := *record    // the decoder reuses it
			copied.Context = nil // it refers to the whole batch
			records = append(records, &copied)
		}
	}
	return records, failed
}
