package cases

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/conformance/internal/suite"
	"odradek/netio/wait"
)

const (
	queueJobs          = 300
	queuePartitions    = 3
	queueDeliveryLimit = 3
)

// shareQueue is a share group and a topic of the same name. The topic holds queueJobs numbered
// jobs, spread evenly over its partitions.
type shareQueue struct {
	suite *suite.Suite
	name  string
	admin *kgo.Client
}

// withQueue runs a case on a new queue.
func withQueue(ctx context.Context, s *suite.Suite, run shareCase) error {
	name, err := s.CreateTopic(ctx, queuePartitions)
	if err != nil {
		return err
	}
	franz := s.Franz()
	q := &shareQueue{suite: s, name: name}
	if q.admin, err = franz.Open(); err != nil {
		return err
	}
	defer q.admin.Close()
	if err := q.configure(ctx); err != nil {
		return fmt.Errorf("configure the group: %w", err)
	}
	var jobs []*kgo.Record
	for job := range int32(queueJobs) {
		jobs = append(jobs, &kgo.Record{Topic: name, Partition: job % queuePartitions,
			Value: fmt.Append(nil, job)})
	}
	if err := franz.Send(ctx, jobs, kgo.UnknownTopicRetries(-1)); err != nil {
		return fmt.Errorf("produce: %w", err)
	}
	return run(ctx, q)
}

func (q *shareQueue) configure(ctx context.Context) error {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: q.name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")},
			{Name: "share.delivery.count.limit", Value: new(fmt.Sprint(queueDeliveryLimit))},
			// 15 s is the shortest lock duration that a broker allows by default.
			{Name: "share.record.lock.duration.ms", Value: new("15000")},
		}}}
	response, err := request.RequestWith(ctx, q.admin)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Resources[0].ErrorCode)
}

// jobAcknowledgement returns how a worker in explicit mode acknowledges a delivery. It always
// releases job 0, releases a tenth of the jobs once, rejects another tenth and accepts the rest.
func jobAcknowledgement(job, deliveryCount int) kgo.AckStatus {
	switch {
	case job == 0, job%10 == 1 && deliveryCount == 1:
		return kgo.AckRelease
	case job%10 == 2:
		return kgo.AckReject
	}
	return kgo.AckAccept
}

// expectedDeliveries returns a line "JOB DELIVERY_COUNT" for each delivery. Unless explicit is set,
// the workers accept every job on its first delivery.
func expectedDeliveries(explicit bool) []string {
	var lines []string
	for job := range queueJobs {
		for count := 1; count <= queueDeliveryLimit; count++ {
			lines = append(lines, fmt.Sprintln(job, count))
			if !explicit || jobAcknowledgement(job, count) != kgo.AckRelease {
				break
			}
		}
	}
	return lines
}

// verify checks that the workers printed exactly the expected lines, in any order, and that the
// broker stored their acknowledgements.
func (q *shareQueue) verify(ctx context.Context, got, want []string) error {
	sorted := func(lines []string) []byte {
		return []byte(strings.Join(slices.Sorted(slices.Values(lines)), ""))
	}
	if err := suite.Equal(sorted(got), sorted(want)); err != nil {
		return fmt.Errorf("%d deliveries, want %d: %w", len(got), len(want), err)
	}
	return q.awaitDrained(ctx)
}

// awaitDrained waits until every partition has a lag of 0.
func (q *shareQueue) awaitDrained(ctx context.Context) error {
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	request.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: q.name}}
	var lags []int64
	for {
		response, err := request.RequestWith(ctx, q.admin)
		if err != nil {
			return fmt.Errorf("wait for a lag of 0, last seen %v: %w", lags, err)
		}
		lags = nil
		for _, topic := range response.Groups[0].Topics {
			for _, partition := range topic.Partitions {
				lags = append(lags, partition.Lag)
			}
		}
		if slices.Equal(lags, make([]int64, queuePartitions)) {
			return nil
		}
		wait.Sleep(ctx, suite.PollInterval)
	}
}
