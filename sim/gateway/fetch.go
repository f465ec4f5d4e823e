package gateway

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/order"
	"odradek/core/task"
)

// fetchWait is the maximum wait time of a Fetch. The first fetch of a newly assigned partition may
// be delayed this long, because the reader keeps only one Fetch in flight per broker.
const fetchWait = 100 * time.Millisecond

// readCommitted is the isolation level of a Fetch.
const readCommitted = 1

// startFetches starts a task for each idle broker that leads a partition without prefetched data.
func (r *reader) startFetches() {
	needsFetch := func(c *cursor) bool { return !c.paused && !c.fetching && c.fetched == nil }
	for _, first := range r.cursors {
		if !needsFetch(first) {
			continue
		}
		to := r.leaderOf(first)
		if r.busy[to] {
			continue
		}
		var cursors []*cursor
		for _, c := range r.cursors {
			if needsFetch(c) && r.leaderOf(c) == to {
				c.fetching = true
				cursors = append(cursors, c)
			}
		}
		r.busy[to] = true
		r.task.Loop().Spawn("fetch", func(t *task.Task) {
			if to == "" {
				r.findLeaders(r.newTransport(t), cursors)
			} else {
				r.fetch(r.newTransport(t), to, cursors)
			}
			for _, c := range cursors {
				c.fetching = false
			}
			r.busy[to] = false
			r.wake.Broadcast()
		})
	}
}

// leaderOf returns the address of the cached leader, or "" if there is none for the cursor's topic.
func (r *reader) leaderOf(c *cursor) env.Address {
	if l := r.router.leaders[c.TopicPartition]; !c.pinned() || l.topicID == c.topicID {
		return l.address
	}
	return ""
}

func (c *cursor) pinned() bool { return c.topicID != [16]byte{} }

// findLeaders refreshes the metadata once, after a backoff.
func (r *reader) findLeaders(t *transport, cursors []*cursor) {
	t.Sleep(backoffMax / 2)
	for _, c := range cursors {
		l, err := r.router.leader(t, c.TopicPartition)
		if err == nil && c.pinned() && l.topicID != c.topicID {
			err = kerr.UnknownTopicOrPartition
		}
		if c.pinned() && errors.Is(err, kerr.UnknownTopicOrPartition) && r.deleted(t, c) {
			err = gateway.ErrUnknownTopic
		}
		if err != nil {
			r.fail(c, err)
			return
		}
	}
}

// deleted reports whether no live broker knows the cursor's topic ID. One broker's metadata may be
// stale.
func (r *reader) deleted(t *transport, c *cursor) bool {
	live, err := r.router.metadata(t, allTopics())
	if err != nil {
		return false
	}
	for _, b := range live.Brokers {
		m, err := call[*kmsg.MetadataResponse](t, address(b.Host, b.Port), allTopics())
		if err != nil || describe(m, c.Topic).ID == c.topicID {
			return false
		}
	}
	return len(live.Brokers) > 0
}

// fail invalidates a partition's leader, and queues the error for Poll if it is permanent.
func (r *reader) fail(c *cursor, err error) {
	r.interrupt(c)
	if err = r.router.check(c.TopicPartition, err); !gateway.Retriable(err) {
		c.fetched = &gateway.Batch{TopicPartition: c.TopicPartition, Next: c.position, Err: err}
	}
}

// interrupt records that the cursor's next fetch may find another log than the earlier ones.
func (r *reader) interrupt(c *cursor) {
	c.interrupted = r.config.Contiguous && c.lastStableOffset >= 0
}

func (r *reader) fetch(t *transport, to env.Address, cursors []*cursor) {
	q, requestedAt := r.request(cursors), r.Now()
	response, err := call[*kmsg.FetchResponse](t, to, q)
	if err == nil {
		err = gateway.CodeError(response.ErrorCode)
	}
	if err != nil {
		for _, c := range cursors {
			r.fail(c, err)
		}
		return
	}
	for _, topic := range response.Topics {
		for _, requested := range q.Topics {
			if topic.Topic == "" && topic.TopicID == requested.TopicID {
				topic.Topic = requested.Topic
			}
		}
		for i := range topic.Partitions {
			part := &topic.Partitions[i]
			at, _ := slices.BinarySearchFunc(cursors,
				gateway.TopicPartition{Topic: topic.Topic, Partition: part.Partition}, (*cursor).Compare)
			if c := cursors[at]; part.ErrorCode != 0 {
				r.fail(c, gateway.CodeError(part.ErrorCode))
			} else if c.interrupted {
				c.fetched = &gateway.Batch{
					TopicPartition: c.TopicPartition, Next: c.position, Err: gateway.ErrInterrupted}
			} else if err := c.decode(part, requestedAt); err != nil {
				r.options.Violation(fmt.Sprintf("decode the records of %v: %v", c.TopicPartition, err))
			}
		}
	}
}

