package engine

import (
	"errors"
	"fmt"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/task"
)

const (
	// surveyedOffsetsMax is the number of offsets that a survey reads from each partition.
	surveyedOffsetsMax = 4000
	// surveyTimeMax keeps a survey within the open transaction's timeout.
	surveyTimeMax = time.Second
)

type surveyID struct {
	topic [16]byte
	codec string
}

// surveySpellings implements task.Survey. Without Read on the topic, it finds nothing.
func (e *Engine) surveySpellings(topic string, detector task.Detector) (task.Spellings, error) {
	l := e.layout
	described := gateway.Topic{Name: topic, ID: l.IDs[topic], Partitions: l.Partitions[topic]}
	if described.Partitions == 0 {
		described = e.routes.known[topic].Topic
	}
	id := surveyID{described.ID, detector.Codec}
	if found, ok := e.spellings[id]; ok {
		return found, nil
	}
	found, err := e.readSpellings(described, detector)
	if err != nil && !errors.Is(err, gateway.ErrAuthorization) {
		return found, fmt.Errorf("read the keys of topic %q: %w", topic, err)
	}
	if e.spellings == nil || len(e.spellings) > routesMax {
		e.spellings = map[surveyID]task.Spellings{}
	}
	e.spellings[id] = found
	return found, nil
}

func (e *Engine) readSpellings(
	described gateway.Topic, detector task.Detector,
) (found task.Spellings, err error) {
	partitions := described.All()
	starts, err := e.gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return found, err
	}
	ends, err := e.gateway.ListOffsets(gateway.LastStableOffset, partitions)
	if err != nil {
		return found, err
	}
	complete := true
	var ranges []gateway.Range
	for i, p := range partitions {
		start := max(starts[i], ends[i]-surveyedOffsetsMax)
		complete = complete && start == 0
		ranges = append(ranges, gateway.Range{TopicPartition: p, Start: start, End: ends[i]})
	}
	deadline := e.gateway.Now().Add(surveyTimeMax)
	late := false
	err = manifest.Scan(e.gateway, ranges, func(r gateway.Record) bool {
		detector.Add(r.Key, &found)
		late = e.gateway.Now().After(deadline)
		return !found.Other && !late
	})
	found.Complete = complete && !late && err == nil
	return found, err
}
