package generate

import (
	"fmt"
	"math"

	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// records generates requests about records.
func (a *Generator) records(key, version int16) kmsg.Request {
	switch key {
	case wire.KeyProduce:
		return a.produce(version)
	case wire.KeyFetch:
		return a.fetch(version)
	case wire.KeyListOffsets:
		return a.listOffsets()
	case wire.KeyDeleteRecords:
		return a.deleteRecords()
	case wire.KeyOffsetForLeaderEpoch:
		return a.offsetForLeaderEpoch()
	case wire.KeyInitProducerID:
		return a.initProducerID()
	case wire.KeyDescribeProducers:
		return a.describeProducers()
	}
	return nil
}

// settingsOfRecords returns the topic settings that affect records. Each row holds a setting's name
// and then values that have a visible effect.
func settingsOfRecords() [][]string {
	return [][]string{
		{"message.timestamp.type", "LogAppendTime", "CreateTime"},
		{"compression.type", "uncompressed", "gzip", "snappy", "lz4", "zstd"},
		{"cleanup.policy", "compact", "compact,delete"},
		{"max.message.bytes", "300", "1000"},
		{"message.timestamp.before.max.ms", "10000", "100000000"},
		{"message.timestamp.after.max.ms", "1000", "9223372036854775807"},
		{"segment.ms", "1", "1000"},
		{"retention.ms", "0", "100000"},
		{"retention.bytes", "0", "1000"},
	}
}

// Topics generates a CreateTopics request that sets up the initial topics, for a client whose
// workload does not create any.
func Topics(draw *chance.Stream, state *model.Kafka) kmsg.Request {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.SetVersion(7)
	q.TimeoutMillis = 10_000
	for i := range topicsMax {
		one := kmsg.NewCreateTopicsRequestTopic()
		one.Topic = fmt.Sprint(state.Prefix, "topic-", i)
		one.NumPartitions, one.ReplicationFactor = 1+int32(draw.Below(3)), 1
		for _, setting := range settingsOfRecords() {
			if i > 0 && draw.OneIn(4) {
				s := kmsg.NewCreateTopicsRequestTopicConfig()
				s.Name, s.Value = setting[0], &setting[1+draw.Below(uint64(len(setting)-1))]
				one.Configs = append(one.Configs, s)
			}
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}

// targetPartition is a partition for a request. log is nil if the partition is unknown to the
// model.
type targetPartition struct {
	topic     string
	id        [16]byte
	partition int32
	log       *model.Log
}

// pickPartitions picks at random up to `most` distinct partitions, grouped by topic. Occasionally
// it adds a partition that does not exist.
func (a *Generator) pickPartitions(most int) [][]targetPartition {
	var topics [][]targetPartition
	for _, t := range a.state.Topics {
		var one []targetPartition
		for _, p := range t.Partitions {
			if most > 0 && a.draw.OneIn(2) {
				most--
				one = append(one, targetPartition{t.Name, t.ID, int32(p.Number), &p.Log})
			}
		}
		if a.draw.OneIn(32) {
			one = append(one, targetPartition{t.Name, t.ID, int32(len(t.Partitions)), nil})
		}
		if len(one) > 0 {
			topics = append(topics, one)
		}
	}
	if len(topics) == 0 && len(a.state.Topics) > 0 && !a.draw.OneIn(16) {
		t := oneOf(a.draw, a.state.Topics)
		p := oneOf(a.draw, t.Partitions)
		return [][]targetPartition{{{t.Name, t.ID, int32(p.Number), &p.Log}}}
	}
	if a.draw.OneIn(32) {
		topics = append(topics, []targetPartition{{topic: a.state.Prefix + "none", id: [16]byte{1}}})
	}
	return topics
}

// offset returns a random offset within a log, or occasionally outside it.
func (a *Generator) offset(log *model.Log) int64 {
	if log == nil {
		return int64(a.draw.Below(3))
	}
	start, end := int64(log.Start), int64(log.End)
	if a.draw.OneIn(16) {
		return oneOf(a.draw, []int64{-1, start - 1, end + 1, math.MaxInt64})
	}
	return oneOf(a.draw, []int64{start, end, start + int64(a.draw.Below(uint64(end-start)+1))})
}

// leaderEpoch returns a current leader epoch for a request, usually -1.
func (a *Generator) leaderEpoch(log *model.Log) int32 {
	if log == nil || !a.draw.OneIn(4) {
		return -1
	}
	newest := int32(0)
	if n := len(log.Later); n > 0 {
		newest = int32(log.Later[n-1].Least)
	}
	return newest + oneOf(a.draw, []int32{0, 0, 0, 0, 0, 1, -1})
}

// time returns a ListOffsets timestamp: a special value, or one at or near a batch's timestamps.
func (a *Generator) time(log *model.Log) int64 {
	if log == nil || len(log.Batches) == 0 || a.draw.OneIn(2) {
		return -1 - int64(a.draw.Below(7))
	}
	b := oneOf(a.draw, log.Batches)
	return oneOf(a.draw, []int64{0, b.FirstTimestamp, b.FirstTimestamp + 1, b.MaxTimestamp,
		b.MaxTimestamp + 1})
}

func (a *Generator) listOffsets() kmsg.Request {
	q := kmsg.NewPtrListOffsetsRequest()
	q.ReplicaID, q.IsolationLevel, q.TimeoutMillis = -1, int8(a.draw.Below(2)), 1000
	for _, topic := range a.pickPartitions(4) {
		one := kmsg.NewListOffsetsRequestTopic()
		one.Topic = topic[0].topic
		for _, at := range topic {
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.CurrentLeaderEpoch = at.partition, a.leaderEpoch(at.log)
			p.Timestamp = a.time(at.log)
			one.Partitions = append(one.Partitions, p)
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}

func (a *Generator) deleteRecords() kmsg.Request {
	q := kmsg.NewPtrDeleteRecordsRequest()
	q.TimeoutMillis = 1000
	for _, topic := range a.pickPartitions(2) {
		one := kmsg.NewDeleteRecordsRequestTopic()
		one.Topic = topic[0].topic
		for _, at := range topic {
			p := kmsg.NewDeleteRecordsRequestTopicPartition()
			p.Partition, p.Offset = at.partition, a.offset(at.log)
			one.Partitions = append(one.Partitions, p)
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}

func (a *Generator) offsetForLeaderEpoch() kmsg.Request {
	q := kmsg.NewPtrOffsetForLeaderEpochRequest()
	q.ReplicaID = -1
	for _, topic := range a.pickPartitions(3) {
		one := kmsg.NewOffsetForLeaderEpochRequestTopic()
		one.Topic = topic[0].topic
		for _, at := range topic {
			p := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
			p.Partition, p.CurrentLeaderEpoch = at.partition, a.leaderEpoch(at.log)
			p.LeaderEpoch = int32(a.draw.Below(4)) - 1
			if at.log != nil && len(at.log.Later) > 0 {
				p.LeaderEpoch += int32(oneOf(a.draw, at.log.Later).Least)
			}
			one.Partitions = append(one.Partitions, p)
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}

func (a *Generator) initProducerID() kmsg.Request {
	q := kmsg.NewPtrInitProducerIDRequest()
	q.TransactionTimeoutMillis = int32(a.draw.Below(60000))
	if len(a.state.ProducerIDs) > 0 && a.draw.OneIn(3) {
		q.ProducerID, q.ProducerEpoch = oneOf(a.draw, a.state.ProducerIDs), int16(a.draw.Below(3))
	}
	return q
}

func (a *Generator) describeProducers() kmsg.Request {
	q := kmsg.NewPtrDescribeProducersRequest()
	for _, topic := range a.pickPartitions(4) {
		one := kmsg.NewDescribeProducersRequestTopic()
		one.Topic = topic[0].topic
		for _, at := range topic {
			one.Partitions = append(one.Partitions, at.partition)
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}
