package model

import (
	"reflect"
	"testing"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// fullState returns a state with data in every part that a copy could share or a digest could miss.
func fullState() *Kafka {
	k := New("own-", Broker{ID: 1})
	b := &Batch{Whole: []byte("batch")}
	k.Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{Log: Log{End: 3,
		Batches: []*Batch{b}, Later: []Term{{Start: 2, Least: 1, Most: 4}},
		Producers: []*Producer{{ID: 7, Newest: []*Batch{b}}}, Ending: []End{{Producer: 7}},
		Ended: []Ended{{Producer: 7}}}}}}}
	k.Groups = []*Group{{Name: "own-group", Offsets: []*GroupOffset{{Topic: "own-topic"}},
		Open: []*OpenOffset{{Transaction: "own-transaction"}}}}
	k.Transactions = []*Transaction{{ID: "own-transaction",
		Partitions: []TopicPartition{{"own-topic", 0}}}}
	k.Sessions = []*Session{{ID: 5, Members: []*Member{{Topic: "own-topic"}}}}
	k.ProducerIDs, k.Unfollowed = []int64{7}, []string{"own-other"}
	k.Late = []*Exchange{{Request: kmsg.NewPtrProduceRequest()}}
	return k
}

// TestDigestDistinguishesStates changes each scalar field of a copy in turn. The copy's digest must
// change, and the original's must not.
func TestDigestDistinguishesStates(t *testing.T) {
	state := fullState()
	whole := digestOf(state)
	if digestOf(copyOf(state)) != whole {
		t.Fatal("a copy has another digest")
	}
	var count int
	for at := 0; ; at++ {
		changed := copyOf(state)
		left := at
		path := changeOne(reflect.ValueOf(changed).Elem(), "Kafka", &left)
		if path == "" {
			break
		}
		count++
		if digestOf(changed) == whole {
			t.Errorf("%s does not count", path)
		}
		if digestOf(state) != whole {
			t.Fatalf("%s is shared with a copy", path)
		}
	}
	if count < 50 {
		t.Errorf("%d fields were changed: that cannot be all", count)
	}
}

// changeOne skips *left scalar fields, changes the next one and returns its path.
func changeOne(v reflect.Value, path string, left *int) string {
	switch v.Kind() {
	case reflect.Pointer:
		if _, shared := v.Interface().(sharable); shared || v.IsNil() {
			return ""
		}
		return changeOne(v.Elem(), path, left)
	case reflect.Struct:
		for i := range v.NumField() {
			if at := changeOne(v.Field(i), path+"."+v.Type().Field(i).Name, left); at != "" {
				return at
			}
		}
		return ""
	case reflect.Slice:
		for i := range v.Len() {
			if at := changeOne(v.Index(i), path+"[]", left); at != "" {
				return at
			}
		}
		return ""
	case reflect.Array:
		return changeOne(v.Index(v.Len()-1), path, left)
	}
	if *left--; *left >= 0 {
		return ""
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(v.String() + "!")
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.Uint8:
		v.SetUint(v.Uint() + 1)
	default:
		v.SetInt(v.Int() + 1)
	}
	return path
}

// A crash may leave only some partitions of a Produce written. The rest are never written after the
// restart.
func TestLostProduceMayBePartlyApplied(t *testing.T) {
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks = 9, -1
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic = "own-topic"
	for i := range int32(2) {
		p := kmsg.NewProduceRequestTopicPartition()
		p.Partition, p.Records = i, oneRecord()
		topic.Partitions = append(topic.Partitions, p)
	}
	q.Topics = append(q.Topics, topic)
	for _, c := range []struct {
		name  string
		ends  [2]int64
		legal bool
	}{
		{"nothing", [2]int64{0, 0}, true}, {"the first", [2]int64{1, 0}, true},
		{"the second", [2]int64{0, 1}, true}, {"both", [2]int64{1, 1}, true},
		{"one twice", [2]int64{2, 0}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := NewChecker("own-", Broker{ID: 1})
			j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}, {Number: 1}}}}
			if err := j.OnNoResponse(&Exchange{Request: q}); err != nil {
				t.Fatal(err)
			}
			if err := j.Restarted(0, 1); err != nil {
				t.Fatal(err)
			}
			for i, end := range c.ends {
				err := j.OnResponse(latestOffset(int32(i), end))
				if wrong := err != nil; wrong == c.legal {
					t.Fatalf("partition %d ends at %d: %v", i, end, err)
				} else if wrong {
					return
				}
			}
		})
	}
}

// latestOffset returns a ListOffsets exchange that reports a partition's end offset.
func latestOffset(partition int32, end int64) *Exchange {
	q, response := kmsg.NewPtrListOffsetsRequest(), kmsg.NewPtrListOffsetsResponse()
	q.ReplicaID, q.Version, response.Version = -1, 1, 1
	from, to := kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsResponseTopic()
	from.Topic, to.Topic = "own-topic", "own-topic"
	requested, result := kmsg.NewListOffsetsRequestTopicPartition(),
		kmsg.NewListOffsetsResponseTopicPartition()
	requested.Partition, requested.Timestamp = partition, int64(kafka.LatestTimestamp)
	result.Partition, result.Offset = partition, end
	from.Partitions, to.Partitions = append(from.Partitions, requested), append(to.Partitions, result)
	q.Topics, response.Topics = append(q.Topics, from), append(response.Topics, to)
	return &Exchange{Request: q, Seen: response, ClientID: "c"}
}

// oneRecord returns a batch with one record.
func oneRecord() []byte {
	record := kmsg.Record{Value: []byte("value")}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	b := kmsg.RecordBatch{Magic: 2, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
		PartitionLeaderEpoch: -1, NumRecords: 1, Records: record.AppendTo(nil)}
	b.Length = int32(batchHeaderBytes - beforeLengthBytes + len(b.Records))
	b.CRC = int32(checksum(b.AppendTo(nil)))
	return b.AppendTo(nil)
}
