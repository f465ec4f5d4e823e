package clients

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/lab/player/clients/ledger"
)

// fetchBytesMax is the Java client's max.partition.fetch.bytes.
const fetchBytesMax = 1 << 20

// offsetBound is an end of a log, as ListOffsets encodes it.
type offsetBound int64

// The ends of a log.
const (
	latest   offsetBound = -1
	earliest offsetBound = -2
)

// readOptions describes where and how to read a partition.
type readOptions struct {
	Partition ledger.Partition
	// From is the broker to ask, and the leader epoch that it must have, or -1 for any.
	From      knownLeader
	Isolation history.Isolation
	Deadline  kafka.Instant
	// Rack is the client's, and Wait how long a fetch may wait for records.
	Rack string
	Wait time.Duration
}

// fetchResult is the result of a fetch.
type fetchResult struct {
	Entries []ledger.Entry
	// Next follows the last batch, which may have had no visible record.
	Next ledger.Position
	// Limit is the end of what the isolation level may read.
	Start, HighWatermark, Limit int64
	// Preferred is the replica from which the client should read instead (KIP-392), or -1.
	Preferred int32
}

func (r readOptions) isolationLevel() int8 {
	if r.Isolation == history.ReadCommitted {
		return 1
	}
	return 0
}

// ListOffset returns one end of a log.
func (p *process) ListOffset(t *task.Task, r readOptions, bound offsetBound) (int64, error) {
	request := &kmsg.ListOffsetsRequest{
		Version:        7,
		ReplicaID:      -1,
		IsolationLevel: r.isolationLevel(),
		Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: r.Partition.Topic,
			Partitions: []kmsg.ListOffsetsRequestTopicPartition{{
				Partition:          r.Partition.Index,
				CurrentLeaderEpoch: r.From.Epoch,
				Timestamp:          int64(bound),
			}},
		}},
	}
	response, err := callBroker[*kmsg.ListOffsetsResponse](t, p, r.From.Broker, request, r.Deadline)
	if err != nil {
		return 0, err
	}
	result := response.Topics[0].Partitions[0]
	return result.Offset, errorOf(result.ErrorCode)
}

// Fetch reads from a position.
func (p *process) Fetch(t *task.Task, r readOptions, at ledger.Position) (fetchResult, error) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.Partition = r.Partition.Index
	partition.CurrentLeaderEpoch = r.From.Epoch
	partition.FetchOffset = at.Offset
	partition.PartitionMaxBytes = fetchBytesMax
	request := kmsg.NewPtrFetchRequest()
	request.Version = 12
	request.MaxWaitMillis = millis(r.Wait)
	request.MinBytes = 1
	request.IsolationLevel = r.isolationLevel()
	request.Rack = r.Rack
	request.Topics = []kmsg.FetchRequestTopic{{
		Topic:      r.Partition.Topic,
		Partitions: []kmsg.FetchRequestTopicPartition{partition},
	}}
	response, err := callBroker[*kmsg.FetchResponse](t, p, r.From.Broker, request, r.Deadline)
	if err != nil {
		return fetchResult{}, err
	}
	if response.ErrorCode != 0 {
		return fetchResult{}, errorOf(response.ErrorCode)
	}
	if len(response.Topics) == 0 {
		return fetchResult{}, kafka.ErrThrottlingQuotaExceeded
	}
	result := &response.Topics[0].Partitions[0]
	if result.ErrorCode != 0 {
		return fetchResult{}, errorOf(result.ErrorCode)
	}
	fetched := fetchResult{
		Next:          at,
		Start:         result.LogStartOffset,
		HighWatermark: result.HighWatermark,
		Limit:         result.HighWatermark,
		Preferred:     result.PreferredReadReplica,
	}
	if r.Isolation == history.ReadCommitted {
		fetched.Limit = result.LastStableOffset
	}
	err = p.decode(result, &fetched)
	return fetched, err
}

type abortedTransaction = kmsg.FetchResponseTopicPartitionAbortedTransaction

// decode adds the records that an application sees: no markers, and no records of the transactions
// that the response lists as aborted. A corrupt batch is an error once it is the first.
func (p *process) decode(result *kmsg.FetchResponseTopicPartition, into *fetchResult) error {
	upcoming := result.AbortedTransactions
	slices.SortFunc(upcoming, func(a, b abortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	aborting := map[kafka.ProducerID]bool{}
	for rest := result.RecordBatches; len(rest) > 0; {
		b, more, err := batch.Next(rest)
		if err != nil || b.Check() != nil {
			if len(rest) < len(result.RecordBatches) {
				return nil
			}
			return kafka.ErrCorruptMessage
		}
		rest = more
		for len(upcoming) > 0 && upcoming[0].FirstOffset <= int64(b.LastOffset()) {
			aborting[kafka.ProducerID(upcoming[0].ProducerID)] = true
			upcoming = upcoming[1:]
		}
		if b.IsControl() {
			delete(aborting, b.ProducerID())
		} else if !b.IsTransactional() || !aborting[b.ProducerID()] {
			p.decodeBatch(b, into)
		}
		into.Next = ledger.Position{Offset: int64(b.NextOffset()), Epoch: int32(b.LeaderEpoch())}
	}
	return nil
}

func (p *process) decodeBatch(b batch.Batch, into *fetchResult) {
	records := b.Records(batch.Limits{})
	for records.Next() {
		stored := records.Record()
		entry := ledger.Entry{
			Record: p.Ledger.Identify(stored.Headers),
			Offset: int64(b.Offset(stored)),
			Epoch:  int32(b.LeaderEpoch()),
		}
		assert.That(entry.Record != nil, "a fetched record was sent by a client")
		assert.That(slices.Equal(entry.Record.Value, stored.Value), "a fetched value is unchanged")
		if entry.Offset >= into.Next.Offset {
			into.Entries = append(into.Entries, entry)
		}
	}
	assert.That(records.Err() == nil, "a batch with a valid checksum can be decoded")
}

// historyRecords converts the result of a read for the history.
func historyRecords(entries []ledger.Entry) (records []history.Record) {
	for _, e := range entries {
		records = append(records, history.Record{Offset: e.Offset, Value: e.Record.Label})
	}
	return records
}
