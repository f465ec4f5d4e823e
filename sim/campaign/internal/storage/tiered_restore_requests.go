package storage

import (
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
)

// The requests with which the restorer prepares a topic.

const (
	// transactionTimeoutMillis ends a transaction that the restorer has lost track of.
	transactionTimeoutMillis = 5000
	// coordinatorTimeout is how long a request to a transaction coordinator is retried.
	coordinatorTimeout = 2 * time.Second
)

// transactor is a transactional producer. Each of its transactions has one record.
type transactor struct {
	name  string
	id    int64
	epoch int16
	// value is that of the open transaction, or empty. written is set if it was acknowledged.
	value   string
	written bool
}

// create creates a topic with one or two batches in each segment.
func (c *restorer) create(t *task.Task, name string) {
	c.status = "creates topic " + name
	c.topic = harness.Topic{Name: name, Partitions: 1 + int32(c.draw.Below(2))}
	policy := config.CleanupDelete
	if c.draw.OneIn(4) {
		policy = config.CleanupCompact
	}
	settings := harness.Entries([][2]string{
		{config.RemoteStorageEnable, "true"}, {config.CleanupPolicy, policy},
		{config.LocalRetentionBytes, []string{"0", "-2", "-2"}[c.draw.Below(3)]},
		{config.RetentionBytes, "-1"}, {config.RetentionMs, "-1"}, {config.SegmentMs, "1"},
		{config.UncleanLeaderElection, "false"}, {config.MinInsyncReplicas, "1"},
		{"message.timestamp.after.max.ms", fmt.Sprint(math.MaxInt64)},
		{"index.interval.bytes", "0"}, {config.SegmentIndexBytes, "24"}})
	replicas := int16(min(3, c.Run.Shape.Nodes))
	for ; !clients.FindTopic(c.Actor, t, name, &c.topic.ID); t.Sleep(restorePause) {
		c.Call(t, harness.CreateTopic(name, c.topic.Partitions, replicas, settings...))
	}
}

// createPlaceholder makes one attempt to create an empty topic that the restore must replace.
func (c *restorer) createPlaceholder(t *task.Task) {
	c.Call(t, harness.CreateTopic(c.topic.Name, 2, int16(min(3, c.Run.Shape.Nodes))))
}

// fill waits for an upload of each partition, and then writes what may or may not be uploaded:
// plain records, and transactions that overlap and may stay open.
func (c *restorer) fill(t *task.Task) {
	c.status = "waits for an upload of topic " + c.topic.Name
	for i := range c.topic.Partitions {
		for !c.isUploaded(i) {
			if c.paused { // a restore keeps the setting
				clients.ConfigureTopic(c.Actor, t, c.topic.Name,
					[][2]string{{config.RemoteLogCopyDisable, "false"}})
			}
			c.produce(t, i, c.newValue(true), nil)
			t.Sleep(c.Run.Shape.Tiering.TaskInterval)
		}
	}
	for range 2 + c.draw.Below(8) {
		partition := int32(c.draw.Below(uint64(c.topic.Partitions)))
		i := c.draw.Below(uint64(len(c.producers)))
		switch p, kind := &c.producers[i], c.draw.Below(14); {
		case kind == 0:
			c.CallLeader(t, c.topic.Partition(partition), &kmsg.DeleteRecordsRequest{TimeoutMillis: 100,
				Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: c.topic.Name,
					Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition,
						Offset: 1}}}}})
		case kind == 1:
			c.paused = true
			clients.ConfigureTopic(c.Actor, t, c.topic.Name, [][2]string{{config.LocalRetentionBytes,
				"-2"},
				{config.RemoteLogCopyDisable, fmt.Sprint(!c.draw.OneIn(3))}})
		case kind < 4:
			c.produce(t, partition, c.newValue(true), nil)
		case p.value == "":
			p.name = fmt.Sprint(restoredPrefix, i)
			c.begin(t, p, partition)
		default:
			c.end(t, p, c.draw.OneIn(2))
		}
	}
	for i := range c.producers {
		if !c.draw.OneIn(4) {
			c.end(t, &c.producers[i], c.draw.OneIn(2))
		}
	}
	t.Sleep(time.Duration(c.draw.Below(4)) * c.Run.Shape.Tiering.TaskInterval)
}

// isUploaded reports whether the topic has uploaded to a partition, and is known to the janitor.
func (c *restorer) isUploaded(partition int32) bool {
	dir := remote.PartitionPrefix(c.topic.Partition(partition))
	p := c.workload.partitions[dir]
	return p != nil && p.End > p.RestoredEnd && c.workload.topic(dir).State == remote.Live
}

