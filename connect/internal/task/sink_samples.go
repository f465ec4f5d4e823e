package task

import (
	"fmt"

	"odradek/client/gateway"
	"odradek/connect"
)

const (
	// A sample has edgeOffsets from both ends of up to samplePartitionsMax partitions, and nearOffsets
	// on both sides of a record.
	edgeOffsets         = 16
	samplePartitionsMax = 8
	nearOffsets         = 100
)

// sampler implements pipeline.Samples for a session's thread.
type sampler struct {
	session *sinkSession
	topics  []gateway.Topic
}

// window is the offsets [from, to) of a partition.
type window struct {
	gateway.TopicPartition
	from, to int64
}

// Topics implements pipeline.Samples.
func (s sampler) Topics() (names []string) {
	for _, t := range s.topics {
		names = append(names, t.Name)
	}
	return names
}

// Read implements pipeline.Samples.
func (s sampler) Read(topic string, near *connect.Origin) (found []connect.Origin, err error) {
	err = s.session.thread.OnLoop(func() error {
		windows, err := s.session.sampleWindows(topic, near)
		if err == nil {
			found, err = s.session.readWindows(windows)
		}
		return err
	})
	return found, err
}

func (s *sinkSession) sampleWindows(topic string, near *connect.Origin) ([]window, error) {
	var partitions []gateway.TopicPartition
	for p := range s.group.topic(topic).Partitions {
		partitions = append(partitions, gateway.TopicPartition{Topic: topic, Partition: p})
	}
	starts, err := s.gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return nil, err
	}
	ends, err := s.gateway.ListOffsets(gateway.LastStableOffset, partitions)
	if err != nil {
		return nil, err
	}
	var windows []window
	for i, p := range partitions {
		around := func(offset, reach int64) window {
			return window{p, max(starts[i], offset-reach), min(ends[i], offset+reach)}
		}
		if starts[i] < ends[i] && len(windows) < 2*samplePartitionsMax {
			windows = append(windows, around(starts[i], edgeOffsets), around(ends[i], edgeOffsets))
		}
		if p == gateway.TopicPartition(near.TopicPartition) {
			windows = append(windows, around(near.Offset, nearOffsets))
		}
	}
	return windows, nil
}

func (s *sinkSession) readWindows(windows []window) (found []connect.Origin, _ error) {
	reader, err := s.gateway.NewReader(gateway.ReaderConfig{})
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	var headers headerSlab
	for _, w := range windows {
		reader.Assign(w.TopicPartition, w.from)
		for began := s.gateway.Now(); w.from < w.to; {
			if s.gateway.Now().Sub(began) > s.SessionTimeout {
				return nil, fmt.Errorf("no records for %v", s.SessionTimeout)
			}
			batches, err := reader.Poll(s.SessionTimeout)
			if err != nil {
				return nil, err
			}
			for _, batch := range batches {
				if batch.Err != nil {
					return nil, batch.Err
				}
				for i := 0; i < len(batch.Records) && batch.Records[i].Offset < w.to; i++ {
					found = append(found, connect.Origin{})
					setOrigin(&found[len(found)-1], w.TopicPartition, &batch.Records[i], &headers)
				}
				w.from = batch.Next
			}
		}
		reader.Unassign(w.TopicPartition)
	}
	return found, nil
}
