package apprun

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/jepsen/history"
	"odradek/jepsen/history/recording"
	"odradek/sim/apprun/bridge"
)

// Values in requests.
const (
	consumerReplicaID = -1
	readCommitted     = 1
	latest            = -1
	earliest          = -2
)

// fetchConnection is the state of the fetches on a connection.
type fetchConnection struct {
	fetches int
	polls   map[fetchSource]poll
}

type fetchSource struct {
	topic     *capturedTopic
	partition int32
	isolation int8
}

// poll lasts from the first fetch at an offset to the first response with records or an error. An
// idle consumer thus adds nothing to the history. Fetch sessions need no state of their own,
// because an incremental fetch names each partition whose offset has changed.
type poll struct {
	recording.Operation
	offset int64
	// since is the number of its first fetch on the connection.
	since int
}

func (c *Capture) fetch(x *bridge.Exchange, request *kmsg.FetchRequest) {
	if request.ReplicaID != consumerReplicaID || request.ReplicaState.ID != consumerReplicaID {
		return
	}
	conn := c.connections[x.Connection()]
	if conn == nil {
		conn = &fetchConnection{polls: map[fetchSource]poll{}}
		c.connections[x.Connection()] = conn
	}
	conn.fetches++
	number := conn.fetches
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			from := fetchSource{c.resolve(t.Topic, t.TopicID), p.Partition, request.IsolationLevel}
			c.beginPoll(x.Process.Name, conn, from, p.FetchOffset)
		}
	}
	x.OnResponse(func() {
		for _, t := range x.Response.(*kmsg.FetchResponse).Topics {
			for _, p := range t.Partitions {
				from := fetchSource{c.resolve(t.Topic, t.TopicID), p.Partition, request.IsolationLevel}
				open, found := conn.polls[from]
				if found && open.since <= number && c.endPoll(open, p) {
					delete(conn.polls, from)
				}
			}
		}
	})
}

func (c *Capture) beginPoll(process string, conn *fetchConnection, from fetchSource, offset int64) {
	if open, found := conn.polls[from]; found {
		if open.offset == offset {
			return
		}
		open.Fail("the consumer has moved to another offset")
		delete(conn.polls, from)
	}
	if from.topic == nil || from.partition < 0 || offset < 0 {
		return
	}
	call := from.topic.call(process, from.partition)
	call.Offset = &offset
	if from.isolation == readCommitted {
		call.Isolation = history.ReadCommitted
	}
	conn.polls[from] = poll{c.recorder.Invoke(history.Poll, call), offset, conn.fetches}
}

// endPoll completes a poll unless the result is empty, and reports whether it did.
func (c *Capture) endPoll(p poll, result kmsg.FetchResponseTopicPartition) bool {
	page, err := c.decodePage(p.offset, result)
	switch {
	case result.ErrorCode != 0:
		p.Fail(kafka.ErrorCode(result.ErrorCode).String())
	case err != nil:
		p.Fail(err.Error())
		c.recorder.Incomplete(fmt.Sprintf("decode a fetched batch: %v", err))
	case page.Next == p.offset:
		return false
	default:
		p.OK(page.Result())
	}
	return true
}

// decodePage returns the records that a consumer delivers to its application.
func (c *Capture) decodePage(offset int64,
	result kmsg.FetchResponseTopicPartition) (recording.Page, error) {
	page := recording.Page{Next: offset, Start: result.LogStartOffset, End: result.HighWatermark}
	aborted := slices.Clone(result.AbortedTransactions)
	for b := range bridge.Batches(result.RecordBatches) {
		page.Next = max(page.Next, int64(b.NextOffset()))
		covers := func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
			return t.ProducerID == int64(b.ProducerID()) && t.FirstOffset <= int64(b.LastOffset())
		}
		if b.IsControl() {
			aborted = slices.DeleteFunc(aborted, covers)
			continue
		}
		if b.IsTransactional() && slices.ContainsFunc(aborted, covers) {
			continue
		}
		err := c.eachRecord(b, func(r batch.Record) {
			if at := int64(b.Offset(r)); at >= offset {
				record := history.Record{Offset: at, Value: history.ValueOf(r.Value)}
				page.Records = append(page.Records, record)
			}
		})
		if err != nil {
			return page, err
		}
	}
	return page, nil
}

// listOffsets records the requests for the log start offset and the high watermark.
func (c *Capture) listOffsets(x *bridge.Exchange, request *kmsg.ListOffsetsRequest) {
	if request.ReplicaID != consumerReplicaID || request.Version == 0 {
		return
	}
	for _, wanted := range request.Topics {
		t := c.resolve(wanted.Topic, kafka.TopicID{})
		for _, p := range wanted.Partitions {
			isEnd := p.Timestamp == latest && request.IsolationLevel != readCommitted
			if t != nil && p.Partition >= 0 && (isEnd || p.Timestamp == earliest) {
				c.listOffset(x, t, p.Partition, isEnd)
			}
		}
	}
}

func (c *Capture) listOffset(x *bridge.Exchange, t *capturedTopic, partition int32, isEnd bool) {
	list := c.recorder.Invoke(history.Offsets, t.call(x.Process.Name, partition))
	x.OnResponse(func() {
		offset, code := listedOffset(x.Response.(*kmsg.ListOffsetsResponse), t.name, partition)
		switch {
		case code != kafka.None:
			list.Fail(code.String())
		case c.resolve(t.name, kafka.TopicID{}) != t:
			list.Fail("the topic was recreated")
		case isEnd:
			list.OK(history.Event{End: recording.Known(offset)})
		default:
			list.OK(history.Event{Start: recording.Known(offset)})
		}
	})
}

func listedOffset(r *kmsg.ListOffsetsResponse, topic string, partition int32) (
	int64, kafka.ErrorCode) {
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			if t.Topic == topic && p.Partition == partition {
				return p.Offset, kafka.ErrorCode(p.ErrorCode)
			}
		}
	}
	return 0, kafka.ErrUnknownTopicOrPartition
}
