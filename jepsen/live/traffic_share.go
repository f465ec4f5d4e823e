package live

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

const (
	// shareName names both the share group and its topic.
	shareName = "shared"
	// shareLetters is the share group's dead-letter topic.
	shareLetters = "dlq." + shareName
	// shareRejectEvery is the distance between rejected jobs. It is coprime with the partition count.
	shareRejectEvery = 5
)

// shareWorkload produces jobs and acknowledges them in a share group. Unlike Queue, it uses only
// features that Apache Kafka also supports.
type shareWorkload struct {
	client *kgo.Client
	// letters consumes the dead-letter topic. It is nil if no job is rejected.
	letters *kgo.Client

	mutex   sync.Mutex
	history queueHistory
	ledger  strings.Builder
	// finished holds the jobs that have succeeded or have a dead letter.
	finished map[jobID]bool
	// confirmed holds, by partition, whether all acknowledgements of the current poll succeeded.
	confirmed map[int32]bool
	// completed counts the confirmed accepts and the dead letters of each partition, by description.
	completed map[string]int
}

func newShareWorkload(ctx context.Context, admin *kgo.Client, to target, deadLetters bool) (
	*shareWorkload, error) {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: shareName,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")}}}}
	s := &shareWorkload{history: queueHistory{jobs: map[jobID]string{}, copyOptional: true},
		finished: map[jobID]bool{}, confirmed: map[int32]bool{}, completed: map[string]int{}}
	for p := range int32(trafficPartitions) {
		if s.completed[acceptsOf(p)] = 0; deadLetters {
			s.completed[lettersOf(p)] = 0
		}
	}
	if deadLetters {
		if err := s.setUpDeadLetters(ctx, admin, to, &request.Resources[0]); err != nil {
			return nil, fmt.Errorf("create topic %s: %w", shareLetters, err)
		}
	}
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
	s.client, err = kgo.NewClient(clientOptions(to, kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ShareGroup(shareName), kgo.ConsumeTopics(shareName), kgo.ShareAckCallback(s.onAck))...)
	return s, err
}

// setUpDeadLetters creates the dead-letter topic and its consumer, and adds it to the group's
// configs. The topic has fewer partitions than the source, so that some writes cross brokers.
func (s *shareWorkload) setUpDeadLetters(ctx context.Context, admin *kgo.Client, to target,
	group *kmsg.IncrementalAlterConfigsRequestResource) error {
	group.Configs = append(group.Configs, []kmsg.IncrementalAlterConfigsRequestResourceConfig{
		{Name: "errors.deadletterqueue.topic.name", Value: new(shareLetters)},
		{Name: "errors.deadletterqueue.copy.record.enable", Value: new("true")}}...)
	_, err := kadm.NewClient(admin).CreateTopic(ctx, trafficPartitions-1, -1,
		map[string]*string{"errors.deadletterqueue.group.enable": new("true")}, shareLetters)
	if err == nil {
		s.letters, err = kgo.NewClient(clientOptions(to, kgo.ConsumeTopics(shareLetters))...)
	}
	return err
}

// readDeadLetters adds the dead letters to the history until ctx is done.
func (s *shareWorkload) readDeadLetters(ctx context.Context) {
	defer s.letters.Close()
	for ctx.Err() == nil {
		letters := s.letters.PollFetches(ctx).Records()
		s.mutex.Lock()
		s.history.letters = append(s.history.letters, letters...)
		for _, letter := range letters {
			if id, err := sourceOf(letter); err == nil {
				s.finished[id] = true
				s.completed[lettersOf(id.Partition)]++
			}
		}
		s.mutex.Unlock()
	}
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
		if s.letters != nil && n%shareRejectEvery == 0 {
			r.Value = fmt.Append(nil, "poison ", n)
		}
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

// consume rejects the jobs that always fail and accepts the others, until ctx is done.
func (s *shareWorkload) consume(ctx context.Context) {
	defer s.client.Close()
	// The client prefetches, so a poll may return records that were requested during the previous
	// poll. Record the previous poll's start as their request time.
	for previous := time.Now(); ctx.Err() == nil; {
		began := time.Now()
		records := s.client.PollFetches(ctx).Records()
		for _, r := range records {
			if alwaysFails(string(r.Value)) {
				r.Ack(kgo.AckReject)
			} else {
				r.Ack(kgo.AckAccept)
			}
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
		h.events = append(h.events, workerEvent{jobID: id, Event: "start", Requested: requested})
		if alwaysFails(string(r.Value)) {
			continue
		}
		s.finished[id] = true
		fmt.Fprintln(&s.ledger, r.Partition, r.Offset, string(r.Value))
		if s.confirmed[r.Partition] {
			s.completed[acceptsOf(r.Partition)]++
			h.events = append(h.events, workerEvent{jobID: id, Event: "accept", Time: time.Now()})
		}
	}
	clear(s.confirmed)
}

func acceptsOf(p int32) string { return fmt.Sprint("share group on partition ", p) }
func lettersOf(p int32) string { return fmt.Sprint("dead letters of partition ", p) }

// addProgress adds the number of completed operations of each kind to counts.
func (s *shareWorkload) addProgress(counts map[string]int) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	maps.Copy(counts, s.completed)
}

// check waits for the outstanding deliveries and checks the history. produce must have returned.
func (s *shareWorkload) check(ctx context.Context, result *QueueResult) error {
	// The error is ignored: after a timeout, the check below reports the lost jobs.
	_ = until(ctx, "all jobs are finished", func(context.Context) bool {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		return len(s.finished) >= len(s.history.jobs)
	})
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.history.ledger = s.ledger.String()
	return s.history.check(result)
}
