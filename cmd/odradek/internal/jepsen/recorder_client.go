package jepsen

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawfetch"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/jepsen/history"
	"odradek/jepsen/history/recording"
)

const (
	fetchBytesMax = 1 << 20
	noLeader      = -1
	// Timestamps of ListOffsets.
	latest   = -1
	earliest = -2
)

// recorderClient is a process of the history.
type recorderClient struct {
	*kgo.Client
	run  *recorder
	name string
	acks history.Acks
}

// describe returns the topic's metadata from any broker. It never creates the topic.
func (c *recorderClient) describe(ctx context.Context) (*kmsg.MetadataResponseTopic, error) {
	ctx, cancel := context.WithTimeout(ctx, c.run.Timeout)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &c.run.Topic}}
	request.AllowAutoTopicCreation = false
	response, err := request.RequestWith(ctx, c)
	if err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 {
		return nil, kerr.UnknownTopicOrPartition
	}
	topic := &response.Topics[0]
	if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
		return nil, err
	}
	if c.run.topicID != [16]byte{} && topic.TopicID != c.run.topicID {
		return nil, errRecreated
	}
	return topic, nil
}

// partitionSession is a client's use of one partition, with one request at a time. Like an
// application, it stays with a leader until a request fails, and so notices a deposed leader that
// still responds.
type partitionSession struct {
	*recorderClient
	partition int32
	leader    int32
	topicID   [16]byte
}

func (c *recorderClient) session(partition int32) *partitionSession {
	return &partitionSession{recorderClient: c, partition: partition, leader: noLeader}
}

func (s *partitionSession) call() history.Event {
	return history.Event{Process: s.name, Topic: s.run.Topic, Partition: s.partition}
}

// attempt finds the leader if necessary, and calls do.
func (s *partitionSession) attempt(ctx context.Context, do func() error) error {
	if s.leader == noLeader {
		if err := s.findLeader(ctx); err != nil {
			return err
		}
	}
	err := do()
	if err != nil {
		s.leader = noLeader
	}
	return err
}

func (s *partitionSession) findLeader(ctx context.Context) error {
	topic, err := s.describe(ctx)
	if err != nil {
		return err
	}
	for _, p := range topic.Partitions {
		if p.Partition == s.partition && p.Leader >= 0 {
			s.leader = p.Leader
			s.topicID = topic.TopicID
			s.run.noteLeader(p)
			return nil
		}
	}
	return kerr.LeaderNotAvailable
}

// Request implements kmsg.Requestor. It makes one attempt on the leader.
func (s *partitionSession) Request(ctx context.Context,
	request kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, s.run.Timeout)
	defer cancel()
	return s.Broker(int(s.leader)).Request(ctx, request)
}

// send produces a batch of new records, and returns its base offset. The keys are unique too, so
// compaction removes nothing.
func (s *partitionSession) send(ctx context.Context, count int) (int64, error) {
	call := s.call()
	call.Acks = s.acks
	records := batch.NewBuilder()
	for range count {
		value := fmt.Sprint("r", s.run.lastValue.Add(1))
		call.Values = append(call.Values, value)
		records.Append(kafka.Timestamp(time.Now().UnixMilli()), []byte(value), []byte(value))
	}
	send := s.run.recorder.Invoke(history.Send, call)
	result, err := s.produce(ctx, records.Build())
	if err != nil {
		send.Unknown(err.Error())
		s.run.count(history.Info, count)
		return 0, err
	}
	s.run.count(send.Produced(kafka.ErrorCode(result.ErrorCode), result.BaseOffset), count)
	return result.BaseOffset, kerr.ErrorForCode(result.ErrorCode)
}

// produce leaves acks to franz-go, which takes it from the client's options.
func (s *partitionSession) produce(ctx context.Context,
	records []byte) (*kmsg.ProduceResponseTopicPartition, error) {
	request := kmsg.NewPtrProduceRequest()
	request.TimeoutMillis = int32(s.run.Timeout.Milliseconds())
	request.Topics = []kmsg.ProduceRequestTopic{{
		Topic:      s.run.Topic,
		TopicID:    s.topicID,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: s.partition, Records: records}},
	}}
	response, err := request.RequestWith(ctx, s)
	if err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, kerr.UnknownServerError
	}
	return &response.Topics[0].Partitions[0], nil
}

// fetch does not wait for records, because that would delay the other partitions on its connection.
func (s *partitionSession) fetch(ctx context.Context, offset int64) (page recording.Page, _ error) {
	var options rawfetch.Options
	wanted := rawfetch.Partition{Topic: s.run.Topic, TopicID: s.topicID, Index: s.partition,
		Offset: offset, BytesMax: fetchBytesMax}
	response, err := options.Request(wanted).RequestWith(ctx, s)
	if err != nil {
		return page, err
	}
	result, err := rawfetch.Single(response)
	if err != nil {
		return page, err
	}
	fetched, next := options.Records(s.Client, wanted, result)
	page = recording.Page{Next: next, Start: result.LogStartOffset, End: result.HighWatermark}
	for _, r := range fetched.Records {
		record := history.Record{Offset: r.Offset, Value: history.ValueOf(r.Value)}
		page.Records = append(page.Records, record)
		// Apache Kafka samples the high watermark before it reads the records.
		page.End = max(page.End, r.Offset+1)
	}
	return page, fetched.Err
}

// listOffset returns the earliest or the latest offset.
func (s *partitionSession) listOffset(ctx context.Context, which int64) (int64, error) {
	wanted := kmsg.NewListOffsetsRequestTopicPartition()
	wanted.Partition = s.partition
	wanted.Timestamp = which
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: s.run.Topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{wanted}}}
	response, err := request.RequestWith(ctx, s)
	if err != nil {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, kerr.UnknownServerError
	}
	result := response.Topics[0].Partitions[0]
	return result.Offset, kerr.ErrorForCode(result.ErrorCode)
}