func (c *restorer) newValue(visible bool) string {
	c.Count++
	value := fmt.Sprint("value-", c.Count)
	c.visible[value] = visible
	return value
}

// produce sends a record once, in p's transaction unless p is nil. It returns its offset, or
// NoOffset. The key is the value, so compaction keeps the record.
func (c *restorer) produce(t *task.Task, partition int32, value string,
	p *transactor) kafka.Offset {
	b, q := batch.NewBuilder(), harness.NewProduce(check.AcksAll)
	if p != nil {
		b = b.Producer(kafka.ProducerID(p.id), kafka.ProducerEpoch(p.epoch), 0).Transactional()
	}
	b.Append(c.World.Clock.Wall(), []byte(value), []byte(value))
	q.Add(&c.topic, partition, b.Build())
	if q.Version = harness.ProduceWithID; p != nil {
		q.Version, q.TransactionID = 11, &p.name // the last one with AddPartitionsToTxn
	}
	_, response := c.CallLeader(t, c.topic.Partition(partition), &q.ProduceRequest)
	if reply, ok := response.(*kmsg.ProduceResponse); ok {
		if part := harness.ProduceResult(reply, &c.topic, partition); part != nil &&
			part.ErrorCode == 0 {
			return kafka.Offset(part.BaseOffset)
		}
	}
	c.Client.Refresh()
	return kafka.NoOffset
}

func (c *restorer) begin(t *task.Task, p *transactor, partition int32) {
	q := kmsg.NewPtrInitProducerIDRequest()
	q.TransactionalID, q.TransactionTimeoutMillis = &p.name, transactionTimeoutMillis
	if !c.coordinate(t, p, q) {
		return
	}
	p.value = c.newValue(false)
	p.written = c.coordinate(t, p, &kmsg.AddPartitionsToTxnRequest{TransactionalID: p.name,
		ProducerID: p.id, ProducerEpoch: p.epoch, Topics: []kmsg.AddPartitionsToTxnRequestTopic{
			{Topic: c.topic.Name, Partitions: []int32{partition}}}}) &&
		c.produce(t, partition, p.value, p) >= 0
}

// end ends p's transaction, if it has one.
func (c *restorer) end(t *task.Task, p *transactor, commit bool) {
	if p.value == "" {
		return
	}
	if commit = commit && p.written; commit {
		delete(c.visible, p.value)
	}
	if c.coordinate(t, p, &kmsg.EndTxnRequest{TransactionalID: p.name, ProducerID: p.id,
		ProducerEpoch: p.epoch, Commit: commit}) {
		c.visible[p.value] = commit
	}
	p.value = ""
}

// coordinate sends a request to p's coordinator, with retries, and reports success.
func (c *restorer) coordinate(t *task.Task, p *transactor, q kmsg.Request) bool {
	for deadline := t.Now().Plus(coordinatorTimeout); t.Now() < deadline; t.Sleep(restorePause) {
		conn := c.Client.TransactionCoordinator(t, p.name, 3)
		if conn == nil {
			continue
		}
		_, response := conn.Call(t, q)
		conn.Close()
		code := int16(kafka.ErrNetworkException)
		switch r := response.(type) {
		case *kmsg.InitProducerIDResponse:
			code, p.id, p.epoch = r.ErrorCode, r.ProducerID, r.ProducerEpoch
		case *kmsg.AddPartitionsToTxnResponse:
			code = r.Topics[0].Partitions[0].ErrorCode
		case *kmsg.EndTxnResponse:
			code = r.ErrorCode
		}
		if code == 0 || !harness.IsRetriableInTxn(kafka.ErrorCode(code)) {
			return code == 0
		}
	}
	return false
}

// delete retries the deletion of a topic until it is acknowledged.
func (c *restorer) delete(t *task.Task, id kafka.TopicID) {
	c.status = "deletes topic " + c.topic.Name
	for ; ; t.Sleep(restorePause) {
		_, response := c.Call(t, &kmsg.DeleteTopicsRequest{Version: 6,
			TimeoutMillis: harness.AdminTimeoutMillis,
			Topics:        []kmsg.DeleteTopicsRequestTopic{{TopicID: id}}})
		if reply, ok := response.(*kmsg.DeleteTopicsResponse); ok && len(reply.Topics) == 1 {
			switch kafka.ErrorCode(reply.Topics[0].ErrorCode) {
			case kafka.None, kafka.ErrUnknownTopicID:
				return
			}
		}
	}
}
