package scenarios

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
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/client"
)

// expiresWithin is how long expired data may remain: a few rounds of housekeeping plus a follower's
// fetch wait.
const expiresWithin = 1500 * time.Millisecond

// Rule T-Expires: Expired state is removed within 1.5 s, and not early. This covers records past
// retention, overwritten values, deleted topics, producer state, committed offsets, open
// transactions and transactional IDs.
func (c *checker) expires(t *task.Task, what string, gone func() bool) {
	c.within(t, "T-Expires", expiresWithin, what, gone)
}

// expiresWhenIdle checks that newly created state still exists after half of shape.IdleExpiry, and
// is gone after the whole of shape.IdleExpiry. holder, the broker that has the state, may be
// restarted in between.
func (c *checker) expiresWhenIdle(t *task.Task, what string, holder *harness.Node,
	gone func() bool) {
	c.advanceClocks(shape.IdleExpiry / 2)
	c.mayRestart(t, holder)
	t.Sleep(2 * timelinessHousekeeping)
	if gone() {
		c.violates("T-Expires", "%s expires after half of its lifetime", what)
	}
	c.advanceClocks(shape.IdleExpiry / 2)
	c.expires(t, what+" has expired", gone)
}

// stores reports whether any file of the topic on a broker's disk contains a value, or is about to.
func (c *checker) stores(n *harness.Node, value []byte) bool {
	if r := n.Replica(c.Topic.Name, 0); r != nil && bytes.Contains(r.Log.Unwritten(), value) {
		return true
	}
	for _, dir := range n.Disk().Names("") {
		if strings.HasPrefix(dir, c.Topic.Name+"-") &&
			slices.ContainsFunc(n.Disk().Names(dir), func(name string) bool {
				contents, _ := n.Disk().Contents(dir + "/" + name)
				return bytes.Contains(contents, value)
			}) {
			return true
		}
	}
	return false
}

// writeExpiring writes a record, and returns a condition that holds once no replica stores it.
func (c *checker) writeExpiring(t *task.Task, key []byte) (gone func() bool) {
	value := []byte("this value must disappear")
	c.write(t, c.record(key, value))
	c.within(t, "T-Expires", harness.LatencyMax, "a new record is on all replicas",
		c.onAllReplicas(func(n *harness.Node) bool { return c.stores(n, value) }))
	return c.onAllReplicas(func(n *harness.Node) bool { return !c.stores(n, value) })
}

// checkRetention expires a record by time or by size. The record must then disappear from the disk
// of every replica.
func (c *checker) checkRetention(t *task.Task) {
	gone := c.writeExpiring(t, nil)
	if c.draw.OneIn(2) {
		scope, undo := c.apply(t, dynamicSetting{config.RetentionBytes, "log.retention.bytes", "0"})
		c.expires(t, "no replica stores a record beyond the retention.bytes of "+scope, gone)
		undo()
		return
	}
	scope, undo := c.apply(t, dynamicSetting{config.RetentionMs, "log.retention.ms",
		fmt.Sprint(shape.IdleExpiry.Milliseconds())})
	c.expiresWhenIdle(t, "a record under the retention.ms of "+scope, c.leaderNode(), gone)
	undo()
}

// checkCompaction overwrites a key. The old value must be gone after max.compaction.lag.ms.
func (c *checker) checkCompaction(t *task.Task) {
	lag := kmsg.StringPtr(fmt.Sprint(shape.IdleExpiry.Milliseconds()))
	c.alterTopic(t, config.CleanupPolicy, kmsg.StringPtr(config.CleanupCompact))
	c.alterTopic(t, config.MaxCompactionLagMs, lag)
	c.alterTopic(t, config.MinCompactionLagMs, lag)
	gone := c.writeExpiring(t, []byte("key"))
	c.write(t, c.record([]byte("key"), []byte("newer")))
	c.expiresWhenIdle(t, "an overwritten value", c.leaderNode(), gone)
}

