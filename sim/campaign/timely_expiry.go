package campaign

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// expiresWithin is how long expired data may remain: a few rounds of housekeeping, and a follower's
// fetch that waits.
const expiresWithin = 1500 * time.Millisecond

func (k *timekeeper) expires(t *task.Task, what string, gone func() bool) {
	k.within(t, "T-Expires", expiresWithin, what, gone)
}

// expiresWhenIdle checks that something new outlives half of idleExpiry but not all of it.
// The broker that holds it may restart in between.
func (k *timekeeper) expiresWhenIdle(t *task.Task, what string, holder *node, gone func() bool) {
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
func (k *timekeeper) stores(n *node, value []byte) bool {
	for _, dir := range n.Disk().Names("") {
		if strings.HasPrefix(dir, k.topic.name+"-") &&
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
func (k *timekeeper) writeDoomed(t *task.Task, key []byte) (gone func() bool) {
	value := []byte("this value must disappear")
	k.write(t, k.record(key, value))
	k.within(t, "T-Expires", respondsWithin, "a new record is on all replicas",
		k.onAllReplicas(func(n *node) bool { return k.stores(n, value) }))
	return k.onAllReplicas(func(n *node) bool { return !k.stores(n, value) })
}

// checkRetention expires a record by time or by size. It must leave the disk of every replica.
func (k *timekeeper) checkRetention(t *task.Task) {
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
func (k *timekeeper) checkCompaction(t *task.Task) {
	lag := kmsg.StringPtr(fmt.Sprint(idleExpiry.Milliseconds()))
	k.alterTopic(t, config.CleanupPolicy, kmsg.StringPtr(config.CleanupCompact))
	k.alterTopic(t, config.MaxCompactionLagMs, lag)
	k.alterTopic(t, config.MinCompactionLagMs, lag)
	gone := k.writeDoomed(t, []byte("key"))
	k.write(t, k.record([]byte("key"), []byte("newer")))
	k.expiresWhenIdle(t, "an overwritten value", k.leaderNode(), gone)
}

// checkProducerExpiry has an idempotent producer write once. Every replica must drop its state.
func (k *timekeeper) checkProducerExpiry(t *task.Task) {
	const id = kafka.ProducerID(1 << 40)
	b, _ := k.run.builder.Build(client.Origin{},
		client.Shape{Records: 1, Timestamp: k.world.Clock.Wall()}, client.Producer{ID: id})
	k.write(t, b)
	k.expiresWhenIdle(t, "the state of a producer", k.leaderNode(), k.onAllReplicas(
		func(n *node) bool { return !n.Replica(k.topic.name, 0).Log.KnowsProducer(id) }))
}

// checkOffsetExpiry commits an offset for a group without members.
func (k *timekeeper) checkOffsetExpiry(t *task.Task) {
	name := k.topic.name
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Version, commit.Group = 7, name
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: name,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1, LeaderEpoch: -1}}}}
	_, coordinator := k.coordinate(t, k.client.Coordinator, commit)
	fetch := kmsg.NewPtrOffsetFetchRequest()
	fetch.Version, fetch.Group = 5, name
	k.expiresWhenIdle(t, "a committed offset", coordinator, func() bool {
		response, _ := k.coordinate(t, k.client.Coordinator, fetch)
		return len(response.(*kmsg.OffsetFetchResponse).Topics) == 0
	})
}

// checkTransactionExpiry abandons a transaction. It must be aborted after its timeout, and its
// transactional ID must expire later.
func (k *timekeeper) checkTransactionExpiry(t *task.Task) {
	const timeout = time.Second
	name := k.topic.name
	start := kmsg.NewPtrInitProducerIDRequest()
	start.Version, start.TransactionalID = 4, &name
	start.TransactionTimeoutMillis = int32(timeout.Milliseconds())
	response, coordinator := k.coordinate(t, k.client.TransactionCoordinator, start)
	producer := response.(*kmsg.InitProducerIDResponse)
	b := batch.NewBuilder().Producer(kafka.ProducerID(producer.ProducerID),
		kafka.ProducerEpoch(producer.ProducerEpoch), 0).Transactional()
	b.Append(k.world.Clock.Wall(), nil, nil)
	offset := k.write(t, b.Build())
	k.mayRestart(t, coordinator)
	k.within(t, "T-Expires", timeout+expiresWithin, "an abandoned transaction is aborted",
		k.onAllReplicas(func(n *node) bool { return n.Replica(name, 0).LastStableOffset() > offset }))
	t.Sleep(housekeeping) // the coordinator records the end after the markers
	describe := kmsg.NewPtrDescribeTransactionsRequest()
	describe.TransactionalIDs = []string{name}
	k.expiresWhenIdle(t, "a transactional ID", coordinator, func() bool {
		response, _ := k.coordinate(t, k.client.TransactionCoordinator, describe)
		state := response.(*kmsg.DescribeTransactionsResponse).TransactionStates[0]
		return kafka.ErrorCode(state.ErrorCode) == kafka.ErrTransactionalIDNotFound
	})
}

// coordinate retries a request until the coordinator for the topic's name has handled it.
func (k *timekeeper) coordinate(t *task.Task, find func(*task.Task, string, int16) *client.Conn,
	request kmsg.Request) (response kmsg.Response, coordinator *node) {
	for ; ; t.Sleep(client.RetryPause) {
		conn := find(t, k.topic.name, 3)
		if conn == nil {
			continue
		}
		_, response = conn.Call(t, request)
		conn.Close()
		if response != nil && !hasCode(valueOf(response), isNoCoordinator) {
			return response, k.run.cluster.Node(conn.Broker())
		}
	}
}

// checkTopicDeletion deletes the topic. Its directories must disappear.
func (k *timekeeper) checkTopicDeletion(t *task.Task) {
	if k.run.shape.traits.keepsTopics {
		return
	}
	k.delete(t)
	k.expires(t, "the directories of the deleted topic are gone", func() bool {
		return !k.run.cluster.any(func(n *node) bool {
			return slices.ContainsFunc(n.Disk().Names(""),
				func(dir string) bool { return strings.HasPrefix(dir, k.topic.name+"-") })
		})
	})
}
