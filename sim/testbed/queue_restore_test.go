package testbed

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/chance"
	"odradek/sim/client"
	simgateway "odradek/sim/gateway"
)

const (
	jobsTopic, jobsGroup = "jobs", "workers"
	ruleQueue            = "restored-queue-continues"
)

// job is what a queue must know of a record.
type job struct {
	deliveries int16
	accepted   bool
}

// queueRun works on a queue whose cluster is lost three times. Each time, the seed chooses whether
// the bucket is behind in the records, the queue's state, both or neither.
type queueRun struct {
	*Bed
	draw chance.Stream
	// jobs is indexed by partition and offset.
	jobs [2][]job
}

func TestQueueContinuesAfterRestores(t *testing.T) {
	for seed := range uint64(suite.Size(1, 12)) {
		bed := New(Config{Seed: seed, Brokers: 1 + 2*int(seed%2), Instances: 1, Tiered: true, Main: idle})
		bed.CreateTopics([]gateway.TopicSpec{{Name: jobsTopic, Partitions: 2},
			{Name: kafka.ShareGroupStateTopic, Partitions: 1}})
		bed.Run(nil)
		r := &queueRun{Bed: bed, draw: chance.New(seed, "queue")}
		r.AwaitUploads()
		r.inTask(r.createQueue)
		for range 3 {
			r.loseAndRestore()
		}
		r.inTask(r.work)
		if f := bed.Close().Failure; f != nil {
			t.Fatalf("seed %d: %v", seed, f)
		}
	}
}

func idle(p *Process) error {
	for p.Gateway.Sleep(time.Second) == nil {
	}
	return nil
}

func (r *queueRun) loseAndRestore() {
	r.AwaitUploads()
	before := r.jobs
	losesState := r.draw.OneIn(3)
	losesRecords := r.draw.OneIn(2)
	if losesState {
		r.holdState()
	}
	if losesRecords {
		r.HoldUploads(gateway.TopicPartition{Topic: jobsTopic})
	}
	r.inTask(r.work)
	r.AwaitUploads()
	r.LoseCluster()
	r.RestoreCluster()
	if losesRecords {
		r.jobs[0] = r.jobs[0][:len(before[0])]
	}
	if losesState {
		for i, jobs := range r.jobs {
			clear(jobs)
			copy(jobs, before[i])
		}
	}
}

func (r *queueRun) holdState() {
	var topics []gateway.Topic
	r.Do("describe the state", func(g gateway.Gateway) (err error) {
		topics, err = g.DescribeTopics([]string{kafka.ShareGroupStateTopic})
		return err
	})
	for _, topic := range topics {
		for i := range topic.Partitions {
			r.HoldUploads(gateway.TopicPartition{Topic: topic.Name, Partition: i})
		}
	}
}

func (r *queueRun) inTask(step func(*task.Task, simgateway.RestoreLink) error) {
	done := false
	r.tester.Spawn(0, "queue", func(t *task.Task, w *env.World) {
		if err := step(t, r.link(w)); err != nil {
			r.fail(ruleQueue, "tester", "%v", err)
		}
		done = true
	})
	r.require("use the queue", func() bool { return done })
}

func (r *queueRun) createQueue(t *task.Task, link simgateway.RestoreLink) error {
	find := &kmsg.FindCoordinatorRequest{CoordinatorKeys: []string{jobsGroup}}
	reset := &kmsg.AlterShareGroupOffsetsRequest{GroupID: jobsGroup,
		Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: jobsTopic,
			Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{}, {Partition: 1}}}}}
	for ; ; t.Sleep(tick) {
		response, err := link.Request(t, kafka.NoBroker, find)
		if err != nil {
			return err
		}
		coordinator := response.(*kmsg.FindCoordinatorResponse).Coordinators[0].NodeID
		response, err = link.Request(t, kafka.BrokerID(coordinator), reset)
		if err != nil || response.(*kmsg.AlterShareGroupOffsetsResponse).ErrorCode == 0 {
			return err
		}
	}
}

