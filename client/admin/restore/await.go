package restore

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
)

// The pause between polls doubles from pollPauseMin to pollPauseMax.
const pollPauseMin, pollPauseMax = 20 * time.Millisecond, time.Second

// waiter is a topic whose partitions do not all serve yet.
type waiter struct {
	*Topic
	serving []bool
	// seen is when the metadata last had the topic.
	seen kafka.Instant
}

// await waits until the pending topics serve their records, and finishes each when it does.
func (p *Plan) await(t *task.Task) {
	var waiters []*waiter
	start, total := t.Now(), 0
	for _, topic := range p.pending() {
		waiters = append(waiters, &waiter{topic, make([]bool, len(topic.Partitions)), start})
		total += len(topic.Partitions)
	}
	for pause := pollPauseMin; len(waiters) > 0; pause = min(2*pause, pollPauseMax) {
		left, expired := 0, p.options.Wait > 0 && t.Now().Since(start) >= p.options.Wait
		task.Each(t, "await a topic", len(waiters), requestsMax, func(t *task.Task, i int) {
			w := waiters[i]
			w.Err = p.poll(t, w)
			switch first := slices.Index(w.serving, false); {
			case w.Err != nil:
			case first < 0:
				w.Err = p.finish(t, w.Topic)
			case expired:
				w.Err = fmt.Errorf("partition %d does not serve after %v, but its leader keeps trying; "+
					"its log has the cause and the remedy. Run the command again to keep waiting",
					first, p.options.Wait)
			}
		})
		waiters = slices.DeleteFunc(waiters, func(w *waiter) bool { return w.Err != nil || w.Restored })
		for _, w := range waiters {
			left += len(slices.DeleteFunc(slices.Clone(w.serving), func(serves bool) bool { return serves }))
		}
		if left > 0 {
			p.client.progressf("%d of %d partitions serve; waiting for partition %d of topic %s",
				total-left, total, slices.Index(waiters[0].serving, false), waiters[0].Name)
			t.Sleep(pause)
		}
	}
}

func (p *Plan) finish(t *task.Task, topic *Topic) (err error) {
	if !p.options.SkipOffsets {
		topic.journal.Finished = true
		err = p.writeJournal(t, topic)
	}
	if topic.Restored = err == nil; topic.Restored {
		p.restored++
	}
	return err
}

// poll asks the leaders of the partitions that did not serve yet. Its error is final.
func (p *Plan) poll(t *task.Task, w *waiter) error {
	m, err := p.client.metadata(t, w.Name)
	if err != nil {
		return err
	}
	if m.Topics[0].TopicID != w.ID() {
		if t.Now().Since(w.seen) < retryTimeout { // that broker may be behind
			return nil
		}
		return fmt.Errorf("it was deleted during the restore, or is hidden from you: %v",
			kafka.ErrorCode(m.Topics[0].ErrorCode))
	}
	w.seen = t.Now()
	for _, broker := range m.Brokers {
		var led []int32
		for _, partition := range m.Topics[0].Partitions {
			if i := partition.Partition; partition.Leader == broker.NodeID && int(i) < len(w.serving) &&
				!w.serving[i] {
				led = append(led, i)
			}
		}
		if err := p.verify(t, w, kafka.BrokerID(broker.NodeID), led); err != nil {
			return err
		}
	}
	return nil
}

// verify compares the offsets of a leader's partitions with their manifests. Clients may already
// have appended records, and retention may have deleted some.
func (p *Plan) verify(t *task.Task, w *waiter, leader kafka.BrokerID, partitions []int32) error {
	if len(partitions) == 0 {
		return nil
	}
	committed := p.listOffsets(t, w.Name, leader, partitions, kafka.LatestTimestamp)
	ends := p.adoptedEnds(t, w.Topic, leader, partitions)
	starts := p.listOffsets(t, w.Name, leader, partitions, kafka.EarliestTimestamp)
	for _, i := range partitions {
		highWatermark, serves := committed[i]
		end, hasEnd := ends[i]
		start, hasStart := starts[i]
		if want := w.Partitions[i]; !serves || !hasEnd || !hasStart {
			continue
		} else if end = max(end, start); end < want.LogEnd || start < want.Start {
			return fmt.Errorf("partition %d has the offsets %d to %d on broker %d, but %d to %d in the "+
				"store; check that the broker uses this store, delete the topic, and restore it again",
				i, start, end, leader, want.Start, want.LogEnd)
		}
		w.serving[i] = highWatermark >= w.Partitions[i].LogEnd
	}
	return nil
}

// listOffsets returns the offsets of the partitions for which the request succeeds.
func (p *Plan) listOffsets(t *task.Task, topic string, leader kafka.BrokerID, partitions []int32,
	timestamp kafka.Timestamp) map[int32]kafka.Offset {
	q := kmsg.NewPtrListOffsetsRequest()
	q.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic}}
	for _, i := range partitions {
		partition := kmsg.NewListOffsetsRequestTopicPartition()
		partition.Partition, partition.Timestamp = i, int64(timestamp)
		q.Topics[0].Partitions = append(q.Topics[0].Partitions, partition)
	}
	offsets := map[int32]kafka.Offset{}
	r, err := send[*kmsg.ListOffsetsResponse](t, p.client, leader, q)
	if err != nil || len(r.Topics) != 1 {
		return offsets
	}
	for _, partition := range r.Topics[0].Partitions {
		if partition.ErrorCode == 0 {
			offsets[partition.Partition] = kafka.Offset(partition.Offset)
		}
	}
	return offsets
}

// adoptedEnds returns the offsets at which the restored topic's first leader epoch begins. Unlike
// the high watermark, they depend on neither producers nor followers.
func (p *Plan) adoptedEnds(t *task.Task, topic *Topic, leader kafka.BrokerID,
	partitions []int32) map[int32]kafka.Offset {
	q := kmsg.NewPtrOffsetForLeaderEpochRequest()
	q.ReplicaID, q.Topics = -1, []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: topic.Name}}
	for _, i := range partitions {
		partition := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		partition.Partition, partition.LeaderEpoch = i, int32(topic.journal.LeaderEpoch-1)
		q.Topics[0].Partitions = append(q.Topics[0].Partitions, partition)
	}
	offsets := map[int32]kafka.Offset{}
	r, err := send[*kmsg.OffsetForLeaderEpochResponse](t, p.client, leader, q)
	if err != nil || len(r.Topics) != 1 {
		return offsets
	}
	for _, partition := range r.Topics[0].Partitions {
		if partition.ErrorCode == 0 {
			offsets[partition.Partition] = kafka.Offset(partition.EndOffset)
		}
	}
	return offsets
}
