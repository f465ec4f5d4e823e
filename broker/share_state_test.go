package broker

import (
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/broker/internal/persister"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// runTask runs fn to completion, skipping the time in which the node is idle.
func (n *testNode) runTask(fn func(*task.Task)) {
	n.t.Helper()
	running, deadline := n.loop.Spawn("test", fn), n.loop.Now().Plus(time.Minute)
	for n.runUntilIdle(); running.Alive(); n.runUntilIdle() {
		if n.loop.NextDeadline() > deadline {
			n.t.Fatal("the task did not finish")
		}
		n.loop.Turn(max(n.loop.Now(), n.loop.NextDeadline()))
	}
}

// firstPartitionOf returns partition 0 of a topic.
func (n *testNode) firstPartitionOf(topic string) *partitions.Hosted {
	id, _ := n.shard.partitions.PartitionNamed(topic, 0)
	return n.shard.partitions.Get(id)
}

func newShareStateNode(t testing.TB, policy string) (*testNode, persister.Key) {
	n := newTestNode(t, 1, config.Entry{Name: config.ShareTopicPartitions, Value: "1"},
		config.Entry{Name: config.SharePruneIntervalMs, Value: "2000"},
		config.Entry{Name: "flush.policy", Value: policy})
	key := persister.Key{Group: "a:b", Partition: kafka.TopicPartition{Topic: n.topic}}
	n.runTask(func(run *task.Task) {
		results := n.shard.persister.Initialize(run, []persister.Initialization{{Key: key}})
		if results[0].Code != kafka.None {
			t.Errorf("initialize: %v", results[0].Code)
		}
	})
	return n, key
}

func TestShareStateIsPrunedAndRemovedWithItsTopic(t *testing.T) {
	for _, policy := range []string{"durable", "background"} {
		n, key := newShareStateNode(t, policy)
		client, state := n.shard.persister, n.firstPartitionOf(kafka.ShareGroupStateTopic)
		expectLog := func(run *task.Task, start, end kafka.Offset) {
			run.Sleep(7 * time.Second)
			if l := state.Log; l.LogStartOffset() != start || l.LogEndOffset() != end {
				t.Errorf("%s: the log is [%d, %d), want [%d, %d)", policy, l.LogStartOffset(),
					l.LogEndOffset(), start, end)
			}
		}
		n.runTask(func(run *task.Task) {
			want := persister.State{StartOffset: 8, Ranges: []persister.Range{{First: 9, Last: 11}}}
			for start := range kafka.Offset(9) {
				client.Write(run, key, persister.Update{StartOffset: start, Ranges: want.Ranges})
			}
			expectLog(run, 10, 11) // pruning deletes all but one snapshot of the share state

			n.shard.router.LostLeadership(state)
			if _, code := client.Read(run, key, 0); code != kafka.ErrCoordinatorNotAvailable {
				t.Errorf("%s: read without a coordinator: %v", policy, code)
			}
			n.shard.router.BecameLeader(state)
			if got, code := client.Read(run, key, 0); code != kafka.None || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: reloaded %+v, %v; want %+v", policy, got, code, want)
			}

			n.shard.cluster.SendToController(run, authorize.Self(),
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
	n, key := newShareStateNode(b, "background")
	b.ReportAllocs()
	b.ResetTimer()
	n.runTask(func(run *task.Task) {
		for i := range kafka.Offset(b.N) {
			if code := n.shard.persister.Write(run, key, persister.Update{StartOffset: i}); code != 0 {
				b.Error(code)
			}
		}
	})
}
