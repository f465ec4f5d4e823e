package broker

import (
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/access"
	"odradek/broker/internal/partitions"
	"odradek/broker/internal/persister"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// runTask runs fn to completion, skipping the time in which the node is idle.
func (h *testNode) runTask(fn func(*task.Task)) {
	h.t.Helper()
	running, deadline := h.loop.Spawn("test", fn), h.loop.Now().Plus(time.Minute)
	for h.runUntilIdle(); running.Alive(); h.runUntilIdle() {
		if h.loop.NextDeadline() > deadline {
			h.t.Fatal("the task did not finish")
		}
		h.loop.Turn(max(h.loop.Now(), h.loop.NextDeadline()))
	}
}

// firstPartitionOf returns partition 0 of a topic.
func (h *testNode) firstPartitionOf(topic string) *partitions.Hosted {
	id, _ := h.shard.partitions.PartitionNamed(topic, 0)
	return h.shard.partitions.Get(id)
}

func newShareStateNode(t testing.TB, policy string) (*testNode, persister.Key) {
	h := newTestNode(t, 1, config.Entry{Name: config.ShareTopicPartitions, Value: "1"},
		config.Entry{Name: config.SharePruneIntervalMs, Value: "2000"},
		config.Entry{Name: "flush.policy", Value: policy})
	key := persister.Key{Group: "a:b", Partition: kafka.TopicPartition{Topic: h.topic}}
	h.runTask(func(run *task.Task) {
		results := h.shard.persister.Initialize(run, []persister.Initialization{{Key: key}})
		if results[0].Code != kafka.None {
			t.Errorf("initialize: %v", results[0].Code)
		}
	})
	return h, key
}

func TestShareStateIsPrunedAndRemovedWithItsTopic(t *testing.T) {
	for _, policy := range []string{"durable", "background"} {
		h, key := newShareStateNode(t, policy)
		client, state := h.shard.persister, h.firstPartitionOf(kafka.ShareGroupStateTopic)
		expectLog := func(run *task.Task, start, end kafka.Offset) {
			run.Sleep(7 * time.Second)
			if l := state.Log; l.LogStartOffset() != start || l.LogEndOffset() != end {
				t.Errorf("%s: the log is [%d, %d), want [%d, %d)", policy, l.LogStartOffset(),
					l.LogEndOffset(), start, end)
			}
		}
		h.runTask(func(run *task.Task) {
			want := persister.State{StartOffset: 8, Ranges: []persister.Range{{First: 9, Last: 11}}}
			for start := range kafka.Offset(9) {
				client.Write(run, key, persister.Update{StartOffset: start, Ranges: want.Ranges})
			}
			expectLog(run, 10, 11) // one snapshot, which later passes do not rewrite

			h.shard.router.LostLeadership(state)
			if _, code := client.Read(run, key, 0); code != kafka.ErrCoordinatorNotAvailable {
				t.Errorf("%s: read without a coordinator: %v", policy, code)
			}
			h.shard.router.BecameLeader(state)
			if got, code := client.Read(run, key, 0); code != kafka.None || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: reloaded %+v, %v; want %+v", policy, got, code, want)
			}

			h.shard.cluster.SendToController(run, access.Self(),
				&kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{testTopic}, TimeoutMillis: 1000})
			expectLog(run, 12, 12)
			if code := client.Delete(run, []persister.Key{key})[0].Code; code != kafka.None {
				t.Errorf("%s: delete after the topic's deletion: %v", policy, code)
			}
		})
	}
}

// BenchmarkShareStateWrite measures a write to a local coordinator, on an in-memory disk.
func BenchmarkShareStateWrite(b *testing.B) {
	h, key := newShareStateNode(b, "background")
	b.ReportAllocs()
	b.ResetTimer()
	h.runTask(func(run *task.Task) {
		for i := range kafka.Offset(b.N) {
			if code := h.shard.persister.Write(run, key, persister.Update{StartOffset: i}); code != 0 {
				b.Error(code)
			}
		}
	})
}
