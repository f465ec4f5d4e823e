package admin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// A KeySearch reads the last searchOffsetsMin offsets of a partition. While it finds nothing, the
	// range grows by the factor searchGrowth, up to searchOffsetsMax.
	searchOffsetsMin = 16
	searchGrowth     = 16
	searchOffsetsMax = 4096

	searchBytesMax = 1 << 20
)

// KeySearch reads the newest keys of each partition of a topic.
type KeySearch struct {
	Client  *kgo.Client
	Topic   string
	Timeout time.Duration
}

// Find passes the keys to wanted. It fails if that accepts none, but the topic has had other
// records too.
func (k KeySearch) Find(ctx context.Context, wanted func(key []byte) bool) (found bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, k.Timeout)
	defer cancel()
	s := keyScan{KeySearch: k, wanted: wanted}
	if err := s.readTopic(ctx, k.Topic); err != nil {
		return false, fmt.Errorf("read its newest records: %w", err)
	}
	if !s.found && s.partial {
		return false, errors.New("its newest records do not show it")
	}
	return s.found, nil
}

// keyScan is the state of a KeySearch.
type keyScan struct {
	KeySearch
	wanted func(key []byte) bool
	found  bool
	// partial is set if a partition has had records that were not read.
	partial bool
}

func (s *keyScan) readTopic(ctx context.Context, name string) error {
	metadata, err := kadm.NewClient(s.Client).Metadata(ctx, name)
	if err != nil {
		return err
	}
	topic := metadata.Topics[name]
	if errors.Is(topic.Err, kerr.UnknownTopicOrPartition) {
		return nil // the first record may create it
	}
	if topic.Err != nil {
		return topic.Err
	}
	query := OffsetQuery{Client: s.Client, Topics: metadata.Topics, Timeout: s.Timeout}
	for partition, offsets := range query.Readable(ctx, name, topic.Partitions.Numbers()) {
		if offsets.Err != nil {
			return PartitionError(name, partition, offsets.Err)
		}
		peek := Peek{Leader: topic.Partitions[partition].Leader, Topic: name, TopicID: topic.ID,
			Partition: partition, BytesMax: searchBytesMax}
		if err := s.readPartition(ctx, peek, offsets); err != nil {
			return PartitionError(name, partition, err)
		}
	}
	return nil
}

func (s *keyScan) readPartition(ctx context.Context, peek Peek, offsets Readable) error {
	to := offsets.End
	for length := int64(searchOffsetsMin); length <= searchOffsetsMax; length *= searchGrowth {
		peek.Offset = max(offsets.Start, offsets.End-length)
		found, err := s.readRange(ctx, peek, to)
		if found || err != nil {
			s.found = s.found || found
			return err
		}
		to = peek.Offset
	}
	s.partial = s.partial || to > 0
	return nil
}

func (s *keyScan) readRange(ctx context.Context, peek Peek, to int64) (found bool, _ error) {
	for peek.Offset < to {
		peeked, err := peek.Fetch(ctx, s.Client)
		if err != nil {
			return false, err
		}
		if peeked.Next <= peek.Offset {
			return false, ErrDownloading
		}
		for _, record := range peeked.Records {
			if s.wanted(record.Key) {
				found = true
			}
		}
		peek.Offset = peeked.Next
	}
	return found, nil
}
