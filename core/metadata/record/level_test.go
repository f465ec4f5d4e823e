package record_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// The versions are those that Kafka 4.3's MetadataVersion gives for each level.
func TestVersionsFollowTheMetadataVersion(t *testing.T) {
	elr := []kafka.BrokerID{1}
	change := record.NewPartitionChange(kafka.TopicID{1}, 0)
	change.ELR = elr
	all := []record.Record{&record.RegisterBrokerRecord{}, &record.PartitionRecord{ELR: elr}, change,
		&record.TopicRecord{}}
	for level, want := range map[int16][]int16{7: {1, 0, 0, 0}, 8: {2, 0, 0, 0}, 16: {2, 0, 0, 0},
		17: {3, 1, 1, 0}, 22: {3, 1, 1, 0}, 23: {3, 2, 2, 0}, 29: {3, 2, 2, 0}, 30: {4, 2, 2, 0}} {
		var got []int16
		for _, entry := range all {
			got = append(got, record.VersionAt(entry, level))
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("at level %d: %s", level, diff)
		}
	}
}

// At returns the same record as encoding it at that metadata.version level and parsing the result.
func TestAtMatchesRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		entry, level := drawRecord(t), rapid.Int16Range(7, 30).Draw(t, "level")
		read, err := record.Parse(record.AppendVersion(nil, entry, record.VersionAt(entry, level)))
		if err != nil {
			t.Fatal(err)
		}
		sameBytes(t, record.At(entry, level), read)
	})
}
