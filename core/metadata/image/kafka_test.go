package image_test

import (
	"encoding/hex"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// readLog reads a file with one record per line: offset, kind, key and value. It skips control
// records and offsets from end onwards.
func readLog(t *testing.T, path string, end kafka.Offset) []record.Record {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var records []record.Record
	for line := range strings.Lines(string(raw)) {
		fields := strings.Fields(line)
		if fields[0] == "#" || fields[1] == "control" {
			continue
		}
		offset, err := strconv.ParseInt(fields[0], 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		value, err := hex.DecodeString(fields[3])
		if err != nil {
			t.Fatal(err)
		}
		entry, err := record.Parse(value)
		if err != nil {
			t.Fatal(err)
		}
		if kafka.Offset(offset) < end {
			records = append(records, entry)
		}
	}
	return records
}

// Replaying Kafka's log up to the offset of its snapshot gives the same metadata as loading the
// snapshot.
func TestKafkaSnapshotMatchesLog(t *testing.T) {
	const log, snapshot = "testdata/kafka-4.3-log.txt", "testdata/kafka-4.3-snapshot-73.txt"
	followed, err := load(slices.Values(readLog(t, log, 73)), at(72))
	if err != nil {
		t.Fatal(err)
	}
	// Read the whole snapshot: its offsets count from 0 and are unrelated to those of the log.
	written := readLog(t, snapshot, 1<<62)
	loaded, err := load(slices.Values(written), at(72))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(bytesOf(loaded), bytesOf(followed)); diff != "" {
		t.Error(diff)
	}
	// Odradek's snapshot has exactly the same records as Kafka's, once Kafka's are re-encoded in the
	// record versions that Odradek writes.
	var kafkas, ours []string
	for _, entry := range written {
		if broker, ok := entry.(*record.RegisterBrokerRecord); ok {
			slices.SortFunc(broker.Features, func(a, b record.Feature) int {
				return strings.Compare(a.Name, b.Name)
			})
		}
		kafkas = append(kafkas, fmt.Sprintf("%s %x", entry.Key(), record.Append(nil, entry)))
	}
	ours = bytesOf(followed)
	slices.Sort(kafkas)
	slices.Sort(ours)
	if diff := cmp.Diff(kafkas, ours); diff != "" {
		t.Error(diff)
	}
}

// TestReplayKafkaLog replays the whole log, which continues with a reassignment, a topic deletion,
// the unregistration of one broker and the shutdown of the others.
func TestReplayKafkaLog(t *testing.T) {
	img, err := load(slices.Values(readLog(t, "testdata/kafka-4.3-log.txt", 1<<62)), at(105))
	if err != nil {
		t.Fatal(err)
	}
	topic := img.Topic("g1")
	if topic == nil || img.TopicCount() != 1 || img.PartitionCount() != 2 {
		t.Fatalf("%d topics", img.TopicCount())
	}
	p := topic.Partition(0)
	if !slices.Equal(p.Replicas, []kafka.BrokerID{3, 1, 2}) || len(p.AddingReplicas) != 0 ||
		len(p.Directories) != 3 || p.PartitionEpoch < 3 {
		t.Errorf("%+v", p)
	}
	if img.Broker(3) != nil || img.BrokerCount() != 2 || !img.Broker(1).InControlledShutdown {
		t.Error("broker 3 is gone and broker 1 about to")
	}
	if level, _ := img.Feature("metadata.version"); level != 30 || img.NextProducerID() != 3000 {
		t.Errorf("metadata.version %d, next producer id %d", level, img.NextProducerID())
	}
	if len(img.Config(image.TopicResource("g1")).Entries()) != 0 {
		t.Error("the setting was removed")
	}
}
