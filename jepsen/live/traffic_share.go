package live

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/base/wait"
)

// shareName names both the share group and its topic.
const shareName = "shared"

// shareWorkload produces jobs and accepts them in a share group. Unlike Queue, it uses only
// features that Apache Kafka also supports.
type shareWorkload struct {
	client *kgo.Client

	mutex     sync.Mutex
	history   queueHistory
	ledger    strings.Builder
	delivered map[jobID]bool
	// confirmed holds, by partition, whether all acknowledgements of the current poll succeeded.
	confirmed map[int32]bool
	accepted  [trafficPartitions]int
}

func newShareWorkload(ctx context.Context, admin *kgo.Client, to target) (*shareWorkload, error) {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: shareName,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")}}}}
	response, err := request.RequestWith(ctx, admin)
	if err == nil {
		err = kerr.ErrorForCode(response.Resources[0].ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("configure the share group: %w", err)
	}
	// Create the topic last: a broker whose metadata has the topic also has the group configuration.
	if _, err := createTopic(ctx, kadm.NewClient(admin), trafficPartitions, shareName); err != nil {
		return nil, err
	}
	s := &shareWorkload{history: queueHistory{jobs: map[jobID]string{}},
		delivered: map[jobID]bool{}, confirmed: map[int32]bool{}}
	s.client, err = kgo.NewClient(clientOptions(to, kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ShareGroup(shareName), kgo.ConsumeTopics(shareName), kgo.ShareAckCallback(s.onAck))...)
	return s, err
}

// produce writes jobs to the partitions in turn until stop is closed.
func (s *shareWorkload) produce(ctx context.Context, stop <-chan struct{}) {
	for n := int32(0); wait.Sleep(ctx, trafficPace/trafficPartitions); n++ {
		select {
		case <-stop:
			return
		default:
		}
		r := &kgo.Record{Topic: shareName, Partition: n % trafficPartitions,
			Value: fmt.Append(nil, "plain ", n)}
		err := s.client.ProduceSync(ctx, r).FirstErr()
		s.mutex.Lock()
		if id := (jobID{r.Partition, r.Offset}); err != nil {
			s.history.violate(id, "could not be produced: %v", err)
		} else {
			s.history.jobs[id] = string(r.Value)
		}
		s.mutex.Unlock()
	}
}

// consume accepts every job until ctx is done.
func (s *shareWorkload) consume(ctx context.Context) {
	defer s.client.Close()
	// The client prefetches, so a poll may return records that were requested during the previous
	// poll. Record the previous poll's start as their request time.
	for previous := time.Now(); ctx.Err() == nil; {
		began := time.Now()
		records := s.client.PollFetches(ctx).Records()
		for _, r := range records {
			r.Ack(kgo.AckAccept)
		}
		if s.client.FlushAcks(ctx) == nil {
			s.record(records, previous)
		}
		previous = began
	}
}

func (s *shareWorkload) onAck(_ *kgo.Client, results kgo.ShareAckResults) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, r := range results {
		ok, found := s.confirmed[r.Partition]
		s.confirmed[r.Partition] = r.Err == nil && (ok || !found)
	}
}

// record adds the deliveries and confirmed accepts of one poll to the history.
func (s *shareWorkload) record(records []*kgo.Record, requested time.Time) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	h := &s.history
	for _, r := range records {
		id := jobID{r.Partition, r.Offset}
		s.delivered[id] = true
		fmt.Fprintln(&s.ledger, r.Partition, r.Offset, string(r.Value))
		h.events = append(h.events, workerEvent{jobID: id, Event: "start", Requested: requested})
		if s.confirmed[r.Partition] {
			s.accepted[r.Partition]++
			h.events = append(h.events, workerEvent{jobID: id, Event: "accept", Time: time.Now()})
		}
	}
	clear(s.confirmed)
}

// progress returns the number of confirmed accepts in each partition.
func (s *shareWorkload) progress() [trafficPartitions]int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.accepted
}

// check waits for the outstanding deliveries and checks the history. produce must have returned.
func (s *shareWorkload) check(ctx context.Context, result *QueueResult) error {
	// The error is ignored: after a timeout, the check below reports the lost jobs.
	_ = until(ctx, "all jobs are delivered", func(context.Context) bool {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		return len(s.delivered) >= len(s.history.jobs)
	})
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.history.ledger = s.ledger.String()
	return s.history.check(result)
}
