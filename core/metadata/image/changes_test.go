package image

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// Merging the changes of several deltas gives the changes of one delta with all their records.
//
//soak:random
func TestMergeMatchesSingleDelta(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		base := Empty()
		for id := range 3 {
			base, _ = step(t, base, []record.Record{topicNumbered(id)})
		}
		var all []record.Record
		var steps []Changes
		last := base
		for range rapid.IntRange(1, 6).Draw(t, "steps") {
			var records []record.Record
			for id := range 6 {
				exists := last.TopicByID(topicNumbered(id).TopicID) != nil
				switch rapid.IntRange(0, 3).Draw(t, "change") {
				case 0:
					if exists {
						records = append(records, &record.RemoveTopicRecord{
							TopicID: topicNumbered(id).TopicID})
					} else {
						records = append(records, topicNumbered(id))
					}
				case 1:
					value := "1"
					records = append(records, &record.ConfigRecord{Name: "retention.ms",
						ResourceType: record.BrokerResource, ResourceName: fmt.Sprint(id), Value: &value})
				}
			}
			var changes Changes
			last, changes = step(t, last, records)
			all, steps = append(all, records...), append(steps, changes)
		}
		_, want := step(t, base, all)
		if diff := cmp.Diff(summary(want), summary(Merge(steps))); diff != "" {
			t.Error(diff)
		}
	})
}

func topicNumbered(id int) *record.TopicRecord {
	return &record.TopicRecord{Name: fmt.Sprintf("topic-%d", id),
		TopicID: kafka.TopicID{15: byte(id + 1)}}
}

func step(t *rapid.T, from *Image, records []record.Record) (*Image, Changes) {
	delta := from.Begin()
	for _, r := range records {
		if err := delta.Apply(r); err != nil {
			t.Fatal(err)
		}
	}
	next, changes, err := delta.Finish(Provenance{})
	if err != nil {
		t.Fatal(err)
	}
	return next, changes
}

// summary formats changes as sorted strings, so that comparisons ignore their order.
func summary(changes Changes) []string {
	var all []string
	for _, c := range changes.Topics {
		all = append(all, fmt.Sprintf("%s %v -> %v", c.id(), c.Old != nil, c.New != nil))
	}
	for _, resource := range changes.Configs {
		all = append(all, fmt.Sprint(resource))
	}
	return slices.Sorted(slices.Values(all))
}
