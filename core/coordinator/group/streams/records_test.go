package streams_test

import (
	"bytes"
	"testing"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
)

// Kafka needs the description epochs to clean up its plugin after a migration back.
func TestKafkaDescriptionEpochsAreKept(t *testing.T) {
	w := newWorld(t)
	w.topology.Subtopologies = parseTopology("in")
	w.call(w.request(&client{id: "a"}))
	tags := []byte{2, 4, 0, 0, 0, 0, 3, 4, 0, 0, 0, 7}
	key := (&record.StreamsGroupMetadata{GroupID: "g"}).AppendKey(nil)
	fromKafka, err := record.Parse(key, append([]byte{5: 2, 14: 2}, tags...)) // epoch 2, 2 tags
	if err != nil {
		t.Fatal(err)
	}
	w.log.Write(coordinator.Decision{Records: []record.Record{fromKafka}})
	w.load()
	w.call(w.request(&client{id: "b"}))
	w.call(w.request(&client{id: "a", epoch: -1}))
	var last *record.StreamsGroupMetadata
	for _, r := range w.written {
		if r, ok := r.(*record.StreamsGroupMetadata); ok {
			last = r
		}
	}
	if value := last.AppendValue(nil); last.Value.Epoch != 4 || !bytes.HasSuffix(value, tags) {
		t.Errorf("got %x, want epoch 4 and the tags %x", value, tags)
	}
}