// checkProducerExpiry writes once as an idempotent producer. Every replica must expire the producer
// state.
func (c *checker) checkProducerExpiry(t *task.Task) {
	const id = kafka.ProducerID(1 << 40)
	b, _ := c.Run.Builder.Build(client.Origin{},
		client.Shape{Records: 1, Timestamp: c.World.Clock.Wall()}, client.Producer{ID: id})
	c.write(t, b)
	c.expiresWhenIdle(t, "the state of a producer", c.leaderNode(), c.onAllReplicas(
		func(n *harness.Node) bool { return !n.Replica(c.Topic.Name, 0).Log.KnowsProducer(id) }))
}

// checkOffsetExpiry commits an offset for a group without members.
func (c *checker) checkOffsetExpiry(t *task.Task) {
	name := c.Topic.Name
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Version, commit.Group = 7, name
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: name,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1, LeaderEpoch: -1}}}}
	_, coordinator := c.coordinate(t, c.Client.Coordinator, commit)
	fetch := kmsg.NewPtrOffsetFetchRequest()
	fetch.Version, fetch.Group = 5, name
	c.expiresWhenIdle(t, "a committed offset", coordinator, func() bool {
		response, _ := c.coordinate(t, c.Client.Coordinator, fetch)
		return len(response.(*kmsg.OffsetFetchResponse).Topics) == 0
	})
}

// checkTransactionExpiry abandons a transaction. It must be aborted after its timeout, and its
// transactional ID must expire later.
func (c *checker) checkTransactionExpiry(t *task.Task) {
	const timeout = time.Second
	name := c.Topic.Name
	start := kmsg.NewPtrInitProducerIDRequest()
	start.Version, start.TransactionalID = 4, &name
	start.TransactionTimeoutMillis = int32(timeout.Milliseconds())
	response, coordinator := c.coordinate(t, c.Client.TransactionCoordinator, start)
	producer := response.(*kmsg.InitProducerIDResponse)
	b := batch.NewBuilder().Producer(kafka.ProducerID(producer.ProducerID),
		kafka.ProducerEpoch(producer.ProducerEpoch), 0).Transactional()
	b.Append(c.World.Clock.Wall(), nil, nil)
	offset := c.write(t, b.Build())
	c.mayRestart(t, coordinator)
	c.within(t, "T-Expires", timeout+expiresWithin, "an abandoned transaction is aborted",
		c.onAllReplicas(func(n *harness.Node) bool {
			return n.Replica(name, 0).LastStableOffset() > offset
		}))
	// wait for the coordinator to record the completed abort, which follows the markers
	t.Sleep(timelinessHousekeeping)
	describe := kmsg.NewPtrDescribeTransactionsRequest()
	describe.TransactionalIDs = []string{name}
	c.expiresWhenIdle(t, "a transactional ID", coordinator, func() bool {
		response, _ := c.coordinate(t, c.Client.TransactionCoordinator, describe)
		state := response.(*kmsg.DescribeTransactionsResponse).TransactionStates[0]
		return kafka.ErrorCode(state.ErrorCode) == kafka.ErrTransactionalIDNotFound
	})
}

// coordinate retries a request until the coordinator has handled it. The topic's name serves as the
// group ID or transactional ID.
func (c *checker) coordinate(t *task.Task, find func(*task.Task, string, int16) *client.Conn,
	request kmsg.Request) (response kmsg.Response, coordinator *harness.Node) {
	for ; ; t.Sleep(client.RetryPause) {
		conn := find(t, c.Topic.Name, 3)
		if conn == nil {
			continue
		}
		_, response = conn.Call(t, request)
		conn.Close()
		if response != nil && !harness.HasCode(response, harness.IsNoCoordinator) {
			return response, c.Run.Cluster.Node(conn.Broker())
		}
	}
}

// checkTopicDeletion deletes the topic. Its directories must disappear.
func (c *checker) checkTopicDeletion(t *task.Task) {
	if c.Run.Shape.Traits.DeletionDisabled {
		return
	}
	c.Delete(t)
	c.expires(t, "the directories of the deleted topic are gone", func() bool {
		return !c.Run.Cluster.Any(func(n *harness.Node) bool {
			return slices.ContainsFunc(n.Disk().Names(""),
				func(dir string) bool { return strings.HasPrefix(dir, c.Topic.Name+"-") })
		})
	})
}
