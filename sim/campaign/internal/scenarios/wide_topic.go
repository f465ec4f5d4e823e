package scenarios

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"
)

// The usual workloads have few partitions. This scenario adds a topic that has more partitions
// than a shard may have open files, and more than the disk has spare inodes.
const (
	// widePartitionsPerShard exceeds harness.Node.SegmentsBound.
	widePartitionsPerShard = 24
	// wideBatchBytes makes a Fetch response for all partitions exceed the TCP window of most
	// connections.
	wideBatchBytes = 6000
	// wideReservedInodes suffices for a restart, but not for a file in each partition.
	wideReservedInodes = 20
	// Rule every-partition-served: A topic with more partitions than a shard may have open files is
	// written and read without errors.
	wideTopicRule = "every-partition-served"
)

// wideTopic is a topic that one node leads.
type wideTopic struct {
	*clients.TopicOwner
	leader *harness.Node
	// written holds the single batch written to each partition, indexed by partition.
	written []batch.Batch
}

// SuitsWideTopic reports whether a run limits its open segments and can use the topic.
func SuitsWideTopic(s *shape.Shape) bool {
	return s.SegmentsOpen > 0 && s.Workload != shape.Disks && !s.Traits.DeletionDisabled &&
		!s.RandomSettings
}

// UseWideTopic checks that all partitions are served despite paused consumers, while the harness
// checks the number of open files. In a single-node run, the node then restarts without free
// inodes.
func UseWideTopic(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "wide topic")
	w := &wideTopic{TopicOwner: clients.AddTopicOwner(r, "wide", "wide")}
	w.leader = r.Cluster.Brokers[0]
	w.Settings, w.ExpectsDelays = bulkSettings(), true
	w.written = make([]batch.Batch, widePartitionsPerShard*len(w.leader.Shards()))
	w.Partitions = len(w.written)
	w.Do("the wide topic is created", func(t *task.Task) {
		w.Create(t, false, 1, r.Cluster.Brokers[:min(len(r.Cluster.Brokers), 2)]...)
	})
	w.Await("the wide topic has a leader", func(p *image.Partition) bool { return p.Leader >= 0 })
	w.Do("every partition is written", w.writeAll)
	w.Do("every partition is read next to paused consumers", func(t *task.Task) {
		for i := range int(draw.Below(4)) {
			paused := w.NewClient()
			defer paused.Close()
			if conn := paused.Broker(t, w.leader.ID); conn != nil {
				conn.Pause(true)
				conn.Send(w.fetchRequest(w.all(), i*widePartitionsPerShard/2), true)
			}
		}
		w.readAll(t)
	})
	if r.Shape.Nodes == 1 && r.World.Failure() == nil {
		r.WithFaults(func() { w.restartWithoutInodes(&draw) },
			fault.DiskNoInodes, fault.NodeKill, fault.NodeTerminate)
	}
	w.Close()
	for _, d := range w.leader.Disks() {
		d.UnlimitInodes()
	}
	r.AwaitReplicas()
}

func (w *wideTopic) all() (partitions []int32) {
	for i := range w.written {
		partitions = append(partitions, int32(i))
	}
	return partitions
}

// untilAllDone repeatedly invokes call with a leader's connection and the remaining partitions,
// until call has reported every partition as done.
func (w *wideTopic) untilAllDone(t *task.Task, call func(*client.Conn, []int32) (done []int32)) {
	left := w.all()
	for ; len(left) > 0 && w.Run.World.Failure() == nil; t.Sleep(harness.PollInterval) {
		if conn := w.Client.Leader(t, w.Topic.Partition(left[0])); conn != nil {
			done := call(conn, left)
			left = slices.DeleteFunc(left, func(p int32) bool { return slices.Contains(done, p) })
		}
	}
}

// succeeded reports whether a partition has no error. It fails the run for an error that a healthy
// node must not return.
func (w *wideTopic) succeeded(partition int32, code int16) bool {
	if code := kafka.ErrorCode(code); code == kafka.ErrKafkaStorageError ||
		code != kafka.None && !w.Run.Tolerates(code) {
		w.leader.Violation(wideTopicRule, "The limit on open files causes no errors.",
			"partition %d of a wide topic returned %v", partition, code)
	}
	return code == 0
}

func (w *wideTopic) writeAll(t *task.Task) {
	for i := range w.written {
		w.written[i] = w.BuildBatch(client.Shape{Records: 1, ValueBytes: wideBatchBytes})
	}
	w.untilAllDone(t, func(conn *client.Conn, left []int32) (done []int32) {
		request := harness.NewProduce(-1)
		for _, p := range left {
			request.Add(w.Topic, p, w.written[p])
		}
		request.SetVersion(harness.ProduceWithID)
		if _, response := conn.Call(t, &request.ProduceRequest); response != nil {
			for _, p := range response.(*kmsg.ProduceResponse).Topics[0].Partitions {
				// A follower's small journal can fill, and then waits for a checkpoint of every new log.
				timedOut := w.Run.Shape.Nodes > 1 && kafka.ErrorCode(p.ErrorCode) == kafka.ErrRequestTimedOut
				if !timedOut && w.succeeded(p.Partition, p.ErrorCode) {
					done = append(done, p.Partition)
				}
			}
		}
		return done
	})
}

// fetchRequest builds a Fetch of the partitions from offset 0, rotated to start at index first.
func (w *wideTopic) fetchRequest(partitions []int32, first int) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.SetVersion(13)
	request.Topics = []kmsg.FetchRequestTopic{{TopicID: w.Topic.ID}}
	for i := range partitions {
		one := kmsg.NewFetchRequestTopicPartition()
		one.Partition, one.PartitionMaxBytes = partitions[(first+i)%len(partitions)], 1<<20
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, one)
	}
	return request
}

func (w *wideTopic) readAll(t *task.Task) {
	const checksummedFrom = 21 // the broker may rewrite the bytes before this position
	w.untilAllDone(t, func(conn *client.Conn, left []int32) (done []int32) {
		_, response := conn.Call(t, w.fetchRequest(left, 0))
		if response == nil {
			return nil
		}
		for _, topic := range response.(*kmsg.FetchResponse).Topics {
			for _, p := range topic.Partitions {
				if !w.succeeded(p.Partition, p.ErrorCode) || len(p.RecordBatches) == 0 {
					continue
				}
				done = append(done, p.Partition)
				want := w.written[p.Partition][checksummedFrom:]
				if !bytes.HasPrefix(p.RecordBatches[checksummedFrom:], want) {
					w.Fail("partition %d of the wide topic returned other records", p.Partition)
				}
			}
		}
		return done
	})
}

// restartWithoutInodes restarts the node with no free inodes on its disks beyond a small reserve,
// and reads every partition. The harness fails the run if startup halts for lack of inodes.
func (w *wideTopic) restartWithoutInodes(draw *chance.Stream) {
	for _, d := range w.leader.Disks() {
		d.LimitInodes(0, wideReservedInodes, true)
	}
	w.Run.RestartAll([]shape.Shutdown{shape.CleanShutdown, shape.Kill}[draw.Below(2)],
		func(*harness.Node) {})
	w.Do("every partition is read without free inodes", w.readAll)
}