func (r *reader) request(cursors []*cursor) *kmsg.FetchRequest {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.IsolationLevel, q.SessionEpoch = 12, readCommitted, -1
	if slices.ContainsFunc(cursors, (*cursor).pinned) {
		q.Version = 13 // identifies topics by ID
	}
	q.MinBytes, q.MaxBytes, q.MaxWaitMillis = 1, r.config.FetchBytesMax, millis(fetchWait)
	for _, c := range cursors {
		if c.lastStableOffset < 0 {
			q.MaxWaitMillis = 0
		}
		if len(q.Topics) == 0 || q.Topics[len(q.Topics)-1].Topic != c.Topic {
			q.Topics = append(q.Topics, kmsg.FetchRequestTopic{Topic: c.Topic,
				TopicID: cmp.Or(c.topicID, r.router.leaders[c.TopicPartition].topicID)})
		}
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset = c.Partition, c.position
		p.PartitionMaxBytes = r.config.PartitionBytesMax
		p.CurrentLeaderEpoch = r.router.leaders[c.TopicPartition].epoch
		if c.leaderEpoch != p.CurrentLeaderEpoch {
			c.leaderEpoch = p.CurrentLeaderEpoch
			r.interrupt(c)
		}
		topic := &q.Topics[len(q.Topics)-1]
		topic.Partitions = append(topic.Partitions, p)
	}
	return q
}

// decode keeps the committed records of a response for Poll.
func (c *cursor) decode(part *kmsg.FetchResponseTopicPartition, requestedAt time.Time) (err error) {
	c.lastStableOffset = part.LastStableOffset
	upcoming := part.AbortedTransactions
	order.SortStable(upcoming, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	aborted := map[int64]bool{} // producer IDs in an aborted transaction, until its marker
	for rest := part.RecordBatches; len(rest) > 0 && err == nil; {
		var b batch.Batch
		if b, rest, err = batch.Next(rest); err != nil {
			return err
		}
		for len(upcoming) > 0 && upcoming[0].FirstOffset <= int64(b.LastOffset()) {
			aborted[upcoming[0].ProducerID] = true
			upcoming = upcoming[1:]
		}
		if c.fetched == nil {
			c.fetched = &gateway.Batch{TopicPartition: c.TopicPartition, Next: c.position,
				LastStableOffset: part.LastStableOffset, RequestedAt: requestedAt}
		}
		c.fetched.GapEnd = max(c.fetched.GapEnd, gateway.GapEnd(b, c.fetched.Next))
		if c.transactions {
			c.fetched.Transactions = gateway.AppendProduced(c.fetched.Transactions, b)
		}
		c.fetched.Next = int64(b.NextOffset())
		c.fetched.LeaderEpoch = int32(b.LeaderEpoch())
		if b.IsControl() {
			if _, kind, ok := batch.ReadEnd(b); ok && kind == batch.Abort {
				delete(aborted, int64(b.ProducerID()))
			}
		} else if !aborted[int64(b.ProducerID())] {
			err = c.appendRecords(b)
		}
	}
	return err
}

func (c *cursor) appendRecords(b batch.Batch) error {
	records := b.Records(batch.Limits{})
	for records.Next() {
		one := records.Record()
		r := gateway.Record{Key: bytes.Clone(one.Key), Value: bytes.Clone(one.Value),
			Timestamp: int64(b.Timestamp(one)), Offset: int64(b.Offset(one))}
		for _, h := range one.Headers {
			r.Headers = append(r.Headers, gateway.Header{Key: h.Key, Value: bytes.Clone(h.Value)})
		}
		if r.Offset >= c.position {
			c.fetched.Records = append(c.fetched.Records, r)
		}
	}
	return records.Err()
}
