package timeliness

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/client"
)

// expiresWithin is how long expired data may remain: a few rounds of housekeeping, and a follower's
// fetch that waits.
const expiresWithin = 1500 * time.Millisecond

func (k *checker) expires(t *task.Task, what string, gone func() bool) {
	k.within(t, "T-Expires", expiresWithin, what, gone)
}

// expiresWhenIdle checks that something new outlives half of idleExpiry but not all of it.
// The broker that holds it may restart in between.
func (k *checker) expiresWhenIdle(t *task.Task, what string, holder *harness.Node,
	gone func() bool) {
	k.advanceClocks(idleExpiry / 2)
	k.mayRestart(t, holder)
	t.Sleep(2 * housekeeping)
	if gone() {
		k.violates("T-Expires", "%s expires after half of its lifetime", what)
	}
	k.advanceClocks(idleExpiry / 2)
	k.expires(t, what+" has expired", gone)
}

// stores reports whether any file of the topic on a broker's disk contains a value.
func (k *checker) stores(n *harness.Node, value []byte) bool {
	for _, dir := range n.Disk().Names("") {
		if strings.HasPrefix(dir, k.Topic.Name+"-") &&
			slices.ContainsFunc(n.Disk().Names(dir), func(name string) bool {
				contents, _ := n.Disk().Contents(dir + "/" + name)
				return bytes.Contains(contents, value)
			}) {
			return true
		}
	}
	return false
}

// writeDoomed writes a record, and returns a condition that holds once no replica stores it.
func (k *checker) writeDoomed(t *task.Task, key []byte) (gone func() bool) {
	value := []byte("this value must disappear")
	k.write(t, k.record(key, value))
	k.within(t, "T-Expires", harness.LatencyMax, "a new record is on all replicas",
		k.onAllReplicas(func(n *harness.Node) bool { return k.stores(n, value) }))
	return k.onAllReplicas(func(n *harness.Node) bool { return !k.stores(n, value) })
}

// checkRetention expires a record by time or by size. It must leave the disk of every replica.
func (k *checker) checkRetention(t *task.Task) {
	gone := k.writeDoomed(t, nil)
	if k.draw.OneIn(2) {
		scope, undo := k.apply(t, dynamicSetting{config.RetentionBytes, "log.retention.bytes", "0"})
		k.expires(t, "no replica stores a record beyond the retention.bytes of "+scope, gone)
		undo()
		return
	}
	scope, undo := k.apply(t, dynamicSetting{config.RetentionMs, "log.retention.ms",
		fmt.Sprint(idleExpiry.Milliseconds())})
	k.expiresWhenIdle(t, "a record under the retention.ms of "+scope, k.leaderNode(), gone)
	undo()
}

// checkCompaction overwrites a key. The old value must be gone after max.compaction.lag.ms.
func (k *checker) checkCompaction(t *task.Task) {
	lag := kmsg.StringPtr(fmt.Sprint(idleExpiry.Milliseconds()))
	k.alterTopic(t, config.CleanupPolicy, kmsg.StringPtr(config.CleanupCompact))
	k.alterTopic(t, config.MaxCompactionLagMs, lag)
	k.alterTopic(t, config.MinCompactionLagMs, lag)
	gone := k.writeDoomed(t, []byte("key"))
	k.write(t, k.record([]byte("key"), []byte("newer")))
	k.expiresWhenIdle(t, "an overwritten value", k.leaderNode(), gone)
}

// checkProducerExpiry has an idempotent producer write once. Every replica must drop its state.
func (k *checker) checkProducerExpiry(t *task.Task) {
	const id = kafka.ProducerID(1 << 40)
	b, _ := k.Run.Builder.Build(client.Origin{},
		client.Shape{Records: 1, Timestamp: k.World.Clock.Wall()}, client.Producer{ID: id})
	k.write(t, b)
	k.expiresWhenIdle(t, "the state of a producer", k.leaderNode(), k.onAllReplicas(
		func(n *harness.Node) bool { return !n.Replica(k.Topic.Name, 0).Log.KnowsProducer(id) }))
}

// checkOffsetExpiry commits an offset for a group without members.
func (k *checker) checkOffsetExpiry(t *task.Task) {
	name := k.Topic.Name
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Version, commit.Group = 7, name
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: name,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1, LeaderEpoch: -1}}}}
	_, coordinator := k.coordinate(t, k.Client.Coordinator, commit)
	fetch := kmsg.NewPtrOffsetFetchRequest()
	fetch.Version, fetch.Group = 5, name
	k.expiresWhenIdle(t, "a committed offset", coordinator, func() bool {
		response, _ := k.coordinate(t, k.Client.Coordinator, fetch)
		return len(response.(*kmsg.OffsetFetchResponse).Topics) == 0
	})
}

// checkTransactionExpiry abandons a transaction. It must be aborted after its timeout, and its
// transactional ID must expire later.
func (k *checker) checkTransactionExpiry(t *task.Task) {
	const timeout = time.Second
	name := k.Topic.Name
	start := kmsg.NewPtrInitProducerIDRequest()
	start.Version, start.TransactionalID = 4, &name
	start.TransactionTimeoutMillis = int32(timeout.Milliseconds())
	response, coordinator := k.coordinate(t, k.Client.TransactionCoordinator, start)
	producer := response.(*kmsg.InitProducerIDResponse)
	b := batch.NewBuilder().Producer(kafka.ProducerID(producer.ProducerID),
		kafka.ProducerEpoch(producer.ProducerEpoch), 0).Transactional()
	b.Append(k.World.Clock.Wall(), nil, nil)
	offset := k.write(t, b.Build())
	k.mayRestart(t, coordinator)
	k.within(t, "T-Expires", timeout+expiresWithin, "an abandoned transaction is aborted",
		k.onAllReplicas(func(n *harness.Node) bool {
			return n.Replica(name, 0).LastStableOffset() > offset
		}))
	t.Sleep(housekeeping) // the coordinator records the end after the markers
	describe := kmsg.NewPtrDescribeTransactionsRequest()
	describe.TransactionalIDs = []string{name}
	k.expiresWhenIdle(t, "a transactional ID", coordinator, func() bool {
		response, _ := k.coordinate(t, k.Client.TransactionCoordinator, describe)
		state := response.(*kmsg.DescribeTransactionsResponse).TransactionStates[0]
		return kafka.ErrorCode(state.ErrorCode) == kafka.ErrTransactionalIDNotFound
	})
}

// coordinate retries a request until the coordinator for the topic's name has handled it.
func (k *checker) coordinate(t *task.Task, find func(*task.Task, string, int16) *client.Conn,
	request kmsg.Request) (response kmsg.Response, coordinator *harness.Node) {
	for ; ; t.Sleep(client.RetryPause) {
		conn := find(t, k.Topic.Name, 3)
		if conn == nil {
			continue
		}
		_, response = conn.Call(t, request)
		conn.Close()
		if response != nil && !rpc.HasCode(response, rpc.IsNoCoordinator) {
			return response, k.Run.Cluster.Node(conn.Broker())
		}
	}
}

// checkTopicDeletion deletes the topic. Its directories must disappear.
func (k *checker) checkTopicDeletion(t *task.Task) {
	if k.Run.Shape.Traits.DeletionDisabled {
		return
	}
	k.Delete(t)
	k.expires(t, "the directories of the deleted topic are gone", func() bool {
		return !k.Run.Cluster.Any(func(n *harness.Node) bool {
			return slices.ContainsFunc(n.Disk().Names(""),
				func(dir string) bool { return strings.HasPrefix(dir, k.Topic.Name+"-") })
		})
	})
}