// work adds jobs to each partition, receives all that are open, and accepts some.
func (r *queueRun) work(t *task.Task, link simgateway.RestoreLink) error {
	describe := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new(jobsTopic)}}}
	response, err := link.Request(t, kafka.NoBroker, describe)
	if err != nil {
		return err
	}
	topic := response.(*kmsg.MetadataResponse).Topics[0]
	for i, p := range topic.Partitions {
		address := r.cluster.Nodes[p.Leader-1].Address()
		conn, err := client.Dial(t, link.Options, address, t.Now().Plus(client.DialTimeout))
		if err != nil {
			return err
		}
		w := worker{conn: conn, topic: topic.TopicID, partition: p.Partition}
		r.jobs[i], err = w.run(t, &r.draw, r.jobs[i])
		conn.Close()
		if err != nil {
			return fmt.Errorf("partition %d: %w", i, err)
		}
	}
	return nil
}

// worker has a share session for one partition.
type worker struct {
	conn      *client.Conn
	topic     [16]byte
	partition int32
}

// run returns the next state of the jobs, and leaves its argument unchanged.
func (w worker) run(t *task.Task, draw *chance.Stream, before []job) ([]job, error) {
	const accept, release = 1, 2
	jobs := make([]job, len(before)+1+int(draw.Below(8)))
	copy(jobs, before)
	if offset := w.produce(t, len(jobs)-len(before)); offset != int64(len(before)) {
		return jobs, fmt.Errorf("new jobs start at offset %d instead of %d", offset, len(before))
	}
	received := w.receive(t)
	results := kmsg.ShareAcknowledgeRequestTopicPartition{Partition: w.partition}
	for offset := range int64(len(jobs)) {
		j := &jobs[offset]
		if j.accepted && received[offset] == 0 {
			continue
		}
		if j.accepted || received[offset] != j.deliveries+1 {
			return jobs, fmt.Errorf("offset %d is %+v, but has delivery %d", offset, *j, received[offset])
		}
		*j = job{deliveries: j.deliveries + 1, accepted: draw.OneIn(2)}
		result := kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{FirstOffset: offset,
			LastOffset: offset, AcknowledgeTypes: []int8{release}}
		if j.accepted {
			result.AcknowledgeTypes[0] = accept
		}
		results.AcknowledgementBatches = append(results.AcknowledgementBatches, result)
	}
	return jobs, w.acknowledge(t, results)
}

// produce appends records, and returns their first offset.
func (w worker) produce(t *task.Task, count int) int64 {
	b := batch.NewBuilder()
	for range count {
		b.Append(1, nil, []byte("job"))
	}
	q := &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 5000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: jobsTopic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: w.partition, Records: b.Build()}}}}}
	for ; ; t.Sleep(tick) {
		_, response := w.conn.Call(t, q)
		result := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		if kafka.ErrorCode(result.ErrorCode) != kafka.ErrNotEnoughReplicas {
			return result.BaseOffset
		}
	}
}

// receive acquires all available records, and returns their delivery counts by offset.
func (w worker) receive(t *task.Task) map[int64]int16 {
	q := &kmsg.ShareFetchRequest{Version: 1, GroupID: new(jobsGroup), MemberID: new("worker"),
		MaxWaitMillis: 1000, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: 100, BatchSize: 100,
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: w.topic,
			Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: w.partition}}}}}
	received := map[int64]int16{}
	for count := -1; len(received) > count; q.ShareSessionEpoch++ {
		count = len(received)
		_, response := w.conn.Call(t, q)
		for _, topic := range response.(*kmsg.ShareFetchResponse).Topics {
			for _, acquired := range topic.Partitions[0].AcquiredRecords {
				for offset := acquired.FirstOffset; offset <= acquired.LastOffset; offset++ {
					received[offset] = acquired.DeliveryCount
				}
			}
		}
	}
	return received
}

// acknowledge sends results, and closes the session.
func (w worker) acknowledge(t *task.Task, p kmsg.ShareAcknowledgeRequestTopicPartition) error {
	_, response := w.conn.Call(t, &kmsg.ShareAcknowledgeRequest{Version: 1, GroupID: new(jobsGroup),
		MemberID: new("worker"), ShareSessionEpoch: -1, Topics: []kmsg.ShareAcknowledgeRequestTopic{
			{TopicID: w.topic, Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{p}}}})
	r := response.(*kmsg.ShareAcknowledgeResponse)
	if r.ErrorCode != 0 || r.Topics[0].Partitions[0].ErrorCode != 0 {
		return fmt.Errorf("the acknowledgement fails: %+v", r)
	}
	return nil
}
